//! Downloads that a later run can go on with.
//!
//! The first run is an ordinary download into a file, which also records the blocks that it writes. A later run fetches the other
//! blocks, and then reads the whole file to verify it. If the object has changed or the verification fails, it starts again.

use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;

use braid_types::integrity::{Crc, ObservedObject};
use braid_types::{Code, Entry, ObjectPath, RefExpression, RepositoryName};
use braid_wire::{CACHED_DOWNLOAD, Download, Object};
use md5::{Digest, Md5};
use tokio::task::spawn_blocking;

use super::blocks::BlockRecord;
use super::checksum::{found_in, judge_received, needs_md5, recorded_as_copy, stored_crc};
use super::erased::refuse_erased;
use super::file::{Assembly, EXTRA_CONNECTIONS, SMALLEST_RANGE, unwritable};
use super::writer::FileWriter;
use super::{Progress, ResumableFile, TransferError};
use crate::client::Client;

/// The sizes in bytes by which a download is divided.
#[derive(Debug, Clone, Copy)]
pub(super) struct DownloadSizes {
    pub(super) block: u64,
    pub(super) smallest_range: u64,
}

const SIZES: DownloadSizes = DownloadSizes { block: 1 << 20, smallest_range: SMALLEST_RANGE };

impl Client {
    /// Downloads the object at `path` into the file `destination`, and returns its metadata. The file appears, or is replaced, when all
    /// data has been checked.
    ///
    /// If the download of a large object is cancelled, loses its connection or ends with its process, a later call for the same
    /// destination [goes on](Client::resume) where it stopped.
    ///
    /// # Errors
    /// Those of [`Client::download`].
    pub async fn download_file(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        path: &ObjectPath,
        destination: &Path,
        progress: Option<Progress>,
    ) -> Result<Object, TransferError> {
        let download = self.accepting_inline().get_download_url(repository, reference, path).await?;
        let object = download.object.clone();
        let (client, opened, size) = (self.clone(), destination.to_owned(), object.entry.size);
        let file = run_on_disk(&object, move || client.open_beside(&opened, size)).await?;
        self.resume(repository, reference, download, &file, progress).await?;
        let name = destination.file_name().unwrap_or_default().to_owned();
        run_on_disk(&object, move || file.keep(&name).inspect_err(|_| file.discard())).await?;
        Ok(object)
    }

    fn open_beside(&self, destination: &Path, size: u64) -> io::Result<ResumableFile> {
        let name = destination.file_name().filter(|_| !destination.is_dir());
        let name = name.ok_or(io::ErrorKind::IsADirectory)?;
        let folder = destination.parent().filter(|folder| !folder.as_os_str().is_empty());
        let folder = File::open(folder.unwrap_or(Path::new(".")))?;
        let file = ResumableFile::open(&folder, name)
            .or_else(|_| ResumableFile::create_unique(&folder, name, self.random()))?;
        if size >= ResumableFile::MIN_BYTES {
            // Leftovers are no reason to fail a download.
            let _ = ResumableFile::remove_abandoned(&folder, self.clock().now());
        }
        Ok(file)
    }

    /// Like [`Client::get_file`], but keeps what an earlier download of the same data has left in `file`. After a success, the file
    /// has exactly the object's bytes. After an error, it is deleted unless a later run can go on with it. Returns the number of bytes
    /// that were kept.
    ///
    /// # Errors
    /// Those of [`Client::get`].
    pub async fn resume(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        download: Download,
        file: &ResumableFile,
        progress: Option<Progress>,
    ) -> Result<u64, TransferError> {
        let (at, written) = ((repository, reference), file.as_file());
        let is_large = download.object.entry.size >= ResumableFile::MIN_BYTES;
        let ended = if is_large {
            Box::pin(self.get_in_blocks(at, download, written, progress, SIZES)).await
        } else {
            let length = written.metadata().map(|found| found.len());
            let emptied = length.and_then(|length| if length > 0 { written.set_len(0) } else { Ok(()) });
            emptied.map_err(|error| unwritable(&download.object, error))?;
            self.get_file(repository, reference, download, written, progress).await.map(|()| 0)
        };
        if ended.as_ref().is_err_and(|error| !(is_large && is_passing(error))) {
            file.discard();
        }
        ended
    }

