//! State shared by a store, its snapshots and its transactions.

use super::{convert, keys::Keys, last_write::LastWrite};
use braid_kv::backend::{Age, Ages};
use braid_kv::{KeyRange, KvError, Limits};
use braid_tikv::{Client, Timestamp};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::{Mutex, OwnedSemaphorePermit, Semaphore},
    time::Instant,
};

/// Lock resolution skips transactions younger than this. The client lets none live longer.
pub(super) const LIVING: Duration = Duration::from_secs(120);

/// Period for which one lock resolution is reused, since many ranges are destroyed in a row.
const CLEARED: Duration = Duration::from_secs(60);

/// The shared state of a store.
pub(super) struct Shared {
    pub(super) client: Client,
    pub(super) keys: Keys,
    pub(super) ages: Ages,
    pub(super) last_write: LastWrite,
    limits: Limits,
    slots: Arc<Semaphore>,
    closed: AtomicBool,
    /// Time of the last resolution of all locks of ended transactions.
    cleared: Mutex<Option<Instant>>,
}

impl Shared {
    pub(super) fn new(client: Client, keys: Keys, ages: Ages, limits: Limits) -> Self {
        let slots = Arc::new(Semaphore::new(limits.transactions));
        Self {
            client,
            keys,
            ages,
            last_write: LastWrite::default(),
            limits,
            slots,
            closed: AtomicBool::new(false),
            cleared: Mutex::default(),
        }
    }

    pub(super) fn failed(&self, error: braid_tikv::Error) -> KvError {
        convert::error(error, &self.keys)
    }

    pub(super) fn not_closed(&self) -> Result<(), KvError> {
        if self.closed.load(Ordering::Acquire) { Err(KvError::Closed) } else { Ok(()) }
    }

    /// Waits for commits in progress and rejects new operations.
    pub(super) async fn close(&self) {
        self.closed.store(true, Ordering::Release);
        self.client.close().await;
    }

    /// Reserves a slot for a transaction.
    pub(super) fn slot(&self) -> Result<OwnedSemaphorePermit, KvError> {
        let limit = self.limits.transactions;
        Arc::clone(&self.slots).try_acquire_owned().map_err(|_| KvError::Busy { limit })
    }

    /// Returns a current timestamp and its age.
    pub(super) async fn now(&self) -> Result<(Timestamp, Age), KvError> {
        let age = self.ages.young();
        let timestamp = self.client.snapshot().await.map_err(|error| self.failed(error))?.timestamp();
        self.ages.note(timestamp, age);
        Ok((timestamp, age))
    }

    /// Returns the age of a state given only its timestamp.
    pub(super) async fn age_of(&self, timestamp: Timestamp) -> Result<Age, KvError> {
        let mut age = self.ages.of(timestamp);
        if age.is_none() {
            // The cluster may have issued it to another process.
            self.now().await?;
            age = self.ages.of(timestamp);
        }
        let age = age.ok_or(KvError::SnapshotExpired { timestamp: u64::from(timestamp).into() })?;
        self.ages.check(timestamp, age).map(|()| age)
    }

    /// Resolves the locks of all dead transactions. One of them may have its primary key in a range about to
    /// be destroyed and secondary keys elsewhere. If the range were destroyed first, those would be rolled
    /// back even though the transaction had committed.
    pub(super) async fn clear_locks(&self) -> Result<(), KvError> {
        let mut cleared = self.cleared.lock().await;
        if cleared.is_some_and(|at| at.elapsed() < CLEARED) {
            return Ok(());
        }
        let begun = Instant::now();
        let (now, _) = self.now().await?;
        // Other users of the cluster may let their transactions live longer.
        let ours = self.keys.enter_range(&KeyRange::all());
        let resolved = self.client.resolve_locks_in(&ours, now.before(LIVING)).await;
        resolved.map_err(|error| self.failed(error))?;
        *cleared = Some(begun);
        Ok(())
    }
}
