//! The location of data in a bucket.

use std::sync::Arc;

use braid_objects::{ObjectStore, Stores};
use braid_types::{Code, Error};

use crate::storage::audit_files::refuse_audit_log;
use crate::storage::deletion::discard;

/// Location of an object's data.
#[derive(Debug, Clone)]
pub struct BucketLocation {
    bucket: String,
    pub(crate) store: Arc<dyn ObjectStore>,
    pub(crate) key: String,
}

impl BucketLocation {
    /// Resolves a physical address, which is a full URI.
    pub fn at(stores: &dyn Stores, address: &str) -> Result<Self, Error> {
        refuse_audit_log(address)?;
        let out_of_reach = || {
            let message =
                format!("physical address '{address}' is not in a storage that this server reaches");
            Error::new(Code::InvalidArgument, address, message)
        };
        let (bucket, key) = braid_objects::split_address(address).ok_or_else(out_of_reach)?;
        // The key is decoded now.
        refuse_audit_log(&key)?;
        let namespace = bucket.parse().map_err(|_| out_of_reach())?;
        let store = stores.open(&namespace).map_err(|error| error.about(address))?;
        Ok(Self { bucket: bucket.to_owned(), store, key: key.into_owned() })
    }

    /// Returns the physical address that it was resolved from.
    pub(crate) fn address(&self) -> String {
        braid_objects::join_address(&self.bucket, &self.key)
    }

    /// Returns whether the object store can copy between the two locations server-side.
    pub(crate) fn is_beside(&self, other: &Self) -> bool {
        self.bucket == other.bucket
    }

    /// Removes written data that will not be linked. On failure, the clean-up of unlinked uploads removes it.
    pub(crate) async fn discard(&self) {
        if let Err(error) = discard(&*self.store, &self.key).await {
            tracing::warn!(key = self.key, %error, "unreferenced data is left in the object store");
        }
    }
}
