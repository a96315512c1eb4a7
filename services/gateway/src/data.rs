//! Data on its way between callers and the object store, in memory that does not grow with it.

use std::sync::Arc;
use std::time::Duration;

use braid_objects::{ByteRange, ObjectStore, Reading, Stores};
use braid_types::{Code, Error};

/// How long URLs live that the gateway makes.
pub(crate) const URL_LIFETIME: Duration = Duration::from_secs(15 * 60);

/// Where an object's data is, or will be.
#[derive(Debug, Clone)]
pub(crate) struct Place {
    bucket: String,
    pub(crate) store: Arc<dyn ObjectStore>,
    pub(crate) key: String,
}

impl Place {
    /// The place that a physical address names, a whole URI.
    pub(crate) fn at(stores: &dyn Stores, address: &str) -> Result<Self, Error> {
        let out_of_reach = || {
            let message = format!("physical address '{address}' is in no storage that this server reaches");
            Error::new(Code::InvalidArgument, address, message)
        };
        let (bucket, key) = braid_objects::split_address(address).ok_or_else(out_of_reach)?;
        let namespace = bucket.parse().map_err(|_| out_of_reach())?;
        let store = stores.open(&namespace).map_err(|error| error.about(address))?;
        Ok(Self { bucket: bucket.to_owned(), store, key: key.to_owned() })
    }

    /// Whether the object store can copy between here and there by itself.
    pub(crate) fn is_beside(&self, other: &Self) -> bool {
        self.bucket == other.bucket
    }

    /// Reads all of the data, or a part of it.
    pub(crate) async fn read(&self, range: Option<ByteRange>, path: &str) -> Result<Reading, Error> {
        self.store.read(&self.key, range).await.map_err(|error| error.about(path))
    }

    /// Removes what was written and will not be linked. What cannot be removed is left to the clean-up of unlinked uploads.
    pub(crate) async fn discard(&self) {
        if let Err(error) = self.store.delete(&self.key).await {
            tracing::warn!(key = self.key, %error, "data that nothing refers to is left in the object store");
        }
    }
}
