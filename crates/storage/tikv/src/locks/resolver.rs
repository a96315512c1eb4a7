//! The lock resolver: it resolves the locks of ended transactions and reports which others must be waited
//! for.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt};

use super::outcomes::Outcomes;
use super::sightings::Sightings;
use super::state::{self, State};
use super::{EncounteredLock, async_commit};
use crate::failure::Failure;
use crate::pd::Pd;
use crate::proto::kvrpcpb::{CheckTxnStatusRequest, PessimisticRollbackRequest, ResolveLockRequest};
use crate::retry::RetryBudget;
use crate::send_by_region::{Batch, BatchLimits, send_by_region};
use crate::store::{Extras, Sender};
use crate::{Error, Settings, Timestamp, meters};

/// Keys in one request.
const KEYS: usize = 256;

/// The kind of operation that ran into locks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResolverRole {
    /// A read at a timestamp. Live transactions are made to commit after it, and their locks are then ignored.
    Reader(Timestamp),
    /// A write.
    Writer,
    /// Garbage collection: every transaction that has not committed is rolled back, live or not.
    Sweeper,
}

/// Locks that could not be resolved.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Resolution {
    /// Transactions whose locks the reader may ignore: they commit after its timestamp.
    pub(crate) read_past: Vec<u64>,
    /// The first to expire of the locks to wait for.
    pub(crate) held: Option<LiveLock>,
}

/// A lock of a live transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LiveLock {
    pub(crate) key: Bytes,
    pub(crate) holder: Timestamp,
    /// Time until the lock expires, unless it is extended.
    pub(crate) left: Duration,
}

/// Checks transactions and resolves their locks.
#[derive(Debug)]
pub(crate) struct Resolver {
    pd: Arc<Pd>,
    sender: Arc<Sender>,
    outcomes: Outcomes,
    sightings: Sightings,
    concurrency: usize,
}

impl Resolver {
    pub(crate) fn new(pd: Arc<Pd>, sender: Arc<Sender>, settings: &Settings) -> Self {
        Self {
            pd,
            sender,
            outcomes: Outcomes::default(),
            sightings: Sightings::default(),
            concurrency: settings.concurrency,
        }
    }

    /// Resolves those of `locks` whose transactions have ended.
    pub(crate) async fn resolve(
        &self,
        locks: Vec<EncounteredLock>,
        seeker: ResolverRole,
        budget: &RetryBudget,
    ) -> Result<Resolution, Error> {
        let now = self.pd.timestamp(budget).await?;
        let mut transactions: BTreeMap<Timestamp, Vec<EncounteredLock>> = BTreeMap::new();
        for lock in locks {
            transactions.entry(lock.start).or_default().push(lock);
        }
        let looked =
            transactions.into_values().map(|locks| self.resolve_one(locks, seeker, now, budget.part()));
        let mut looked = futures::stream::iter(looked).buffer_unordered(self.concurrency);
        let mut resolution = Resolution::default();
        while let Some(left) = looked.try_next().await? {
            match left {
                Left::Nothing => {}
                Left::Pushed(start) => resolution.read_past.push(start.into()),
                Left::Held(held) => {
                    let earlier = resolution.held.take().filter(|known| known.left <= held.left);
                    resolution.held = Some(earlier.unwrap_or(held));
                }
            }
        }
        Ok(resolution)
    }

