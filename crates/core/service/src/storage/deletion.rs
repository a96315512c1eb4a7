//! Deletions that do not go through the catalog's interfaces to storage.
//!
//! They take a [`DeletionPermit`] of the deletion guard, unless a request only takes back its own upload. Nothing has ever named
//! such data, so the guard would have nothing to check.
#![expect(
    clippy::disallowed_methods,
    reason = "each function has a permit, or takes back the caller's own upload"
)]

use braid_catalog::DeletionPermit;
use braid_objects::{Leftover, ObjectError, ObjectStore};
use braid_types::{Code, Error};

/// Deletes one batch of files in a folder of backups.
pub async fn delete_backup_files(
    _: &DeletionPermit<'_>,
    store: &dyn ObjectStore,
    keys: &[String],
) -> Result<(), Error> {
    let failed = |code, error: &ObjectError| Error::new(code, error.key(), error.to_string());
    let deletions = store.delete_many(keys).await.map_err(|error| failed(Code::Unavailable, &error))?;
    let code =
        |error: &ObjectError| if error.is_retryable() { Code::Unavailable } else { Code::PreconditionFailed };
    deletions.all_gone().map_err(|error| failed(code(&error), &error))
}

/// Deletes erased files with all their versions and parts, and returns what is left of them.
pub async fn erase_files(
    _: &DeletionPermit<'_>,
    store: &dyn ObjectStore,
    keys: &[String],
) -> Result<Vec<Leftover>, ObjectError> {
    store.erase(keys).await
}

/// Aborts a multipart upload that its client has abandoned.
pub(crate) async fn abort_abandoned(
    _: &DeletionPermit<'_>,
    store: &dyn ObjectStore,
    key: &str,
    upload: &str,
) -> Result<(), ObjectError> {
    store.abort_upload(key, upload).await
}

/// Aborts a multipart upload that the running request began, or that its client asks to abort.
pub async fn abort_upload(store: &dyn ObjectStore, key: &str, upload: &str) -> Result<(), ObjectError> {
    store.abort_upload(key, upload).await
}

/// Deletes an object that the running request wrote under a new key, and that is certainly not linked.
pub(crate) async fn discard(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    store.delete(key).await
}
