//! Single steps of background jobs, and the stores behind them, for this crate's tests.

use braid_boxed::boxed;
use braid_catalog::{ImportStore, RepositoryRecord, Storage};
use braid_service::extend::end_old_multiparts;
use braid_types::Error;

use crate::startup::Metadata;

#[boxed]
impl Metadata {
    /// Returns the source of importable objects.
    pub fn import_store(&self) -> &dyn ImportStore {
        &*self.service.namespaces
    }

    /// Returns the storage namespaces.
    pub fn storage(&self) -> &dyn Storage {
        &*self.service.namespaces
    }

    /// Ends the multipart uploads that have expired, and returns their number.
    pub async fn end_old_multiparts(&self) -> Result<usize, Error> {
        end_old_multiparts(&self.service).await
    }

    /// Deletes the copies of inline objects whose URLs have expired.
    pub async fn delete_expired_inline_copies(&self, repository: &RepositoryRecord) -> Result<(), Error> {
        self.service
            .inline_copies
            .delete_expired(&self.service.catalog, &self.service.namespaces, repository)
            .await
    }
}
