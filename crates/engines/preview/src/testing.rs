//! A parent with files in memory, and what must hold for any bytes.

use std::io;
use std::sync::{Arc, Mutex};

use braid_tables::delta::{UriFilter, write_checkpoint};
use braid_tables::inventory::{FIELD_BYTES, Row};
use braid_types::Code;
use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::blobs::MAX_READ_BYTES;
use crate::in_process::read_batches;
use crate::rows::deletion_vector;
use crate::{
    Blob, Compression, Contents, CsvOptions, DataFile, DiffJob, Element, FOOTER_END_BYTES, Format,
    FromDecoder, Kind, MergeJob, MergeOutcome, MergeSide, PageJob, Parent, RowDecision, RowDiff, RowMerge,
    RowSet, Table, footer_bytes, for_each_action, for_each_record,
};

#[derive(Default)]
pub(crate) struct Files {
    blobs: Mutex<Vec<Bytes>>,
    /// All messages, also those that read.
    pub(crate) messages: Mutex<Vec<FromDecoder>>,
}

impl Parent for Files {
    fn read(&self, blob: usize, start: u64, length: u64) -> io::Result<Bytes> {
        assert!((1..=MAX_READ_BYTES).contains(&length));
        self.tell(FromDecoder::Read { blob, start, length });
        Ok(self.blobs.lock().expect("no read panicked")[blob]
            .slice(start as usize..(start + length) as usize))
    }

    fn tell(&self, message: FromDecoder) {
        self.messages.lock().expect("pushing does not panic").push(message);
    }
}

impl Files {
    pub(crate) fn new() -> Arc<Self> {
        Arc::default()
    }

    /// Adds a file whose name tells its format.
    pub(crate) fn add(&self, name: &str, bytes: impl AsRef<[u8]>) -> DataFile {
        let (bytes, mut blobs) = (bytes.as_ref(), self.blobs.lock().expect("no read panicked"));
        let blob = Blob { id: blobs.len(), name: name.to_owned(), size: bytes.len() as u64 };
        blobs.push(Bytes::copy_from_slice(bytes));
        let format = match Kind::of(name, "") {
            Kind::Csv => Format::Csv(CsvOptions::default()),
            Kind::JsonLines => Format::JsonLines(CsvOptions::default()),
            _ => Format::Parquet,
        };
        DataFile { blob, format, ..DataFile::default() }
    }

    pub(crate) fn page(self: &Arc<Self>, rows: RowSet, offset: u64, limit: usize) -> Result<Table, String> {
        crate::page::page(&PageJob { rows, offset, limit }, &(Arc::clone(self) as _))
    }

    pub(crate) fn diff(self: &Arc<Self>, job: &DiffJob) -> Result<RowDiff, String> {
        crate::compare::compare(job, &(Arc::clone(self) as _))
    }

    /// Adds the base, the destination and the source of a file.
    pub(crate) fn add_merge(
        &self,
        name: &str,
        [base, destination, source]: [&[u8]; 3],
        key: &[&str],
    ) -> MergeJob {
        let destination = self.add(name, destination);
        MergeJob {
            base: Some(self.add(name, base).blob),
            destination: destination.blob,
            source: self.add(name, source).blob,
            format: destination.format,
            key: key.iter().map(|name| (*name).to_owned()).collect(),
            sends_bytes: true,
            listed_conflicts: 100,
            memory_bytes: 64 << 20,
            max_passes: 256,
            seed: 1,
            ..MergeJob::default()
        }
    }

    /// Also returns the bytes that the job has sent.
    pub(crate) fn merge(self: &Arc<Self>, job: &MergeJob) -> Result<(RowMerge, Vec<u8>), String> {
        self.messages.lock().expect("pushing does not panic").clear();
        let merge = crate::merge::merge(job, &(Arc::clone(self) as _))?;
        let mut sent = Vec::new();
        for message in self.messages.lock().expect("pushing does not panic").iter() {
            if let FromDecoder::Batch { bytes, .. } = message {
                sent.extend_from_slice(bytes);
            }
        }
        Ok((merge, sent))
    }
}

pub(crate) fn set(files: impl IntoIterator<Item = DataFile>) -> RowSet {
    RowSet { files: files.into_iter().collect(), ..RowSet::default() }
}

pub(crate) fn job([before, after]: [RowSet; 2], key: &[&str]) -> DiffJob {
    let key = key.iter().map(|name| (*name).to_owned()).collect();
    DiffJob {
        before,
        after,
        key,
        is_another_table: false,
        skipped_files: 0,
        examples: 10,
        memory_bytes: 64 << 20,
        max_passes: 256,
        seed: 1,
    }
}

/// Reads bytes as a deletion vector, as CSV and as JSON Lines. A diff with their first half must account for each row,
/// and a merge must keep them as they are.
pub fn any_rows(bytes: &[u8]) {
    let _ = deletion_vector::decode(bytes, 100, &mut |row| assert!(row < 100));
    for name in ["a.csv", "a.jsonl"] {
        let files = Files::new();
        let job = job([&bytes[..bytes.len() / 2], bytes].map(|bytes| set([files.add(name, bytes)])), &[]);
        match files.diff(&job) {
            Ok(diff) => {
                assert_eq!(
                    [diff.removed, diff.added].map(|rows| rows + diff.unchanged),
                    [diff.rows_before, diff.rows_after]
                );
                assert!(!diff.is_same() || !diff.other_differences.is_empty());
                let page = files.page(job.after, 0, 10).expect("the diff read it");
                assert_eq!(page.rows.len() as u64, diff.rows_after.min(10));
            }
            Err(cause) => assert!(!cause.ends_with("it is damaged"), "a reader panicked"),
        }
        check_merges(name, bytes);
    }
}

