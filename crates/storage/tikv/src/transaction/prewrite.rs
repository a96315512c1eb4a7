//! The first phase: every key is checked and locked, or, in one phase, written.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

use super::heartbeat::{async_time_to_live, time_to_live};
use crate::core::Core;
use crate::failure::Failure;
use crate::locks::EncounteredLock;
use crate::outcome::{Conflict, ConflictReason};
use crate::proto::kvrpcpb::prewrite_request::PessimisticAction;
use crate::proto::kvrpcpb::write_conflict::Reason;
use crate::proto::kvrpcpb::{KeyError, Mutation, PrewriteRequest, PrewriteResponse};
use crate::retry::RetryBudget;
use crate::send_by_region::{Batch, BatchLimits, send_by_region};
use crate::snapshot::LockWaiter;
use crate::store::Extras;
use crate::{Error, Timestamp};

const CALL: &str = "KvPrewrite";
/// The longest wait for a lock whose holder may be waiting for this transaction.
const DEADLOCK_WAIT: Duration = Duration::from_millis(10);

/// The first phase of one transaction.
pub(super) struct Prewrite<'a> {
    pub(super) core: &'a Core,
    pub(super) start: Timestamp,
    pub(super) begun: Instant,
    pub(super) primary: &'a Bytes,
    /// Set for a pessimistic transaction, which already holds all its keys.
    pub(super) for_update: Option<Timestamp>,
    /// The minimum commit timestamp. If the settings require it, a one-phase commit is also no earlier than a
    /// timestamp fetched at that moment.
    pub(super) min_commit: Timestamp,
    /// Whether a one-phase commit is allowed.
    pub(super) one_phase: bool,
    /// Set for an async commit: all keys but the primary. `min_commit` is then fresh.
    pub(super) secondaries: Option<Vec<Bytes>>,
    /// Number of requests without a response that may have committed the transaction.
    pub(super) unanswered: AtomicUsize,
    /// Number of requests that may have left locks.
    pub(super) marks: AtomicUsize,
}

/// Every key was accepted.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Accepted {
    /// They are locked.
    Locked,
    /// They are locked for an async commit, at this timestamp or later. Once all are, the transaction is committed.
    Decided(Timestamp),
    /// They are written: the transaction is committed.
    Committed(Timestamp),
}

/// The transaction cannot be committed.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Stopped {
    Conflict(Conflict),
    /// A conflict with these locks, whose holders may be waiting for this transaction's.
    Yielded(Conflict, Vec<EncounteredLock>),
    Refused(Error),
}

impl From<Error> for Stopped {
    fn from(error: Error) -> Self {
        Self::Refused(error)
    }
}

/// A store's response.
#[derive(Debug, PartialEq)]
enum Answer {
    Accepted(Accepted),
    /// Others have locked some of these keys.
    Blocked(Vec<Mutation>, Vec<EncounteredLock>),
    Conflict(Conflict),
}

