//! What each repository knows about copies of its storage, cached so that a read of data needs no further request for it.

use std::time::Duration;

use braid_boxed::boxed;
use braid_memory_cache::{Cache, CacheBuilder};
use braid_objects::StorageMap;
use braid_types::integrity::{Recorded, StorageHistory};
use braid_types::{Entry, Error, RepositoryName};
use futures::future::try_join;

use crate::service::Service;

/// The longest time until a node uses a setting that was changed at another.
const LIFETIME: Duration = Duration::from_secs(10);
const REPOSITORIES: u64 = 10_000;

pub(crate) struct StorageHistories(Cache<RepositoryName, StorageHistory>);

impl Default for StorageHistories {
    fn default() -> Self {
        Self(CacheBuilder::new(REPOSITORIES).time_to_live(LIFETIME).build())
    }
}

impl StorageHistories {
    pub(crate) fn forget(&self, repository: &RepositoryName) {
        self.0.invalidate(repository);
    }
}

impl Service {
    #[boxed]
    pub(crate) async fn storage_history(&self, repository: &RepositoryName) -> Result<StorageHistory, Error> {
        if let Some(history) = self.storage_histories.0.get(repository) {
            return Ok(history);
        }
        let (record, metadata) =
            try_join(self.catalog.repository(repository), self.catalog.repository_metadata(repository))
                .await?;
        let history = StorageHistory::new(record.created, &metadata);
        self.storage_histories.0.insert(repository.clone(), history);
        Ok(history)
    }
}

/// Returns what an entry records, in an installation whose restore replaced the buckets in `map`.
pub(crate) fn recorded_in(
    history: StorageHistory,
    map: &StorageMap,
    entry: &Entry,
    namespace: &str,
) -> Recorded {
    history.recorded(entry, namespace, |address| map.resolve(address) != address)
}
