//! Merging the rows of local files, with the engine that servers use.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use braid_preview::api::{MAX_MEMORY, PASSES};
use braid_preview::{
    Blob, Format, FromDecoder, Job, MAX_LISTED_CONFLICTS, MergeJob, MergeSide, Parent, RowDecision, RowMerge,
    run_job,
};
use bytes::Bytes;
use tokio::task::spawn_blocking;

use crate::transfer::TransferError;

/// The ids of the versions for the engine.
const DESTINATION: usize = 0;
const SOURCE: usize = 1;
const BASE: usize = 2;

/// The versions of a file, and how to merge them.
pub(crate) struct LocalMerge {
    pub(crate) path: String,
    pub(crate) format: Format,
    pub(crate) key: Vec<String>,
    pub(crate) base: Option<File>,
    pub(crate) destination: File,
    pub(crate) source: File,
    pub(crate) decisions: Vec<RowDecision>,
    pub(crate) fallback: Option<MergeSide>,
    /// It must be random.
    pub(crate) seed: u64,
}

/// The result of a merge. The bytes count only if it has no conflicts.
pub(crate) struct LocalMergeResult {
    pub(crate) found: RowMerge,
    /// The place of the merged file among the results.
    pub(crate) bytes: Range<u64>,
    /// Whether those are the bytes of the source.
    pub(crate) equals_source: bool,
}

/// Serves the reads of a merge, and stores what it sends.
struct MergeFiles {
    /// When the command drops them, as on an interrupt, all reads fail and the engine ends.
    versions: Weak<Vec<File>>,
    results: Arc<File>,
    start: u64,
    output: Mutex<MergeOutput>,
}

#[derive(Default)]
struct MergeOutput {
    size: u64,
    differs_from_source: bool,
    error: Option<io::Error>,
}

impl LocalMerge {
    /// Appends the merged file to `results`.
    ///
    /// # Errors
    /// [`TransferError::File`] with the reason why the rows cannot be merged, or [`TransferError::All`] if the disk is full.
    pub(crate) async fn run(self, results: &Arc<File>) -> Result<LocalMergeResult, TransferError> {
        let Self { path, format, key, base, destination, source, decisions, fallback, seed } = self;
        let describe =
            |id, file: &File| file.metadata().map(|found| Blob { id, name: path.clone(), size: found.len() });
        let job = MergeJob {
            base: base.as_ref().map(|file| describe(BASE, file)).transpose()?,
            destination: describe(DESTINATION, &destination)?,
            source: describe(SOURCE, &source)?,
            format,
            key,
            decisions,
            fallback,
            sends_bytes: true,
            listed_conflicts: MAX_LISTED_CONFLICTS,
            memory_bytes: MAX_MEMORY,
            max_passes: PASSES,
            seed,
        };
        let (source_size, start) = (job.source.size, results.metadata()?.len());
        let versions = Arc::new(Vec::from_iter([destination, source].into_iter().chain(base)));
        let files = Arc::new(MergeFiles {
            versions: Arc::downgrade(&versions),
            results: Arc::clone(results),
            start,
            output: Mutex::default(),
        });
        let parent: Arc<dyn Parent> = files.clone();
        let ended = spawn_blocking(move || run_job(&Job::Merge(job), &parent)).await;
        let MergeOutput { size, differs_from_source, error } = std::mem::take(&mut *files.lock_output());
        match (ended, error) {
            (_, Some(error)) => Err(TransferError::unwritable(error)),
            (Ok(FromDecoder::Merge(found)), None) => {
                let equals_source = !differs_from_source && size == source_size;
                Ok(LocalMergeResult { found, bytes: start..start + size, equals_source })
            }
            (Ok(FromDecoder::Failed(cause)), None) => Err(TransferError::file(cause)),
            (_, None) => Err(TransferError::file("decoding failed, so a version may be damaged")),
        }
    }
}

impl MergeFiles {
    fn lock_output(&self) -> MutexGuard<'_, MergeOutput> {
        self.output.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Parent for MergeFiles {
    fn read(&self, blob: usize, start: u64, length: u64) -> io::Result<Bytes> {
        let versions = self.versions.upgrade().ok_or_else(|| io::Error::other("the command has ended"))?;
        let mut bytes = vec![0; length as usize];
        versions[blob].read_exact_at(&mut bytes, start)?;
        Ok(bytes.into())
    }

    fn tell(&self, message: FromDecoder) {
        let FromDecoder::Batch { bytes, .. } = message else { return };
        let mut output = self.lock_output();
        let (at, length) = (output.size, bytes.len() as u64);
        if output.error.is_none() {
            output.error = self.results.write_all_at(&bytes, self.start + at).err();
        }
        output.differs_from_source =
            output.differs_from_source || !self.read(SOURCE, at, length).is_ok_and(|source| source == bytes);
        output.size += length;
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use braid_preview::CsvOptions;

    use super::*;

    fn prepare([base, destination, source]: [&str; 3]) -> LocalMerge {
        let store = |rows: &str| {
            let mut file = tempfile::tempfile().unwrap();
            write!(file, "id,label\n{rows}").unwrap();
            file
        };
        LocalMerge {
            path: "a.csv".to_owned(),
            format: Format::Csv(CsvOptions::default()),
            key: vec!["id".to_owned()],
            base: Some(store(base)),
            destination: store(destination),
            source: store(source),
            decisions: Vec::new(),
            fallback: None,
            seed: 1,
        }
    }

    #[tokio::test]
    async fn results_follow_each_other_and_only_all_bytes_make_the_source() {
        let (results, mut found) = (Arc::new(tempfile::tempfile().unwrap()), Vec::new());
        for versions in [
            ["1,a\n2,a\n", "1,b\n2,a\n", "1,b\n2,c\n"],
            ["1,a\n2,a\n", "1,b\n2,a\n", "1,a\n2,c\n"],
            ["1,a\n2,a\n", "1,a\n", "1,b\n2,a\n"],
        ] {
            let result = prepare(versions).run(&results).await.unwrap();
            found.push((result.bytes, result.equals_source));
        }
        assert_eq!(found, [(0..17, true), (17..34, false), (34..47, false)]);
        let all = io::read_to_string(&*results).unwrap();
        assert_eq!(all, "id,label\n1,b\n2,c\nid,label\n1,b\n2,c\nid,label\n1,b\n");
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn a_full_disk_gives_no_result() {
        let full = Arc::new(File::options().write(true).open("/dev/full").unwrap());
        let ended = prepare(["1,a\n2,a\n", "1,b\n2,a\n", "1,a\n2,c\n"]).run(&full).await;
        assert!(matches!(ended, Err(TransferError::All(_))));
    }
}