impl Prewrite<'_> {
    /// Prewrites all mutations.
    pub(super) async fn run(
        &self,
        mutations: &[Mutation],
        budget: &mut RetryBudget,
    ) -> Result<Accepted, Stopped> {
        let settings = &self.core.settings;
        let mut obstacle = LockWaiter::of_writer(self.start, settings.commit_lock_wait);
        let mut left = mutations.to_vec();
        // `None` once a store has fallen back to two phases.
        let mut decided = Some(self.min_commit);
        loop {
            let part = budget.part();
            let send = |batch| self.send(batch, mutations.len(), part.part());
            let stops = |answer: &Answer| matches!(answer, Answer::Conflict(_));
            let directory = self.core.sender.directory();
            let batch_limits = BatchLimits::of_writes(&self.core.settings, self.primary);
            let answers = send_by_region(directory, left, batch_limits, budget, stops, send).await?;
            left = Vec::new();
            let mut locks = Vec::new();
            for answer in answers {
                match answer {
                    Answer::Accepted(Accepted::Locked) => decided = None,
                    Answer::Accepted(Accepted::Decided(at)) => decided = decided.map(|others| others.max(at)),
                    Answer::Accepted(committed) => return Ok(committed),
                    Answer::Conflict(conflict) => return Err(Stopped::Conflict(conflict)),
                    Answer::Blocked(mutations, met) => {
                        left.extend(mutations);
                        locks.extend(met);
                    }
                }
            }
            if left.is_empty() {
                return Ok(decided.map_or(Accepted::Locked, Accepted::Decided));
            }
            let holds_locks = left.len() < mutations.len();
            let suspects = if holds_locks { self.deadlock_suspects(&locks) } else { Vec::new() };
            if !suspects.is_empty() {
                obstacle.shorten(DEADLOCK_WAIT);
            }
            match obstacle.clear(self.core, locks, budget).await.map_err(held) {
                Err(Stopped::Conflict(conflict)) if !suspects.is_empty() => {
                    return Err(Stopped::Yielded(conflict, suspects));
                }
                cleared => cleared?,
            }
        }
    }

    /// Returns the locks for which waiting could be a deadlock, which TiKV does not detect for prewrites.
    ///
    /// Of two prewrites, the older one yields. Any prewrite yields to a pessimistic lock, whose holder waits
    /// regardless of age. Every cycle of waits with a prewrite in it has one of these two cases.
    fn deadlock_suspects(&self, locks: &[EncounteredLock]) -> Vec<EncounteredLock> {
        locks.iter().filter(|lock| lock.pessimistic || lock.start > self.start).cloned().collect()
    }

    /// Sends one batch of the transaction's `count` mutations.
    async fn send(
        &self,
        batch: Batch<Mutation>,
        count: usize,
        budget: RetryBudget,
    ) -> Result<Answer, Failure> {
        let (age, limit) = (self.begun.elapsed(), self.core.settings.transaction_age);
        if age > limit {
            return Err(Error::TooOld { start: self.start, age, limit }.into());
        }
        let one_phase = self.one_phase && batch.items.len() == count;
        let is_async = self.secondaries.is_some();
        let min_commit = match one_phase && !is_async && self.core.settings.one_phase_in_real_time {
            true => self.core.pd.timestamp(&budget).await?.next(),
            false => self.min_commit,
        };
        let request = self.request(&batch.items, one_phase, min_commit);
        // Counted before the response, which may never be processed.
        self.marks.fetch_add(1, Ordering::Relaxed);
        let deciding = usize::from(one_phase || is_async);
        self.unanswered.fetch_add(deciding, Ordering::Relaxed);
        let sent = self.core.sender.send(&batch.region, request, &budget, Extras::default()).await;
        if !sent.as_ref().is_err_and(Failure::is_unsure) {
            self.unanswered.fetch_sub(deciding, Ordering::Relaxed);
        }
        let answer = match sent {
            Ok(reply) => self.read(reply, batch.items, one_phase).map_err(Failure::from),
            Err(failure) => Err(failure),
        };
        let left_nothing = match &answer {
            Ok(Answer::Conflict(_)) => true,
            Err(failure) => !failure.is_unsure(),
            Ok(_) => false,
        };
        if left_nothing {
            self.marks.fetch_sub(1, Ordering::Relaxed);
        }
        answer
    }

    fn request(&self, mutations: &[Mutation], one_phase: bool, min_commit: Timestamp) -> PrewriteRequest {
        let actions = match self.for_update {
            Some(_) => vec![PessimisticAction::DoPessimisticCheck.into(); mutations.len()],
            None => Vec::new(),
        };
        let is_async = self.secondaries.is_some();
        let has_primary = || mutations.iter().any(|mutation| mutation.key == self.primary);
        PrewriteRequest {
            use_async_commit: is_async,
            secondaries: self.secondaries.as_ref().filter(|_| has_primary()).cloned().unwrap_or_default(),
            mutations: in_order_for_quota(mutations),
            primary_lock: self.primary.clone(),
            start_version: self.start.into(),
            lock_ttl: match is_async {
                true => async_time_to_live(self.core, self.begun),
                false => time_to_live(self.core, self.begun),
            },
            pessimistic_actions: actions,
            txn_size: mutations.len() as u64,
            for_update_ts: self.for_update.unwrap_or_default().into(),
            min_commit_ts: min_commit.into(),
            try_one_pc: one_phase,
            // Beyond it, the store only locks the keys, and the second phase refuses.
            max_commit_ts: if one_phase || is_async {
                self.start.after(self.core.settings.commit_window()).into()
            } else {
                0
            },
            ..PrewriteRequest::default()
        }
    }

    fn read(
        &self,
        reply: PrewriteResponse,
        mutations: Vec<Mutation>,
        one_phase: bool,
    ) -> Result<Answer, Error> {
        if reply.errors.is_empty() {
            // Zero: the store fell back to two phases and has locked the keys.
            return Ok(Answer::Accepted(if one_phase && reply.one_pc_commit_ts != 0 {
                Accepted::Committed(reply.one_pc_commit_ts.into())
            } else if self.secondaries.is_some() && reply.min_commit_ts != 0 {
                Accepted::Decided(reply.min_commit_ts.into())
            } else {
                Accepted::Locked
            }));
        }
        let mut locks = Vec::new();
        for error in reply.errors {
            match error.locked {
                Some(lock) => locks.extend(EncounteredLock::all([lock])?),
                None => return self.stop(error).map(Answer::Conflict),
            }
        }
        Ok(Answer::Blocked(mutations, locks))
    }

    /// Converts a key error to a conflict.
    fn stop(&self, error: KeyError) -> Result<Conflict, Error> {
        let (key, reason) = match error {
            KeyError { conflict: Some(conflict), .. } => match conflict.reason() {
                Reason::SelfRolledBack => (conflict.key, ConflictReason::RolledBack),
                _ => (conflict.key, ConflictReason::Written),
            },
            KeyError { already_exist: Some(exists), .. } => (exists.key, ConflictReason::Exists),
            // A pessimistic lock was lost.
            KeyError { abort, .. } if self.for_update.is_some() && !abort.is_empty() => {
                (self.primary.clone(), ConflictReason::RolledBack)
            }
            other => return Err(Error::refused(CALL, &other)),
        };
        Ok(Conflict { key: self.core.keyspace.leave(&key), reason })
    }
}

/// Returns the mutations, beginning with one of at most their mean size.
///
/// TiKV charges its memory quota with their number times the size of the first. With a large one there, it would be busy for ever.
fn in_order_for_quota(mutations: &[Mutation]) -> Vec<Mutation> {
    let size = |mutation: &Mutation| mutation.key.len() + mutation.value.len();
    let total: usize = mutations.iter().map(size).sum();
    let first = mutations.iter().position(|mutation| size(mutation) * mutations.len() <= total);
    let mut ordered = mutations.to_vec();
    ordered.rotate_left(first.unwrap_or_default());
    ordered
}

/// Converts a lock wait timeout to a conflict.
pub(super) fn held(error: Error) -> Stopped {
    match error {
        Error::Locked { key, .. } => Stopped::Conflict(Conflict { key, reason: ConflictReason::Held }),
        other => Stopped::Refused(other),
    }
}
