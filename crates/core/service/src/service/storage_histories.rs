//! What each repository knows about copies of its storage, cached so that a read of data needs no further request for it.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::{get_repository, get_repository_metadata};
use braid_objects::StorageMap;
use braid_resources::memory_cache::{AsyncCache, CacheBuilder};
use braid_types::integrity::{Recorded, StorageHistory};
use braid_types::{Entry, Error, RepositoryName};
use futures::future::try_join;

use crate::service::Service;

/// The longest time until a node uses a setting that was changed at another.
const LIFETIME: Duration = Duration::from_secs(10);
const REPOSITORIES: u64 = 10_000;

/// The [`StorageHistory`] of each repository, cached for ten seconds.
pub struct StorageHistories(AsyncCache<RepositoryName, StorageHistory, Error>);

impl Default for StorageHistories {
    fn default() -> Self {
        Self(CacheBuilder::new(REPOSITORIES).time_to_live(LIFETIME).build_async())
    }
}

impl StorageHistories {
    async fn get(
        &self,
        repository: &RepositoryName,
        load: impl Future<Output = Result<StorageHistory, Error>> + Send,
    ) -> Result<StorageHistory, Error> {
        self.0.try_get_with(repository, load).await
    }

    pub(crate) async fn forget(&self, repository: &RepositoryName) {
        self.0.invalidate(repository).await;
    }
}

#[boxed]
impl Service {
    /// Returns a history that may be up to `LIFETIME` old. Concurrent calls share one load.
    pub async fn storage_history(&self, repository: &RepositoryName) -> Result<StorageHistory, Error> {
        // The block keeps a hit from allocating the load.
        let load = async { self.load_storage_history(repository).await };
        self.storage_histories.get(repository, load).await
    }

    pub(crate) async fn load_storage_history(
        &self,
        repository: &RepositoryName,
    ) -> Result<StorageHistory, Error> {
        let (record, metadata) = try_join(
            get_repository(&self.catalog, repository),
            get_repository_metadata(&self.catalog, repository),
        )
        .await?;
        Ok(StorageHistory::new(record.created, &metadata))
    }
}

/// Returns what an entry records, in an installation whose restore replaced the buckets in `map`.
pub fn read_recorded_integrity(
    history: StorageHistory,
    map: &StorageMap,
    entry: &Entry,
    namespace: &str,
) -> Recorded {
    history.recorded(entry, namespace, |address| map.restored_at(address))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test]
    async fn concurrent_misses_share_one_load_until_it_is_forgotten() {
        let (histories, loads) = (StorageHistories::default(), &AtomicU32::new(0));
        let repository = RepositoryName::new("lake").unwrap();
        let load = move || async move {
            loads.fetch_add(1, Ordering::Relaxed);
            tokio::task::yield_now().await;
            Ok(StorageHistory::default())
        };
        for expected in [1, 2] {
            try_join(histories.get(&repository, load()), histories.get(&repository, load())).await.unwrap();
            assert_eq!(loads.load(Ordering::Relaxed), expected);
            histories.forget(&repository).await;
        }
    }
}
