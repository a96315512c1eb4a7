//! The lease under which a process uses a shared store.
//!
//! A process that finds the installation at home may rely on that for the lifetime of a lease, counted from before the read. A
//! restore, a move or an upgrade marks the store and then waits longer than that. So all that any process acknowledges is in the rows
//! that are copied or converted, even if that process was paused or cut off, and no request needs a read of its own.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use braid_auth::installation::{self, InstallationError};
use braid_boxed::boxed;
use braid_kv::{
    Fetched, KeyRange, Kv, KvError, KvRead, Mode, Outcome, Prefetch, ScanOptions, Snapshot, Timestamp,
    Transaction,
};
use braid_types::{Clock, Time};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

const RENEWAL: Duration = Duration::from_secs(2);
const LIFETIME: Duration = Duration::from_secs(5);

/// The time after a store was marked at which no process has a lease.
pub(crate) const LEASES_END: Duration = Duration::from_secs(6);

pub(super) struct HomeLease {
    kv: Arc<dyn Kv>,
    home: String,
    clock: Arc<dyn Clock>,
    /// The start of the last check that passed. The store's time also shows a suspension, which this machine's timer may miss.
    checked: Mutex<(Instant, Time)>,
    /// Whether the store was seen in the format of this version. An older one after that is another installation.
    was_current: AtomicBool,
}

impl HomeLease {
    pub(super) async fn take(kv: Arc<dyn Kv>, home: &str) -> Result<Arc<Self>, InstallationError> {
        let checked = Mutex::new((Instant::now(), Time::default()));
        let lease = Self { clock: kv.clock(), kv, home: home.to_owned(), checked, was_current: false.into() };
        lease.renew().await.map(|()| Arc::new(lease))
    }

    /// Returns the store such that it gives out states and acknowledges commits only under this lease.
    pub(super) fn guarded(self: &Arc<Self>) -> Arc<dyn Kv> {
        Arc::new(Guarded(Arc::clone(self)))
    }

    /// Renews the lease in the background, and cancels `stop` once the store is taken or has gone back.
    pub(super) fn watch(self: &Arc<Self>, stop: CancellationToken) {
        let lease = Arc::downgrade(self);
        tokio::spawn(async move {
            while stop.run_until_cancelled(sleep(RENEWAL)).await.is_some()
                && let Some(lease) = lease.upgrade()
            {
                let (error, what) = match lease.renew().await {
                    Err(error @ InstallationError::Kv(KvError::WentBack)) => (error, "has lost commits"),
                    Ok(()) | Err(InstallationError::Kv(_)) => continue,
                    Err(error @ InstallationError::Newer { .. }) => (error, "is being upgraded"),
                    Err(
                        error @ (InstallationError::Leaving { .. }
                        | InstallationError::Moved { .. }
                        | InstallationError::Arriving { .. }),
                    ) => (error, "is being moved"),
                    Err(error) => (error, "is being restored"),
                };
                tracing::error!(%error, "stopping, because the key-value store {what}");
                stop.cancel();
            }
        });
    }

    async fn renew(&self) -> Result<(), InstallationError> {
        let begun = Instant::now();
        let snapshot = self.kv.snapshot().await?;
        let time = self.clock.now();
        match installation::check(&*snapshot, &self.home).await {
            Err(error) if error.is_taken() || matches!(error, InstallationError::Kv(_)) => return Err(error),
            Err(error) if error.needs_upgrade() && self.was_current.load(Ordering::Relaxed) => {
                return Err(error);
            }
            Ok(()) => self.was_current.store(true, Ordering::Relaxed),
            // Readiness reports the other faults of the record.
            Err(_) => {}
        }
        let mut checked = self.checked.lock();
        if checked.0 <= begun {
            *checked = (begun, time);
        }
        Ok(())
    }

    /// Sends no request while the lease is valid.
    async fn check(&self) -> Result<(), KvError> {
        let (instant, time) = *self.checked.lock();
        if instant.elapsed().max(self.clock.now().since(time)) < LIFETIME {
            return Ok(());
        }
        Box::pin(self.renew()).await.map_err(|error| match error {
            InstallationError::Kv(error) => error,
            taken => KvError::Unavailable { cause: taken.to_string() },
        })
    }

    async fn passed<T>(&self, result: Result<T, KvError>) -> Result<T, KvError> {
        let value = result?;
        self.check().await.map(|()| value)
    }
}

struct Guarded(Arc<HomeLease>);

#[boxed]
impl Kv for Guarded {
    async fn snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.0.passed(self.0.kv.snapshot().await).await
    }

    async fn snapshot_expecting(&self, rows: &Prefetch) -> Result<Arc<dyn Snapshot>, KvError> {
        self.0.passed(self.0.kv.snapshot_expecting(rows).await).await
    }

    async fn snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.0.kv.snapshot_at(timestamp).await
    }

    async fn snapshot_since(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.0.kv.snapshot_since(timestamp).await
    }

    async fn held_snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.0.passed(self.0.kv.held_snapshot().await).await
    }

    async fn held_snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.0.kv.held_snapshot_at(timestamp).await
    }

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        let inner = self.0.passed(self.0.kv.begin(mode).await).await?;
        Ok(Box::new(GuardedTransaction { inner, lease: Arc::clone(&self.0) }))
    }

    async fn begin_expecting(&self, mode: Mode, rows: &Prefetch) -> Result<Box<dyn Transaction>, KvError> {
        let inner = self.0.passed(self.0.kv.begin_expecting(mode, rows).await).await?;
        Ok(Box::new(GuardedTransaction { inner, lease: Arc::clone(&self.0) }))
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        self.0.kv.confirm_durable().await
    }

    fn lineage(&self) -> u32 {
        self.0.kv.lineage()
    }

    async fn destroy(&self, range: KeyRange) -> Result<(), KvError> {
        self.0.check().await?;
        self.0.kv.destroy(range).await
    }

    async fn collect_garbage(&self) -> Result<(), KvError> {
        self.0.kv.collect_garbage().await
    }

    fn skip_past(&self, timestamp: Timestamp) {
        self.0.kv.skip_past(timestamp);
    }

    fn settled(&self, timestamp: Timestamp) -> Timestamp {
        self.0.kv.settled(timestamp)
    }

    fn clock(&self) -> Arc<dyn Clock> {
        self.0.kv.clock()
    }

    fn is_remote(&self) -> bool {
        self.0.kv.is_remote()
    }

    fn writable(&self) -> Result<(), KvError> {
        self.0.kv.writable()
    }

    fn warnings(&self) -> Vec<String> {
        self.0.kv.warnings()
    }

    fn lanes(&self) -> u16 {
        self.0.kv.lanes()
    }

    fn max_snapshot_age(&self) -> Duration {
        self.0.kv.max_snapshot_age()
    }

    async fn close(&self) {
        self.0.kv.close().await;
    }
}