    /// Resolves locks of one transaction.
    async fn resolve_one(
        &self,
        mut locks: Vec<EncounteredLock>,
        mut seeker: ResolverRole,
        now: Timestamp,
        mut budget: RetryBudget,
    ) -> Result<Left, Error> {
        // A prewrite lock has more information than a pessimistic one.
        let lock = &locks.iter().find(|lock| !lock.pessimistic).unwrap_or(&locks[0]).clone();
        let mut state = self.look(lock, seeker, now, &mut budget).await?;
        if matches!(state, State::Alive { left, .. } if self.sightings.is_overdue(lock.start, now, left)) {
            // A later time than `now` would raise the store's newest timestamp, which a sweeper's does not.
            seeker = ResolverRole::Sweeper;
            state = self.look(lock, seeker, now, &mut budget).await?;
        }
        let commit = match state {
            State::Committed(commit) => Some(commit),
            State::RolledBack => None,
            State::Alive { left, floor } => {
                count("alive");
                return Ok(match seeker {
                    ResolverRole::Reader(at) if floor >= at => Left::Pushed(lock.start),
                    _ => Left::Held(LiveLock { key: lock.key.clone(), holder: lock.start, left }),
                });
            }
            State::Abandoned(primary) => {
                let (of, keys) = ((lock.start, primary.min_commit_ts), primary.secondaries.clone());
                match async_commit::recover(&self.sender, of, keys, self.batch_limits(), &mut budget).await? {
                    async_commit::AsyncCommitState::Ended(commit) => {
                        self.outcomes.learn(lock.start, commit);
                        // Any lock left behind would make the next client repeat the recovery.
                        add_other_keys(&mut locks, lock, &primary.secondaries);
                        commit
                    }
                    async_commit::AsyncCommitState::Ordinary => {
                        self.end_ordinary(lock, seeker, now, &mut budget).await?
                    }
                }
            }
        };
        count(if commit.is_some() { "committed" } else { "rolled_back" });
        self.clear(lock.start, commit, locks, &mut budget).await?;
        Ok(Left::Nothing)
    }

    /// Returns the state of the transaction of `lock`, according to its primary.
    async fn look(
        &self,
        lock: &EncounteredLock,
        seeker: ResolverRole,
        now: Timestamp,
        budget: &mut RetryBudget,
    ) -> Result<State, Error> {
        if let Some(ended) = self.outcomes.get(lock.start) {
            return Ok(ended.map_or(State::RolledBack, State::Committed));
        }
        let at_once = lock.ttl == 0 || seeker == ResolverRole::Sweeper;
        let request = CheckTxnStatusRequest {
            caller_start_ts: match seeker {
                ResolverRole::Reader(at) => at.into(),
                ResolverRole::Writer | ResolverRole::Sweeper => 0,
            },
            current_ts: if at_once { u64::MAX } else { now.into() },
            rollback_if_not_exist: at_once || lock.start.left_of(lock.ttl, now).is_none(),
            ..question(lock)
        };
        let as_of = if at_once { Timestamp::MAX } else { now };
        let state = state::read(self.sender.call(&lock.primary, request, budget).await?, lock, as_of)?;
        self.learn(lock, &state);
        Ok(state)
    }

    /// Ends an abandoned async commit that a store turned into an ordinary transaction.
    async fn end_ordinary(
        &self,
        lock: &EncounteredLock,
        seeker: ResolverRole,
        now: Timestamp,
        budget: &mut RetryBudget,
    ) -> Result<Option<Timestamp>, Error> {
        // Its client may still extend it, which does not matter to a sweeper.
        let now = if seeker == ResolverRole::Sweeper { Timestamp::MAX } else { now };
        let request = CheckTxnStatusRequest {
            current_ts: now.into(),
            rollback_if_not_exist: true,
            force_sync_commit: true,
            ..question(lock)
        };
        let reply = self.sender.call(&lock.primary, request, budget).await?;
        match state::read(reply, lock, now)? {
            State::Committed(commit) => Ok(Some(commit)),
            State::RolledBack => Ok(None),
            state => Err(Error::Malformed {
                call: state::CALL,
                what: format!("{state:?} for a finished transaction"),
            }),
        }
    }

    fn learn(&self, lock: &EncounteredLock, state: &State) {
        match state {
            State::Committed(commit) => self.outcomes.learn(lock.start, Some(*commit)),
            // A pessimistic lock can be gone while its transaction is alive.
            State::RolledBack if !lock.pessimistic => self.outcomes.learn(lock.start, None),
            _ => {}
        }
    }

    /// Ends a transaction and returns its commit timestamp; `None`: it was rolled back.
    pub(crate) async fn settle(
        &self,
        primary: &Bytes,
        start: Timestamp,
        budget: &mut RetryBudget,
    ) -> Result<Option<Timestamp>, Error> {
        let lock = EncounteredLock {
            key: primary.clone(),
            primary: primary.clone(),
            start,
            ttl: 0,
            for_update: start,
            pessimistic: false,
        };
        match self.look(&lock, ResolverRole::Sweeper, Timestamp::MAX, budget).await? {
            State::Committed(commit) => Ok(Some(commit)),
            State::RolledBack => Ok(None),
            // The store of another key fell back to two phases.
            State::Abandoned(_) => {
                self.end_ordinary(&lock, ResolverRole::Sweeper, Timestamp::MAX, budget).await
            }
            state => Err(Error::Malformed {
                call: state::CALL,
                what: format!("{state:?} for a finished transaction"),
            }),
        }
    }

