//! Locks that one operation runs into.

use std::time::Duration;

use tokio::time::Instant;

use crate::core::Core;
use crate::locks::{EncounteredLock, ResolverRole};
use crate::retry::RetryBudget;
use crate::store::Extras;
use crate::{Error, Timestamp};

/// A transaction younger than this is likely to release its locks before a status check returns. The check
/// also costs more than a retry, for both client and store.
const YOUNG: Duration = Duration::from_millis(20);
/// Delay before retrying after a lock of such a transaction.
const YOUNG_WAIT: Duration = Duration::from_millis(2);

/// State of an operation that runs into locks of others.
#[derive(Debug)]
pub(crate) struct LockWaiter {
    seeker: ResolverRole,
    /// A recent timestamp, used to recognize young transactions.
    now: Timestamp,
    tried_twice: bool,
    read_past: Vec<u64>,
    /// Longest time to wait for locks of live transactions. `None`: until the deadline of the operation.
    limit: Option<Duration>,
    /// Time spent waiting for locks, excluding other server time.
    waited: Duration,
}

impl LockWaiter {
    fn new(seeker: ResolverRole, now: Timestamp) -> Self {
        Self { seeker, now, tried_twice: false, read_past: Vec::new(), limit: None, waited: Duration::ZERO }
    }

    /// Creates the state for a read at a timestamp.
    pub(crate) fn of_reader(at: Timestamp) -> Self {
        Self::new(ResolverRole::Reader(at), at)
    }

    /// Creates the state for a transaction that began at `start` and waits for locks up to `limit`.
    pub(crate) fn of_writer(start: Timestamp, limit: Duration) -> Self {
        Self { limit: Some(limit), ..Self::new(ResolverRole::Writer, start) }
    }

    /// Lowers the total time to wait for locks to at most `limit`.
    pub(crate) fn shorten(&mut self, limit: Duration) {
        self.limit = Some(self.limit.map_or(limit, |current| current.min(limit)));
    }

    /// Returns the remaining time to wait for locks.
    pub(crate) fn left(&self) -> Duration {
        self.limit.map_or(Duration::MAX, |limit| limit.saturating_sub(self.waited))
    }

    /// Returns the time spent waiting for locks so far.
    pub(crate) fn waited(&self) -> Duration {
        self.waited
    }

    /// Counts time that a store has waited for a lock.
    pub(crate) fn count(&mut self, waited: Duration) {
        self.waited += waited;
    }

    /// Returns the fields for a reader's next request.
    pub(crate) fn extras(&self, core: &Core) -> Extras {
        Extras {
            read_past: self.read_past.clone(),
            committed: core.finishing.seen_at(self.now),
            ..Extras::default()
        }
    }

    /// Resolves the locks of ended transactions, and waits if there are others.
    ///
    /// # Errors
    /// [`Error::Locked`] when time runs out before a lock is released.
    pub(crate) async fn clear(
        &mut self,
        core: &Core,
        locks: Vec<EncounteredLock>,
        budget: &mut RetryBudget,
    ) -> Result<(), Error> {
        let young = locks.iter().all(|lock| self.now.since(lock.start) < YOUNG);
        if young && !std::mem::replace(&mut self.tried_twice, true) && !self.left().is_zero() {
            self.wait(YOUNG_WAIT, budget).await;
            return Ok(());
        }
        let resolution = core.resolver.resolve(locks, self.seeker, budget).await?;
        for start in resolution.read_past {
            if !self.read_past.contains(&start) {
                self.read_past.push(start);
            }
        }
        let Some(held) = resolution.held else {
            return Ok(());
        };
        if self.wait(held.left, budget).await {
            return Ok(());
        }
        let key = core.keyspace.leave(&held.key);
        Err(Error::Locked { key, holder: held.holder, waited: self.waited })
    }

    /// Waits until the transactions of `locks` have ended, time runs out, or their state cannot be checked.
    pub(crate) async fn await_end(
        &mut self,
        core: &Core,
        locks: &[EncounteredLock],
        budget: &mut RetryBudget,
    ) {
        while !self.left().is_zero()
            && let Ok(resolution) = core.resolver.resolve(locks.to_vec(), self.seeker, budget).await
            && let Some(held) = resolution.held
            && self.wait(held.left, budget).await
        {}
    }

    /// Waits for a lock that expires within `end`. Returns `false` if no time is left.
    async fn wait(&mut self, end: Duration, budget: &mut RetryBudget) -> bool {
        let began = Instant::now();
        let in_time = budget.wait_for_lock(end, self.left()).await;
        self.waited += began.elapsed();
        in_time
    }
}