struct GuardedTransaction {
    inner: Box<dyn Transaction>,
    lease: Arc<HomeLease>,
}

#[boxed]
impl KvRead for GuardedTransaction {
    fn timestamp(&self) -> Timestamp {
        self.inner.timestamp()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        self.inner.get(key).await
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        self.inner.get_many(keys).await
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        self.inner.scan(range, options).await
    }

    fn is_remote(&self) -> bool {
        self.inner.is_remote()
    }

    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        self.inner.fetch(rows).await
    }
}

#[boxed]
impl Transaction for GuardedTransaction {
    fn put(&mut self, key: Bytes, value: Bytes) {
        self.inner.put(key, value);
    }

    fn delete(&mut self, key: Bytes) {
        self.inner.delete(key);
    }

    fn insert(&mut self, key: Bytes, value: Bytes) {
        self.inner.insert(key, value);
    }

    fn lock(&mut self, key: Bytes) {
        self.inner.lock(key);
    }

    async fn lock_for_update(&mut self, key: &[u8], wait: Duration) -> Result<Option<Bytes>, KvError> {
        self.inner.lock_for_update(key, wait).await
    }

    async fn lock_all_for_update(
        &mut self,
        keys: &[Bytes],
        wait: Duration,
    ) -> Result<Vec<Option<Bytes>>, KvError> {
        self.inner.lock_all_for_update(keys, wait).await
    }

    async fn commit(self: Box<Self>) -> Outcome {
        let outcome = self.inner.commit().await;
        if let Outcome::Committed(_) = outcome
            && let Err(error) = self.lease.check().await
        {
            return Outcome::Unknown(error.to_string());
        }
        outcome
    }
}

#[cfg(test)]
mod tests {
    use braid_auth::installation::Move;
    use braid_kv::{Memory, MemorySettings};
    use braid_types::{ManualClock, SeededRandom};

    use super::*;

    mod conformance {
        use braid_kv::conformance::Subject;

        use super::*;

        async fn subject() -> Subject {
            let clock = Arc::new(ManualClock::at(Time::default()));
            let store = Arc::new(Memory::new(MemorySettings::default(), clock.clone()));
            let kv = HomeLease::take(store, "home").await.unwrap().guarded();
            Subject::new(kv).with_clock(move |by| clock.advance(by))
        }

        braid_kv::conformance_tests!(subject);
    }

    #[tokio::test(start_paused = true)]
    async fn nothing_is_acknowledged_once_a_move_has_waited_for_the_leases() {
        for is_suspended in [false, true] {
            let clock = Arc::new(ManualClock::at(Time::from_seconds(5)));
            let store = Arc::new(Memory::new(MemorySettings::default(), clock.clone()));
            installation::claim(&*store, "home").await.unwrap();
            let kv = HomeLease::take(store.clone(), "home").await.unwrap().guarded();
            let mut paused = kv.begin(Mode::Optimistic).await.unwrap();
            paused.put("key".into(), "value".into());

            Move::begin(&*store, "home", &*store, "there", &SeededRandom::new(1)).await.unwrap();
            if is_suspended {
                clock.advance(LEASES_END);
            } else {
                sleep(LEASES_END).await;
            }
            assert!(
                matches!(paused.commit().await, Outcome::Unknown(cause) if cause.contains("moved to there"))
            );
            assert!(kv.snapshot().await.is_err() && kv.begin(Mode::Optimistic).await.is_err());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_process_that_has_missed_a_change_of_the_format_acknowledges_nothing_and_stops() {
        for format in [5, 7] {
            let store = Arc::new(Memory::new(
                MemorySettings::default(),
                Arc::new(ManualClock::at(Time::from_seconds(5))),
            ));
            installation::claim(&*store, "home").await.unwrap();
            let (lease, stop) =
                (HomeLease::take(store.clone(), "home").await.unwrap(), CancellationToken::new());
            lease.watch(stop.clone());
            let mut paused = lease.guarded().begin(Mode::Optimistic).await.unwrap();
            paused.put("key".into(), "value".into());

            let mut txn = store.begin(Mode::Optimistic).await.unwrap();
            txn.put("v".into(), [&[1, 0, 0, 0, format], &b"home"[..]].concat().into());
            assert!(matches!(txn.commit().await, Outcome::Committed(_)));
            sleep(LEASES_END).await;
            assert!(matches!(paused.commit().await, Outcome::Unknown(_)) && stop.is_cancelled(), "{format}");
        }
    }
}