    pub(super) async fn get_in_blocks(
        &self,
        at: (&RepositoryName, &RefExpression),
        mut download: Download,
        file: &File,
        progress: Option<Progress>,
        sizes: DownloadSizes,
    ) -> Result<u64, TransferError> {
        let object = download.object.clone();
        refuse_erased(&object)?;
        let file = Arc::new(file.try_clone().map_err(|error| unwritable(&object, error))?);
        let may_have_record = file.metadata().is_ok_and(|found| found.len() > object.entry.size);
        if may_have_record
            && let Some(kept) =
                Box::pin(self.complete(at, download.clone(), &file, progress.clone(), sizes)).await?
        {
            return Ok(kept);
        }
        let first = match download.url.contains(CACHED_DOWNLOAD) {
            true => None,
            false => Some(self.request_whole(at, &mut download).await?),
        };
        let etag = first.as_ref().map(|first| found_in(first, &object.entry).etag);
        let etag = etag.as_deref().unwrap_or(&object.entry.checksum);
        let record = BlockRecord::new(&file, &object.entry, etag, sizes.block);
        let record = run_on_disk(&object, move || record.reset().map(|()| record)).await?;
        let writer = FileWriter::new(file, Some(record.clone()));
        Box::pin(self.fill_file(at, download, first, writer, progress, sizes.smallest_range)).await?;
        run_on_disk(&object, move || record.remove()).await.map(|()| 0)
    }

    /// Fetches the blocks that `file` lacks. If it then has the object's data, returns the number of bytes that it had before.
    async fn complete(
        &self,
        at: (&RepositoryName, &RefExpression),
        mut download: Download,
        file: &Arc<File>,
        progress: Option<Progress>,
        sizes: DownloadSizes,
    ) -> Result<Option<u64>, TransferError> {
        let object = download.object.clone();
        if download.url.contains(CACHED_DOWNLOAD) {
            download = self.avoiding_cache().renewed(at.0, at.1, object.clone()).await?;
        }
        // Only the response to a request for the whole object has the store's CRC. Its body is not read.
        let whole = self.request_whole(at, &mut download).await?;
        let (found, crc) = (found_in(&whole, &object.entry), stored_crc(whole.headers()));
        drop(whole);
        if found.etag.is_empty() {
            return Ok(None);
        }
        let record = BlockRecord::new(file, &object.entry, &found.etag, sizes.block);
        let longest = sizes.smallest_range.max(found.size / (EXTRA_CONNECTIONS as u64 + 1));
        let searched = record.clone();
        let Some(missing) = run_on_disk(&object, move || searched.find_missing(longest)).await? else {
            return Ok(None);
        };
        let kept = object.entry.size - missing.iter().map(|range| range.end - range.start).sum::<u64>();
        let writer = FileWriter::new(Arc::clone(file), Some(record.clone()));
        Box::pin(Assembly::new(self, at, download, found.clone(), writer, progress).fill_gaps(missing))
            .await?;
        let (read, entry, observed) = (record.clone(), object.entry.clone(), found.clone());
        let (crc, md5) =
            run_on_disk(&object, move || compute_checksums(&read, &entry, &observed, crc)).await?;
        let verdict = judge_received(&object.entry, &found, crc.as_ref(), md5.as_deref());
        match self.accept_received(at, &object, found, verdict, md5.as_deref()).await {
            Ok(()) => run_on_disk(&object, move || record.remove()).await.map(|()| Some(kept)),
            Err(error) if error.code() == Code::Corrupt => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

/// Returns the store's CRC after all bytes of the file, and their MD5 if that can change the verdict.
fn compute_checksums(
    record: &BlockRecord,
    entry: &Entry,
    found: &ObservedObject,
    mut crc: Option<Crc>,
) -> io::Result<(Option<Crc>, Option<String>)> {
    let mut md5 = needs_md5(&recorded_as_copy(entry), found, crc.as_ref()).then(Md5::new);
    if crc.is_some() || md5.is_some() {
        record.read_all(|data| {
            if let Some(crc) = &mut crc {
                crc.update(data);
            }
            if let Some(md5) = &mut md5 {
                md5.update(data);
            }
        })?;
    }
    Ok((crc, md5.map(|md5| hex::encode(md5.finalize()))))
}

/// Returns whether an error says nothing against the data that has come so far.
fn is_passing(error: &TransferError) -> bool {
    let TransferError::Service(error) = error else { return false };
    (error.is_retryable() && error.code() != Code::Conflict) || error.code() == Code::Unauthenticated
}

async fn run_on_disk<T: Send + 'static>(
    object: &Object,
    step: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, TransferError> {
    spawn_blocking(step).await.map_err(io::Error::other).flatten().map_err(|error| unwritable(object, error))
}
