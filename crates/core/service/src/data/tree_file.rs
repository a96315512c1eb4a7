//! A range file or a metarange file.

use std::time::Duration;

use braid_boxed::boxed;
use braid_objects::{PresignGetOptions, Reading};
use braid_types::Error;

use super::BucketLocation;

/// A file of a committed tree. It need not exist: its methods then fail with `data_not_found`.
#[derive(Debug)]
pub struct TreeFile {
    /// The file's key in the storage namespace.
    pub key: String,
    pub(crate) id: String,
    pub(crate) location: BucketLocation,
    pub(crate) url_lifetime: Duration,
}

impl TreeFile {
    /// Checks that the file exists.
    #[boxed]
    pub async fn check(&self) -> Result<(), Error> {
        self.location.store.head(&self.location.key).await.map(drop).map_err(|error| error.about(&self.id))
    }

    /// Streams the file.
    #[boxed]
    pub async fn read(&self) -> Result<Reading, Error> {
        self.location.store.read(&self.location.key, None).await.map_err(|error| error.about(&self.id))
    }

    /// Returns a presigned URL for the file.
    #[boxed]
    pub async fn presign(&self) -> Result<String, Error> {
        let BucketLocation { store, key, .. } = &self.location;
        let signed = store.presign_get(key, self.url_lifetime, PresignGetOptions::default()).await;
        Ok(signed.map_err(|error| error.about(&self.id))?.url)
    }
}