    /// Like `settle`, for this client's async commit of `keys`.
    pub(crate) async fn settle_async(
        &self,
        keys: Vec<Bytes>,
        start: Timestamp,
        budget: &mut RetryBudget,
    ) -> Result<Option<Timestamp>, Error> {
        Ok(match async_commit::recover(&self.sender, (start, 0), keys, self.batch_limits(), budget).await? {
            async_commit::AsyncCommitState::Ended(commit) => commit,
            // Only a commit of the primary could decide it, and none was sent.
            async_commit::AsyncCommitState::Ordinary => None,
        })
    }

    /// Removes the locks of an ended transaction.
    async fn clear(
        &self,
        start: Timestamp,
        commit: Option<Timestamp>,
        locks: Vec<EncounteredLock>,
        budget: &mut RetryBudget,
    ) -> Result<(), Error> {
        let (pessimistic, prewritten): (Vec<EncounteredLock>, Vec<EncounteredLock>) =
            locks.into_iter().partition(|lock| lock.pessimistic);
        let (directory, batch_limits) = (self.sender.directory(), self.batch_limits());
        let sent = |batch| self.clear_batch(start, commit, batch, budget.part());
        send_by_region(directory, prewritten, batch_limits, &mut budget.part(), |()| false, sent).await?;
        let sent = |batch| self.release_batch(start, batch, budget.part());
        send_by_region(directory, pessimistic, batch_limits, &mut budget.part(), |()| false, sent).await?;
        Ok(())
    }

    async fn clear_batch(
        &self,
        start: Timestamp,
        commit: Option<Timestamp>,
        batch: Batch<EncounteredLock>,
        budget: RetryBudget,
    ) -> Result<(), Failure> {
        let request = ResolveLockRequest {
            start_version: start.into(),
            commit_version: commit.unwrap_or_default().into(),
            keys: batch.items.into_iter().map(|lock| lock.key).collect(),
            ..ResolveLockRequest::default()
        };
        let reply = self.sender.send(&batch.region, request, &budget, Extras::default()).await?;
        reply.error.map_or(Ok(()), |error| Err(Error::refused("KvResolveLock", &error).into()))
    }

    async fn release_batch(
        &self,
        start: Timestamp,
        batch: Batch<EncounteredLock>,
        budget: RetryBudget,
    ) -> Result<(), Failure> {
        let for_update = batch.items.iter().map(|lock| lock.for_update).max().unwrap_or_default();
        let request = PessimisticRollbackRequest {
            start_version: start.into(),
            for_update_ts: for_update.into(),
            keys: batch.items.into_iter().map(|lock| lock.key).collect(),
            ..PessimisticRollbackRequest::default()
        };
        let reply = self.sender.send(&batch.region, request, &budget, Extras::default()).await?;
        reply
            .errors
            .first()
            .map_or(Ok(()), |error| Err(Error::refused("KVPessimisticRollback", error).into()))
    }

    fn batch_limits(&self) -> BatchLimits {
        BatchLimits::of_items(KEYS, self.concurrency)
    }
}

/// The unresolved remainder of one transaction's locks.
enum Left {
    Nothing,
    Pushed(Timestamp),
    Held(LiveLock),
}

/// Adds to `locks` the keys of the async commit of `lock` that are not among them.
fn add_other_keys(locks: &mut Vec<EncounteredLock>, lock: &EncounteredLock, secondaries: &[Bytes]) {
    for key in secondaries.iter().chain([&lock.primary]) {
        if locks.iter().all(|known| known.key != *key) {
            locks.push(EncounteredLock { key: key.clone(), pessimistic: false, ..lock.clone() });
        }
    }
}

fn question(lock: &EncounteredLock) -> CheckTxnStatusRequest {
    CheckTxnStatusRequest {
        primary_key: lock.primary.clone(),
        lock_ts: lock.start.into(),
        resolving_pessimistic_lock: lock.pessimistic,
        verify_is_primary: true,
        ..CheckTxnStatusRequest::default()
    }
}

fn count(state: &'static str) {
    metrics::counter!(meters::LOCKS_MET, "state" => state).increment(1);
}
