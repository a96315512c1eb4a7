//! The names of files, and checked reads and writes.

use braid_objects::{ObjectError, ObjectStore, PutOptions};
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::manifest::failed;
use crate::part;

/// The folder of a place that has the shared files. Each is named `BACKUP-CHECKSUM`, after the backup that wrote it.
pub(crate) const SHARED: &str = "_parts/";
/// In a backup's folder, the start of the names of indexes. The checksum follows.
pub(crate) const INDEX: &str = "parts/index-";
/// In a backup's folder, the manifest of what is written so far.
pub(crate) const PROGRESS: &str = "parts/progress.json";
/// In a backup's folder, the note for those who copy it. Earlier releases delete it too, as all files below `parts/`.
pub(crate) const NOTE: &str = "parts/README.txt";
/// In a backup's folder, the mark of a deletion that has not ended.
pub(crate) const DELETING: &str = "parts/deleting";

/// Returns the name of the backup that wrote a shared file; `None` for any other file.
pub(crate) fn writer_of(key: &str) -> Option<&str> {
    let (writer, checksum) = key.strip_prefix(SHARED)?.rsplit_once('-')?;
    let is_checksum = checksum.len() == 64 && checksum.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_checksum.then_some(writer)
}

/// Reads a file whose name ends with its checksum, and once more if it arrives damaged.
pub(crate) async fn get_checked(store: &dyn ObjectStore, key: &str) -> Result<Bytes> {
    for _ in 0..2 {
        let content = store.get(key, None).await.map_err(|error| classified(&error, key))?;
        if key.ends_with(&part::checksum(&content)) {
            return Ok(content);
        }
    }
    Err(damaged(key))
}

pub(crate) async fn exists(store: &dyn ObjectStore, key: &str) -> Result<bool> {
    match store.head(key).await {
        Err(ObjectError::NotFound { .. }) => Ok(false),
        found => found.map(|_| true).map_err(|error| classified(&error, key)),
    }
}

pub(crate) async fn put(store: &dyn ObjectStore, key: &str, content: Bytes) -> Result<()> {
    store.put(key, content, PutOptions::default()).await.map(drop).map_err(|error| classified(&error, key))
}

/// Returns an error that is retryable only if the store's is.
pub(crate) fn classified(error: &ObjectError, key: &str) -> Error {
    if error.is_retryable() || matches!(error, ObjectError::NotFound { .. }) {
        return failed(error, key);
    }
    Error::new(Code::PreconditionFailed, key, error.to_string())
}

pub(crate) fn damaged(key: &str) -> Error {
    Error::new(Code::Corrupt, key, format!("the backup is damaged: '{key}' does not match its manifest"))
}

/// Turns a permanent error into `None`, for a file that only saves work.
pub(crate) fn optional<T>(read: Result<T>) -> Result<Option<T>> {
    match read {
        Err(error) if error.is_retryable() => Err(error),
        read => Ok(read.ok()),
    }
}
