//! The leases under which a process writes to repositories that have a dump.
//!
//! Another installation can restore such a dump and take the storage namespace over. Its GC would then delete what this
//! one writes there. A process that finds its own marker in the namespace may rely on that for the lifetime of a lease,
//! counted from before the read. A take-over replaces the marker and then waits longer than that, so every write that
//! begins after it is refused. Repositories without a dump cannot be taken over, and need no lease.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_resources::memory_cache::Cache;
use braid_types::{Clock, Code, Error, Result};
use tokio::time::timeout;

use crate::ports::storage::Storage;
use crate::primary::checked_lease::CheckedLease;
use crate::record::RepositoryRecord;

/// Time limit for reading the marker.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// Number of namespaces whose leases are kept.
const LEASES: u64 = 10_000;

/// What one process knows about the holders of storage namespaces.
#[derive(Clone)]
pub(crate) struct NamespaceLeases {
    storage: Arc<dyn Storage>,
    clock: Arc<dyn Clock>,
    lifetime: Duration,
    leases: Cache<Arc<str>, Arc<CheckedLease<()>>>,
}

impl NamespaceLeases {
    pub(crate) fn new(storage: Arc<dyn Storage>, clock: Arc<dyn Clock>, lifetime: Duration) -> Self {
        Self { storage, clock, lifetime, leases: Cache::new(LEASES) }
    }

    /// Refuses if another installation holds the repository's namespace, or may hold it.
    pub(crate) async fn check(&self, repository: &RepositoryRecord) -> Result<()> {
        if repository.has_dump { self.check_lease(repository).await } else { Ok(()) }
    }

    #[boxed]
    async fn check_lease(&self, repository: &RepositoryRecord) -> Result<()> {
        let lease = self.leases.get_with(&repository.storage_namespace, Arc::default);
        if lease.younger_than(self.lifetime, &*self.clock).is_none() {
            return lease.renew(self.lifetime, &*self.clock, self.check_holder(repository)).await;
        }
        // Keeps a busy repository from waiting for the object store. If this fails, the lease expires and a write tries again.
        let half = self.lifetime / 2;
        if lease.younger_than(half, &*self.clock).is_none() && lease.is_idle(self.lifetime / 10) {
            let (leases, repository) = (self.clone(), repository.clone());
            tokio::spawn(
                async move { lease.renew(half, &*leases.clock, leases.check_holder(&repository)).await },
            );
        }
        Ok(())
    }

    async fn check_holder(&self, repository: &RepositoryRecord) -> Result<()> {
        let RepositoryRecord { name, storage_namespace, .. } = repository;
        let Some(store) = self.storage.owners() else { return Ok(()) };
        let problem = match timeout(READ_TIMEOUT, store.foreign_holder(storage_namespace)).await {
            Ok(Ok(None)) => return Ok(()),
            Ok(Ok(Some(held))) => {
                let message = format!(
                    "repository '{name}' was taken over and is read-only here, so use the other installation: {}",
                    held.message()
                );
                return Err(Error::new(Code::ReadOnly, name.as_str(), message));
            }
            Ok(Err(error)) => error.to_string(),
            Err(_) => "the object store did not answer in time".to_owned(),
        };
        let message = format!("cannot confirm that this installation holds '{storage_namespace}': {problem}");
        Err(Error::new(Code::Unavailable, name.as_str(), message))
    }
}
