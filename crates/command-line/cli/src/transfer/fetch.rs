//! Downloading objects as files.

use std::ffi::OsString;
use std::future::ready;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_client::{Body, Client, Download, Object, ResumableFile, StreamDownloads, TransferLimit};
use braid_types::erasure::Tombstone;
use braid_types::{PathPrefix, Random, RefExpression, RepositoryName, Time};
use futures::{StreamExt, TryStreamExt};

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::names::Names;
use crate::transfer::report::Outcome;
use crate::transfer::target::Partial;
use crate::transfer::{
    Filter, LocalName, Meter, OwnFiles, Owned, Parallel, Refusal, Tally, Target, TransferError, Transferred,
    is_symlink, next_after_flush,
};

/// Size in bytes up to which an object is received before its file is created, so that one step on another thread does both.
const RECEIVED_FIRST: u64 = 128 << 10;

/// Parameters of a download.
pub(crate) struct Fetching<'a> {
    pub(crate) client: &'a Client,
    pub(crate) repository: &'a RepositoryName,
    pub(crate) reference: RefExpression,
    pub(crate) random: &'a dyn Random,
    /// The time at which the command began.
    pub(crate) now: Time,
    /// Selects the objects to download under a prefix.
    pub(crate) filter: &'a Filter,
    /// Whether to skip existing files that have the same data.
    pub(crate) changed: bool,
    /// Whether to write nothing, and report the files as if they were written.
    pub(crate) dry_run: bool,
    pub(crate) meter: Meter,
    /// Progress so far.
    pub(crate) transferred: Transferred,
}

/// The local destination of an object.
enum LocalDestination {
    File(LocalName),
    /// A folder, as its path components.
    Folder(Vec<OsString>),
    /// Nowhere, since it has the name of one of Braid's own files.
    Own(Owned),
}

/// Downloads everything selected under `prefix` into `target`. A failed file is
/// counted and printed, and does not stop the others. Returns whether there was any object, selected or not.
/// Only a dry run may be without a target.
///
/// # Errors
/// An error that affects all files.
pub(crate) async fn fetch_all(
    fetching: &Fetching<'_>,
    prefix: &PathPrefix,
    (target, mut own): (Option<&Target>, OwnFiles),
    parallel: Parallel,
    tally: &mut Tally,
    console: &mut Console,
) -> Result<bool, Failure> {
    let reference = fetching.reference.clone();
    let (meter, transferred) = (fetching.meter.clone(), fetching.transferred.clone());
    let limit = &parallel.limit();
    let client = &fetching.client.limited_by(limit);
    let fetching = &Fetching { client, reference, meter, transferred, ..*fetching };
    let found = AtomicBool::new(false);
    let downloads = client.stream_downloads(StreamDownloads {
        repository: fetching.repository.clone(),
        reference: fetching.reference.clone(),
        prefix: prefix.clone(),
        after: None,
    });
    let mut names = Names::default();
    let planned = downloads.try_filter_map(|download| {
        found.store(true, Ordering::Relaxed);
        let relative = path_of(&download).strip_prefix(prefix.as_str());
        let is_selected = relative.is_none_or(|path| fetching.filter.accepts(path));
        let place = is_selected.then(|| place((&mut names, &mut own), relative, &download.object));
        ready(Ok(place.map(|place| (download, place))))
    });
    let outcomes = planned.map(|planned| async move { settle(fetching, limit, target, planned?).await });
    let mut outcomes = pin!(outcomes.buffer_unordered(limit.most_files()));
    while let Some(outcome) = next_after_flush(&mut outcomes, console).await? {
        fetching.meter.note_resumed(console);
        tally.take_buffered(outcome?, console).await?;
    }
    Ok(found.load(Ordering::Relaxed))
}

