//! Copies of inline objects in the object store, for callers that need a URL. Each day has a folder, which outlives its URLs.

use std::sync::Arc;

use braid_catalog::{Catalog, FileUsage, Folder, RepositoryRecord, Storage, guard_namespace};
use braid_objects::{MAX_PRESIGN_TTL, PutOptions};
use braid_types::{Clock, Result, inline};

use crate::storage::namespaces::{DataLocation, Namespace, Namespaces};
use crate::storage::store_error::store_error;

const DAY_SECONDS: i64 = 24 * 3600;
const KEPT_DAYS: i64 = MAX_PRESIGN_TTL.as_secs().cast_signed() / DAY_SECONDS + 1;

/// Writes the copies of inline objects, and deletes the folders of past days. Cheap to clone.
#[derive(Clone)]
pub struct InlineCopies {
    clock: Arc<dyn Clock>,
}

impl InlineCopies {
    /// Takes the clock whose date chooses the folder of a copy.
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self { clock }
    }

    /// Writes today's copy of some data.
    pub(crate) async fn write(&self, namespace: &Namespace, data: Vec<u8>) -> Result<DataLocation> {
        let key = format!("{}{}/{}", Folder::Inline.key(), self.today(), inline::copy_name(&data));
        namespace
            .store
            .put(&key, data.into(), PutOptions::default())
            .await
            .map_err(|error| store_error(&error, &key))?;
        Ok(DataLocation { store: Arc::clone(&namespace.store), key })
    }

    /// Deletes the copies whose URLs have expired.
    pub async fn delete_expired(
        &self,
        catalog: &Catalog,
        namespaces: &Namespaces,
        repository: &RepositoryRecord,
    ) -> Result<()> {
        let namespace = &repository.storage_namespace;
        let mut names = namespaces.files(namespace, Folder::Inline)?.list().await?;
        names.retain(|name| {
            let day = name.rsplit_once('/').and_then(|(day, _)| day.parse::<i64>().ok());
            day.is_some_and(|day| day < self.today() - KEPT_DAYS)
        });
        if names.is_empty() {
            return Ok(());
        }
        let permit = guard_namespace(catalog, namespace).permit(FileUsage::Expired).await?;
        permit.delete_files(Folder::Inline, &names).await
    }

    fn today(&self) -> i64 {
        self.clock.now().seconds / DAY_SECONDS
    }
}
