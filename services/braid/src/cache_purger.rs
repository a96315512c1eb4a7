//! Which workers must delete erased data: those of the ring, and drained ones, which only the coordinators know.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{DataWorkers, Purger, TombstonePages, Workers};
use braid_coordinator::{Coordinators, Worker};
use braid_tls::peers::InstallationKey;
use braid_worker::purge_data_caches;
use tokio::time::{sleep, timeout};

/// Time for which an erasure tries to reach a worker.
const PATIENCE: Duration = Duration::from_secs(5);

/// Interval for renewing the leases of drained workers, and the time for doing it.
const RENEWAL: Duration = Duration::from_secs(4);

/// What stands for the workers' names if this process has never learnt them.
const UNKNOWN_WORKERS: &str = "(unknown: no coordinator responds)";

pub(crate) struct CachePurger {
    pub(crate) ring: Arc<Workers>,
    pub(crate) coordinators: Option<Coordinators>,
    pub(crate) key: InstallationKey,
}

impl CachePurger {
    /// Keeps drained workers informed. They still have their files, and readers with valid grants. Never returns.
    pub(crate) async fn follow_drained(self: Arc<Self>, caching: Arc<DataWorkers>) {
        loop {
            sleep(RENEWAL).await;
            let workers = self.registered().await.unwrap_or_default();
            let drained: Vec<String> = workers
                .into_iter()
                .filter(|worker| worker.is_draining)
                .map(|worker| worker.address)
                .collect();
            if !drained.is_empty()
                && let Some(erased) = caching.tombstones().await
            {
                // What is not sent in time follows in the next round.
                let _ =
                    timeout(RENEWAL, purge_data_caches(&drained, &erased, &self.key, Duration::ZERO)).await;
            }
        }
    }

    /// Returns `None` if there are coordinators and none responds.
    async fn registered(&self) -> Option<Vec<Worker>> {
        match &self.coordinators {
            Some(coordinators) => Some(coordinators.registered().await.ok()?.workers),
            None => Some(Vec::new()),
        }
    }
}

#[boxed]
impl Purger for CachePurger {
    async fn purge(&self, erased: &TombstonePages) -> BTreeMap<String, bool> {
        let mut addresses: Vec<String> = self.ring.places().into_iter().map(|place| place.name).collect();
        match self.registered().await {
            Some(workers) => addresses.extend(workers.into_iter().map(|worker| worker.address)),
            None if addresses.is_empty() => return [(UNKNOWN_WORKERS.to_owned(), false)].into(),
            None => {}
        }
        addresses.sort();
        addresses.dedup();
        let silent = purge_data_caches(&addresses, erased, &self.key, PATIENCE).await;
        addresses.into_iter().map(|address| (address.clone(), !silent.contains(&address))).collect()
    }
}

impl fmt::Debug for CachePurger {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CachePurger").finish_non_exhaustive()
    }
}