async fn settle(
    fetching: &Fetching<'_>,
    limit: &TransferLimit,
    target: Option<&Target>,
    (download, place): (Download, Result<LocalDestination, TransferError>),
) -> Result<Outcome, Failure> {
    let path = path_of(&download).to_owned();
    // Also a dry run, and one that would find the file unchanged, name it.
    if let Some(tombstone) = Tombstone::of_address(&download.object.entry.address) {
        return Outcome::of(&path, Err(tombstone.error(&path).into()));
    }
    let size = download.object.entry.size;
    let _permit = limit.admit(size).await;
    if let (true, Some(target), Ok(LocalDestination::File(name))) = (fetching.changed, target, &place)
        && is_unchanged(target, name, &download.object).await
    {
        fetching.meter.compared(size);
        return Ok(Outcome::present(&path, "unchanged"));
    }
    let ended = match (place, target.filter(|_| !fetching.dry_run)) {
        (Err(refused), _) => Err(refused),
        (Ok(LocalDestination::Own(owned)), _) => {
            return Ok(Outcome::Skipped { path, reason: owned.to_string() });
        }
        (Ok(_), None) => Ok(size),
        (Ok(LocalDestination::File(name)), Some(target)) => {
            Box::pin(fetch_one(fetching, target, name, download)).await
        }
        (Ok(LocalDestination::Folder(names)), Some(target)) => target.make_folder(names).await.map(|()| 0),
    };
    Outcome::of(path, ended)
}

/// Returns whether the file `name` exists with the data of `object`.
pub(crate) async fn is_unchanged(target: &Target, name: &LocalName, object: &Object) -> bool {
    let Some(file) = target.open(name).await else { return false };
    let Ok(body) = Body::from_file(file) else { return false };
    body.size() == object.entry.size && body.has_checksum(&object.entry.checksum).await.unwrap_or(false)
}

/// Downloads an object into the file `name`, and returns its size. The file appears when it is complete and its checksum is
/// right.
pub(crate) async fn fetch_one(
    fetching: &Fetching<'_>,
    target: &Target,
    name: LocalName,
    download: Download,
) -> Result<u64, TransferError> {
    let size = download.object.entry.size;
    let from = (fetching.client, fetching.repository, &fetching.reference);
    let partial =
        fetch_partial(from, download, (target, name), fetching.random, fetching.now, &fetching.meter).await?;
    partial.keep().await?;
    fetching.transferred.add(size);
    Ok(size)
}

/// Downloads and verifies an object. Returns its file, which does not have its name yet. A large one goes on where an earlier
/// run has stopped.
pub(crate) async fn fetch_partial(
    (client, repository, reference): (&Client, &RepositoryName, &RefExpression),
    download: Download,
    (target, name): (&Target, LocalName),
    random: &dyn Random,
    now: Time,
    meter: &Meter,
) -> Result<Partial, TransferError> {
    let (mut data, progress) = (Vec::new(), Some(meter.of_one()));
    if download.object.entry.size <= RECEIVED_FIRST {
        Box::pin(client.get(repository, reference, download, &mut data, progress)).await?;
        return target.begin(name, data, random).await;
    }
    if download.object.entry.size >= ResumableFile::MIN_BYTES
        && let Some(file) = target.open_resumable(name.clone(), now).await?
    {
        let kept = Box::pin(client.resume(repository, reference, download, &file, progress)).await?;
        meter.count_resumed(kept);
        return target.adopt(name, file).await;
    }
    let partial = target.begin(name, data, random).await?;
    client.get_file(repository, reference, download, partial.file(), progress).await?;
    Ok(partial)
}

/// Returns the destination of an object at the path `relative` to the prefix. An empty object
/// whose name ends in a slash stands for a folder: S3 consoles and Hadoop write them.
fn place(
    (names, own): (&mut Names, &mut OwnFiles),
    relative: Option<&str>,
    object: &Object,
) -> Result<LocalDestination, TransferError> {
    let Some(relative) = relative else {
        return Err(TransferError::file("the server sent a path outside the requested prefix"));
    };
    match own.judge(relative) {
        // This is data that the user will miss, unlike a link file.
        Some(owned) if owned.kind.is_folder() => return Err(TransferError::file(owned)),
        Some(owned) => return Ok(LocalDestination::Own(owned)),
        None if is_symlink(&object.entry) => return Err(TransferError::file(Refusal::Symlink)),
        None => {}
    }
    let is_folder = object.entry.size == 0 && (relative.is_empty() || relative.ends_with('/'));
    let place = match is_folder {
        true => names.accept_folder(relative).map(LocalDestination::Folder),
        false => names.accept(relative).map(LocalDestination::File),
    };
    place.map_err(TransferError::file)
}

fn path_of(download: &Download) -> &str {
    download.object.path.as_str()
}
