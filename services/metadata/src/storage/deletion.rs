//! Deletions that do not go through the catalog's interfaces to storage.
//!
//! They take a [`Permit`] of the deletion guard, unless a request only takes back its own upload. Nothing has ever named
//! such data, so the guard would have nothing to check.

#![expect(
    clippy::disallowed_methods,
    reason = "each function has a permit, or takes back the caller's own upload"
)]

use braid_catalog::Permit;
use braid_objects::{ObjectError, ObjectStore};
use braid_types::Error;

/// Deletes the backup at the top of `store`.
pub(crate) async fn delete_backup(_: &Permit<'_>, store: &dyn ObjectStore) -> Result<(), Error> {
    braid_backup::delete(store).await
}

/// Aborts a multipart upload that its client has abandoned.
pub(crate) async fn abort_abandoned(
    _: &Permit<'_>,
    store: &dyn ObjectStore,
    key: &str,
    upload: &str,
) -> Result<(), ObjectError> {
    store.abort_upload(key, upload).await
}

/// Aborts a multipart upload that the running request began, or that its client asks to abort.
pub(crate) async fn abort_upload(
    store: &dyn ObjectStore,
    key: &str,
    upload: &str,
) -> Result<(), ObjectError> {
    store.abort_upload(key, upload).await
}

/// Deletes an object that the running request wrote under a new key, and that is certainly not linked.
pub(crate) async fn discard(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    store.delete(key).await
}
