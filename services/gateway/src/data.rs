//! Streaming of data between callers and the object store, in bounded memory.

use std::sync::Arc;
use std::time::Duration;

use braid_objects::{ByteRange, ObjectStore, Reading, Stores};
use braid_types::{Code, Error};

/// Lifetime of the URLs that the gateway signs.
pub(crate) const URL_LIFETIME: Duration = Duration::from_secs(15 * 60);

/// Location of an object's data.
#[derive(Debug, Clone)]
pub(crate) struct Place {
    bucket: String,
    pub(crate) store: Arc<dyn ObjectStore>,
    pub(crate) key: String,
}

impl Place {
    /// Resolves a physical address, which is a full URI.
    pub(crate) fn at(stores: &dyn Stores, address: &str) -> Result<Self, Error> {
        let out_of_reach = || {
            let message =
                format!("physical address '{address}' is not in a storage that this server reaches");
            Error::new(Code::InvalidArgument, address, message)
        };
        let (bucket, key) = braid_objects::split_address(address).ok_or_else(out_of_reach)?;
        let namespace = bucket.parse().map_err(|_| out_of_reach())?;
        let store = stores.open(&namespace).map_err(|error| error.about(address))?;
        Ok(Self { bucket: bucket.to_owned(), store, key: key.to_owned() })
    }

    /// Returns whether the object store can copy between the two locations server-side.
    pub(crate) fn is_beside(&self, other: &Self) -> bool {
        self.bucket == other.bucket
    }

    /// Reads all of the data, or a part of it.
    pub(crate) async fn read(&self, range: Option<ByteRange>, path: &str) -> Result<Reading, Error> {
        self.store.read(&self.key, range).await.map_err(|error| error.about(path))
    }

    /// Removes written data that will not be linked. On failure, the clean-up of unlinked uploads removes it.
    pub(crate) async fn discard(&self) {
        if let Err(error) = self.store.delete(&self.key).await {
            tracing::warn!(key = self.key, %error, "unreferenced data is left in the object store");
        }
    }
}
