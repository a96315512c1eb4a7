//! Copies of inline objects in the object store, for callers that need a URL. Each day has a folder, which outlives its URLs.

use std::sync::Arc;

use braid_catalog::{Folder, RepositoryRecord, Storage};
use braid_objects::{MAX_PRESIGN_TTL, PutOptions};
use braid_types::{Clock, Result};
use sha2::{Digest, Sha256};

use crate::storage::namespaces::{Location, Namespace, Namespaces};
use crate::storage::store_error::store_error;

const DAY_SECONDS: i64 = 24 * 3600;
const KEPT_DAYS: i64 = MAX_PRESIGN_TTL.as_secs().cast_signed() / DAY_SECONDS + 1;

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct InlineCopies {
    clock: Arc<dyn Clock>,
}

impl InlineCopies {
    pub(crate) fn new(clock: Arc<dyn Clock>) -> Self {
        Self { clock }
    }

    /// Writes today's copy of some data.
    pub(crate) async fn write(&self, namespace: &Namespace, data: Vec<u8>) -> Result<Location> {
        let key = format!("{}{}/{}", Folder::Inline.key(), self.today(), hex::encode(Sha256::digest(&data)));
        namespace
            .store
            .put(&key, data.into(), PutOptions::default())
            .await
            .map_err(|error| store_error(&error, &key))?;
        Ok(Location { store: Arc::clone(&namespace.store), key })
    }

    /// Deletes the copies whose URLs have expired.
    pub(crate) async fn delete_expired(
        &self,
        namespaces: &Namespaces,
        repository: &RepositoryRecord,
    ) -> Result<()> {
        let files = namespaces.files(&repository.storage_namespace, Folder::Inline)?;
        for name in files.list().await? {
            let day = name.rsplit_once('/').and_then(|(day, _)| day.parse::<i64>().ok());
            if day.is_some_and(|day| day < self.today() - KEPT_DAYS) {
                files.delete(&name).await?;
            }
        }
        Ok(())
    }

    fn today(&self) -> i64 {
        self.clock.now().seconds / DAY_SECONDS
    }
}