/// Merges bytes with themselves, and then their three parts between NULs.
fn check_merges(name: &str, bytes: &[u8]) {
    let mut parts = bytes.split(|byte| *byte == 0);
    let versions = [(); 3].map(|()| parts.next().unwrap_or_default());
    for key in ["a", "column1"] {
        let files = Files::new();
        let job = files.add_merge(name, [bytes; 3], &[key]);
        if let Ok((RowMerge { outcome: MergeOutcome::Merged { .. }, .. }, merged)) = files.merge(&job) {
            assert!(merged == bytes || Compression::of(&bytes[..bytes.len().min(4)]).is_some());
        }
        check_decisions(&files, files.add_merge(name, versions, &[key]));
    }
}

/// Deciding each conflict by its name must give what the fallback gives, with any seed.
fn check_decisions(files: &Arc<Files>, job: MergeJob) {
    let Ok((found, _)) = files.merge(&job) else { return };
    let MergeOutcome::Conflicts { total, first } = found.outcome else { return };
    if total > first.len() as u64 {
        return;
    }
    let side = MergeSide::Source;
    let by_fallback = files.merge(&MergeJob { fallback: Some(side), seed: 2, ..job.clone() });
    let decisions =
        first.into_iter().map(|conflict| RowDecision { key: conflict.key, column: conflict.column, side });
    assert_eq!(files.merge(&MergeJob { decisions: decisions.collect(), ..job }), by_fallback);
    assert_eq!(by_fallback.map(|(merge, _)| merge.decided), Ok(total));
}

/// The names of the actions that a Delta checkpoint can have.
pub(crate) const ACTIONS: [&str; 8] =
    ["add", "remove", "metaData", "protocol", "txn", "domainMetadata", "sidecar", "checkpointMetadata"];

/// Returns all records of a file, or why the file is at fault.
pub(crate) fn records<R: DeserializeOwned>(contents: &Contents, file: &[u8]) -> Result<Vec<R>, String> {
    let mut all = Vec::new();
    let mut take = |record| {
        all.push(record);
        Ok(())
    };
    read(contents, file, |batch| for_each_record(batch, &mut take))?;
    Ok(all)
}

fn read(
    contents: &Contents,
    file: &[u8],
    each: impl FnMut(&[u8]) -> braid_types::Result<()>,
) -> Result<(), String> {
    read_batches(contents, Bytes::copy_from_slice(file), each).map_err(|error| {
        assert_eq!(error.code(), Code::InvalidArgument, "{error}");
        error.to_string()
    })
}

/// Returns the wanted actions of a checkpoint, sorted by name.
pub(crate) fn actions(file: &[u8], wanted: &[&str]) -> Result<Vec<(String, Value)>, String> {
    filtered_actions(file, wanted, &|_| true)
}

pub(crate) fn filtered_actions(
    file: &[u8],
    wanted: &[&str],
    may_want: &UriFilter<'_>,
) -> Result<Vec<(String, Value)>, String> {
    let contents = Contents::Checkpoint(wanted.iter().map(|name| (*name).to_owned()).collect());
    let mut actions = Vec::new();
    let mut take = |name: &str, action| {
        actions.push((name.to_owned(), action));
        Ok(())
    };
    read(&contents, file, |batch| for_each_action(batch, may_want, &mut take))?;
    actions.sort_by(|(a, _), (b, _)| a.cmp(b));
    Ok(actions)
}

/// Reads any bytes as a Delta checkpoint. A copy of what can be read must have the same actions.
pub fn any_checkpoint(bytes: &[u8]) {
    let Ok(mut found) = actions(bytes, &ACTIONS) else { return };
    // A copy of very many could exceed a limit that the original just meets.
    found.truncate(100);
    if let Ok(copy) =
        write_checkpoint(&mut found.iter().map(|(name, action)| (name.as_str(), action.clone())))
    {
        assert_eq!(actions(&copy, &ACTIONS), Ok(found));
    }
}

/// Reads any bytes as a Parquet file of an S3 Inventory. No text in a row may be empty or too long.
pub fn any_inventory(bytes: &[u8]) {
    for row in records::<Row>(&Contents::Inventory, bytes).unwrap_or_default() {
        assert!(
            [row.bucket, row.key, row.etag]
                .iter()
                .flatten()
                .all(|text| (1..=FIELD_BYTES).contains(&text.len()))
        );
    }
}

/// Reads the schema of any bytes, as a Parquet file or else as a footer. Its elements must form a tree.
pub fn any_schema(bytes: &[u8]) {
    let start = footer_bytes(bytes, bytes.len() as u64)
        .map_or(0, |length| bytes.len() - (length + FOOTER_END_BYTES) as usize);
    let mut awaited: Vec<usize> = Vec::new();
    for element in records::<Element>(&Contents::Footer, &bytes[start..]).unwrap_or_default() {
        while awaited.pop_if(|fields| *fields == 0).is_some() {}
        assert_eq!(element.depth, awaited.len());
        awaited.last_mut().into_iter().for_each(|fields| *fields -= 1);
        awaited.push(element.children);
    }
    assert!(awaited.iter().all(|fields| *fields == 0));
}

/// Keeps a fuzzer going after a panic within a library, which a decoder reports as damage. One in Braid's code still ends it.
pub fn tolerate_panics_of_libraries() {
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        if panic.location().is_none_or(|place| {
            ["/preview/src/", "/tables/src/"].iter().any(|own| place.file().contains(own))
        }) {
            report(panic);
        }
    }));
}
