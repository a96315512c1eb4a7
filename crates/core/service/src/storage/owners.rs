//! The files that say which installation owns a location.

use braid_boxed::boxed;
use braid_catalog::OwnerStore;
use braid_objects::{ObjectError, PutOptions};
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::storage::namespaces::{Namespaces, resolve_upload_address};
use crate::storage::store_error::store_error;

#[boxed]
impl OwnerStore for Namespaces {
    fn installation(&self) -> &str {
        &self.installation
    }

    async fn foreign_holder(&self, namespace: &str) -> Result<Option<Error>> {
        match self.check_holder(&*self.open(namespace)?.store, namespace).await {
            Err(held) if held.code() == Code::NamespaceInUse => Ok(Some(held)),
            Err(error) if error.code() != Code::DataNotFound => Err(error),
            _ => Ok(None),
        }
    }

    async fn read_owner(&self, location: &str, key: &str) -> Result<Option<Bytes>> {
        match self.open(location)?.store.get(key, None).await {
            Ok(content) => Ok(Some(content)),
            Err(ObjectError::NotFound { .. }) => Ok(None),
            Err(ObjectError::Damaged { .. }) => Ok(Some(Bytes::new())),
            Err(error) => Err(store_error(&error, &resolve_upload_address(location, key))),
        }
    }

    async fn write_owner(&self, location: &str, key: &str, content: Bytes) -> Result<()> {
        let written = self.open(location)?.store.put(key, content, PutOptions::default()).await;
        written.map(drop).map_err(|error| store_error(&error, &resolve_upload_address(location, key)))
    }
}
