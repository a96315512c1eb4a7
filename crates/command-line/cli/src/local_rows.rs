//! Comparing the rows of two local files, with the engine that servers use.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use braid_client::{DiffRows, ReadOptions, RowDiff, RowSource};
use braid_preview::api::{
    DEFAULT_EXAMPLES, DEFAULT_SECONDS, MAX_MEMORY, PASSES, check_for_parquet, complete, format_name,
    format_of, unknown_format,
};
use braid_preview::{Blob, DataFile, DiffJob, Format, FromDecoder, Job, Kind, Parent, RowSet, run_job};
use braid_types::Error;
use bytes::Bytes;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use crate::failure::Failure;

/// The versions of a file: before and after. One may be missing.
pub(crate) struct Versions {
    pub(crate) files: [Option<File>; 2],
    /// Tells the format if the name does not.
    pub(crate) content_type: String,
}

/// Serves the reads of a comparison until it reaches a limit.
struct Reads {
    files: [Option<File>; 2],
    most_bytes: u64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    bytes_read: u64,
    /// The latest preliminary result.
    partial: Option<braid_preview::RowDiff>,
    /// The limit that was reached, as a clause.
    limit: Option<String>,
}

/// Compares two versions of the file that `request` names, with its key, options and limits. `seed` must be random.
///
/// # Errors
/// [`Failure::Unfit`] if a version cannot be read as rows, or lacks the key.
pub(crate) async fn compare(request: &DiffRows, versions: Versions, seed: u64) -> Result<RowDiff, Failure> {
    let job = DiffJob {
        before: rows_of(request, &versions, 0)?,
        after: rows_of(request, &versions, 1)?,
        key: request.key.clone(),
        examples: request.examples.unwrap_or(DEFAULT_EXAMPLES) as usize,
        memory_bytes: MAX_MEMORY,
        max_passes: PASSES,
        seed,
        ..DiffJob::default()
    };
    let mut diff = RowDiff::default();
    [diff.before, diff.after] = [&job.before, &job.after]
        .map(|side| Some(RowSource::new(format_name(&side.files.first()?.format), 1_u64, 0_u64)));
    diff.differs = diff.before.is_none() || diff.after.is_none();
    let most_bytes = request.max_bytes.unwrap_or(u64::MAX);
    let reads = Arc::new(Reads { files: versions.files, most_bytes, state: Mutex::default() });
    let parent: Arc<dyn Parent> = reads.clone();
    let seconds = request.max_seconds.unwrap_or(DEFAULT_SECONDS);
    let work = spawn_blocking(move || run_job(&Job::Diff(job), &parent));
    let ended = timeout(Duration::from_secs(seconds.into()), work).await;
    let mut state = reads.state();
    if ended.is_err() {
        state.limit = Some(format!("it takes more than the limit of {seconds} s"));
    }
    let unfit = |cause: &str| Failure::Unfit(format!("the rows cannot be compared: {cause}"));
    let found = match ended {
        _ if state.limit.is_some() => state.partial.take(),
        Ok(Ok(FromDecoder::Diff(found))) => Some(found),
        Ok(Ok(FromDecoder::Failed(cause))) => return Err(unfit(&cause)),
        _ => return Err(unfit(&format!("decoding failed, so '{}' may be damaged", request.path))),
    };
    complete(&mut diff, found, state.limit.as_deref());
    diff.bytes_read = state.bytes_read;
    Ok(diff)
}

/// Returns the folder of the Delta table whose log has this file.
pub(crate) fn table_of_log(file: &str) -> Option<&str> {
    match file.starts_with("_delta_log/") {
        true => Some(""),
        false => file.split_once("/_delta_log/").map(|(table, _)| table),
    }
}

/// Describes the version with this index for the engine.
fn rows_of(request: &DiffRows, versions: &Versions, id: usize) -> Result<RowSet, Failure> {
    let Some(file) = &versions.files[id] else { return Ok(RowSet::default()) };
    let name = request.path.to_string();
    let size = file.metadata().map_err(Failure::local(format!("read '{name}'")))?.len();
    let options = request.options.clone().unwrap_or_default();
    let format = format_of_file(&name, &versions.content_type, file, &options)
        .map_err(|error| Failure::Unfit(error.to_string()))?;
    let file = DataFile { blob: Blob { id, name, size }, format, ..DataFile::default() };
    Ok(RowSet { files: vec![file], ..RowSet::default() })
}

fn format_of_file(
    name: &str,
    content_type: &str,
    file: &File,
    options: &ReadOptions,
) -> Result<Format, Error> {
    let mut start = [0; 4];
    match format_of(name, Kind::of(name, content_type), options)? {
        Some(format) => Ok(format),
        None if file.read_exact_at(&mut start, 0).is_ok() && &start == b"PAR1" => {
            check_for_parquet(name, options).map(|()| Format::Parquet)
        }
        None => Err(unknown_format(name)),
    }
}

impl Reads {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts a read. Once a limit is reached all reads fail, which ends the engine's threads.
    fn admit(&self, length: u64) -> io::Result<()> {
        let mut state = self.state();
        if length > self.most_bytes - state.bytes_read {
            state.limit.get_or_insert(format!("it reads more than the limit of {} bytes", self.most_bytes));
        }
        if let Some(limit) = &state.limit {
            return Err(io::Error::other(limit.clone()));
        }
        state.bytes_read += length;
        Ok(())
    }
}

impl Parent for Reads {
    fn read(&self, blob: usize, start: u64, length: u64) -> io::Result<Bytes> {
        self.admit(length)?;
        let mut bytes = vec![0; length as usize];
        self.files[blob].as_ref().ok_or(io::ErrorKind::NotFound)?.read_exact_at(&mut bytes, start)?;
        Ok(bytes.into())
    }

    fn tell(&self, message: FromDecoder) {
        let mut state = self.state();
        if let FromDecoder::Partial(found) = message
            && state.limit.is_none()
        {
            state.partial = Some(found);
        }
    }
}
