//! The leases under which a process writes to repositories that have a dump.
//!
//! Another installation can restore such a dump and take the storage namespace over. Its GC would then delete what this
//! one writes there. A process that finds its own marker in the namespace may rely on that for the lifetime of a lease,
//! counted from before the read. A take-over replaces the marker and then waits longer than that, so every write that
//! begins after it is refused. Repositories without a dump cannot be taken over, and need no lease.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_memory_cache::Cache;
use braid_types::{Clock, Code, Error, Result, Time};
use parking_lot::RwLock;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use crate::record::RepositoryRecord;
use crate::storage::Storage;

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
    leases: Cache<Arc<str>, Arc<Lease>>,
}

#[derive(Default)]
struct Lease {
    /// When the last successful check began, by both clocks: the monotonic one may stand still in a suspended machine.
    confirmed: RwLock<Option<(Instant, Time)>>,
    /// The last failure and its time. The lock is held during a check, so that waiting callers share the result.
    failure: Arc<Mutex<Option<(Instant, Error)>>>,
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
        let age = self.age(&lease);
        if age < self.lifetime {
            if age > self.lifetime / 2 {
                self.renew_in_background(lease, repository);
            }
            return Ok(());
        }
        let called = Instant::now();
        let mut failure = lease.failure.lock().await;
        if self.age(&lease) < self.lifetime {
            return Ok(());
        }
        if let Some((_, error)) = failure.as_ref().filter(|(ended, _)| *ended > called) {
            return Err(error.clone());
        }
        self.renew(&lease, repository)
            .await
            .inspect_err(|error| *failure = Some((Instant::now(), error.clone())))
    }

    fn age(&self, lease: &Lease) -> Duration {
        let confirmed = *lease.confirmed.read();
        confirmed.map_or(Duration::MAX, |(began, at)| began.elapsed().max(self.clock.now().since(at)))
    }

    /// Keeps a busy repository from waiting for the object store. If this fails, the lease expires and a write tries again.
    fn renew_in_background(&self, lease: Arc<Lease>, repository: &RepositoryRecord) {
        let Ok(renewing) = Arc::clone(&lease.failure).try_lock_owned() else { return };
        let (leases, repository) = (self.clone(), repository.clone());
        tokio::spawn(async move {
            if leases.renew(&lease, &repository).await.is_err() {
                tokio::time::sleep(leases.lifetime / 10).await;
            }
            drop(renewing);
        });
    }

    async fn renew(&self, lease: &Lease, repository: &RepositoryRecord) -> Result<()> {
        let RepositoryRecord { name, storage_namespace, .. } = repository;
        let Some(store) = self.storage.owners() else { return Ok(()) };
        let began = (Instant::now(), self.clock.now());
        let problem = match timeout(READ_TIMEOUT, store.foreign_holder(storage_namespace)).await {
            Ok(Ok(None)) => {
                *lease.confirmed.write() = Some(began);
                return Ok(());
            }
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
