//! Pessimistic locks, which exclude other writers from a key before the commit.

use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

use super::heartbeat::time_to_live;
use super::rollback;
use crate::core::Core;
use crate::failure::Failure;
use crate::locks::EncounteredLock;
use crate::outcome::ConflictReason;
use crate::proto::kvrpcpb::{Assertion, KeyError, Mutation, Op, PessimisticLockRequest};
use crate::region::Region;
use crate::retry::RetryBudget;
use crate::send_by_region::{Batch, Keyed};
use crate::snapshot::LockWaiter;
use crate::store::Extras;
use crate::{Error, Timestamp};

const CALL: &str = "KvPessimisticLock";

/// A transaction that locks keys.
#[derive(Clone, Copy)]
pub(super) struct Holder<'a> {
    pub(super) core: &'a Core,
    pub(super) start: Timestamp,
    pub(super) begun: Instant,
}

/// A key that is locked now.
pub(super) struct LockedKey {
    pub(super) value: Option<Bytes>,
    /// The timestamp of `value`, the key's newest.
    pub(super) at: Timestamp,
    /// Another transaction has committed the key since this one wrote it in its buffer.
    pub(super) written_since: bool,
    /// Time spent waiting for other transactions.
    pub(super) waited: Duration,
}

/// A key to lock.
#[derive(Clone, Debug)]
pub(super) struct LockRequest {
    pub(super) key: Bytes,
    /// The key must have no value.
    pub(super) absent: bool,
}

impl Keyed for LockRequest {
    fn key(&self) -> &Bytes {
        &self.key
    }
}

/// Response of a store.
pub(super) enum Answer {
    /// The keys are locked. Contains their values, in order, if they were requested.
    Held(Vec<Option<Bytes>>),
    /// Other transactions hold some of these keys.
    Blocked(Vec<LockRequest>, Vec<EncounteredLock>),
    Conflict(Bytes, ConflictReason),
    Deadlock,
}

impl Holder<'_> {
    /// Locks a key and returns its newest value. Waits up to `wait` for other transactions. `written` is the
    /// read timestamp when this transaction wrote the key, if it did.
    pub(super) async fn hold(
        &self,
        primary: &Bytes,
        key: &Bytes,
        written: Option<Timestamp>,
        wait: Duration,
    ) -> Result<LockedKey, Error> {
        let held = self.hold_until_known(primary, key, written, wait).await;
        if matches!(held, Err(Error::Deadline { .. })) {
            // A lost request may still lock the key.
            rollback::release(self.core, self.start, Timestamp::MAX, vec![key.clone()]).await;
        }
        held
    }

    async fn hold_until_known(
        &self,
        primary: &Bytes,
        key: &Bytes,
        written: Option<Timestamp>,
        wait: Duration,
    ) -> Result<LockedKey, Error> {
        let settings = &self.core.settings;
        let mut budget = self.core.backoff.budget("lock_for_update", wait + settings.read_deadline);
        let mut obstacle = LockWaiter::of_writer(self.start, wait);
        let (mut written, mut written_since) = (written, false);
        let request = LockRequest { key: key.clone(), absent: false };
        loop {
            self.check_age()?;
            let at = match written {
                Some(since) => since,
                None => self.core.pd.timestamp(&budget).await?,
            };
            let region = self.core.sender.directory().region(key, &mut budget).await?;
            let (left, asked) = (obstacle.left(), Instant::now());
            let answer = self.ask(&region, primary, vec![request.clone()], at, left, true, &budget).await;
            if let Ok(Answer::Blocked(..) | Answer::Conflict(..)) = &answer {
                obstacle.count(asked.elapsed());
            }
            match answer {
                Err(failure) => budget.after(failure).await?,
                Ok(Answer::Held(mut values)) => {
                    let value = values.pop().ok_or_else(|| malformed("it has no value"))?;
                    // The key has not been committed since this transaction wrote it, and the lock now
                    // prevents that.
                    let at = if written.is_some() { self.core.pd.timestamp(&budget).await? } else { at };
                    return Ok(LockedKey { value, at, written_since, waited: obstacle.waited() });
                }
                Ok(Answer::Conflict(..)) if written.take().is_some() => written_since = true,
                // The key was written after `at`: retry with a later timestamp.
                Ok(Answer::Conflict(..)) => {}
                Ok(Answer::Deadlock) => return Err(Error::Deadlock { key: self.core.keyspace.leave(key) }),
                Ok(Answer::Blocked(_, locks)) => obstacle.clear(self.core, locks, &mut budget).await?,
            }
        }
    }

    /// Requests locks as of an old timestamp while fetching a new one, which it returns. A granted lock
    /// proves that the key has not been committed since the old timestamp and prevents further commits, so
    /// its value also holds at the new one.
    async fn ask_as_of(
        &self,
        old: Timestamp,
        region: &Region,
        primary: &Bytes,
        requests: Vec<LockRequest>,
        budget: &RetryBudget,
    ) -> Result<(Result<Answer, Failure>, Timestamp), Error> {
        let ask = self.ask(region, primary, requests, old, Duration::ZERO, true, budget);
        let (answer, at) = tokio::join!(ask, self.core.pd.timestamp(budget));
        Ok((answer, at?))
    }

    /// Locks the leading `keys` that are in one region, with one request and without waiting. Returns the
    /// values and their timestamp; `None` if nothing was locked because another transaction is writing one of
    /// the keys. `known` is the transaction's newest read timestamp.
    pub(super) async fn hold_together(
        &self,
        primary: &Bytes,
        keys: &[Bytes],
        known: Timestamp,
    ) -> Result<Option<(Timestamp, Vec<Option<Bytes>>)>, Error> {
        self.check_age()?;
        let mut budget = self.core.read_budget("lock_for_update");
        let region = self.core.sender.directory().region(&keys[0], &mut budget).await?;
        let requests = keys.iter().take_while(|key| region.contains(key));
        let requests: Vec<LockRequest> =
            requests.map(|key| LockRequest { key: key.clone(), absent: false }).collect();
        let keys: Vec<Bytes> = requests.iter().map(|request| request.key.clone()).collect();
        let as_of = |at| self.ask_as_of(at, &region, primary, requests.clone(), &budget);
        let asked = match as_of(known).await {
            // Another transaction wrote one of them since, and may have finished.
            Ok((Ok(Answer::Conflict(..)), at)) => as_of(at).await,
            asked => asked,
        };
        let (answer, at) = match asked {
            Ok(asked) => asked,
            Err(error) => {
                rollback::release(self.core, self.start, Timestamp::MAX, keys).await;
                return Err(error);
            }
        };
        match answer {
            Ok(Answer::Held(values)) => Ok(Some((at, values))),
            Ok(_) => Ok(None),
            Err(Failure::Permanent(error)) => Err(error),
            Err(failure) => {
                if failure.is_unsure() {
                    // A lost request may still lock the keys.
                    rollback::release(self.core, self.start, Timestamp::MAX, keys).await;
                }
                Ok(None)
            }
        }
    }

    /// Requests locks from one region, once, as of `at`. The store waits for other transactions up to `wait`, capped by the
    /// call timeout.
    #[expect(clippy::too_many_arguments, reason = "all of it is one request")]
    async fn ask(
        &self,
        region: &Region,
        primary: &Bytes,
        requests: Vec<LockRequest>,
        at: Timestamp,
        wait: Duration,
        values: bool,
        budget: &RetryBudget,
    ) -> Result<Answer, Failure> {
        let waits = wait.min(self.core.settings.call_timeout);
        let request = PessimisticLockRequest {
            mutations: requests.iter().map(mutation).collect(),
            primary_lock: primary.clone(),
            start_version: self.start.into(),
            lock_ttl: time_to_live(self.core, self.begun),
            for_update_ts: at.into(),
            is_first_lock: false,
            // Zero would mean the store's default.
            wait_timeout: i64::try_from(waits.as_millis()).ok().filter(|&wait| wait > 0).unwrap_or(-1),
            return_values: values,
            min_commit_ts: at.next().into(),
            ..PessimisticLockRequest::default()
        };
        let extras = Extras { waits, ..Extras::default() };
        let reply = self.core.sender.send(region, request, budget, extras).await?;
        if !reply.errors.is_empty() {
            return Ok(read_errors(requests, reply.errors)?);
        }
        if values && reply.values.len() != requests.len() {
            return Err(malformed("the numbers of keys and values differ").into());
        }
        let missing = |place: usize, value: &Bytes| match reply.not_founds.get(place) {
            Some(missing) => *missing,
            None => value.is_empty(),
        };
        let values = reply.values.iter().enumerate();
        Ok(Answer::Held(
            values.map(|(place, value)| (!missing(place, value)).then(|| value.clone())).collect(),
        ))
    }

    /// Requests the locks of a batch without values and without waiting.
    pub(super) async fn ask_batch(
        &self,
        primary: &Bytes,
        batch: Batch<LockRequest>,
        at: Timestamp,
        budget: &RetryBudget,
    ) -> Result<Answer, Failure> {
        self.check_age()?;
        self.ask(&batch.region, primary, batch.items, at, Duration::ZERO, false, budget).await
    }

    /// # Errors
    /// [`Error::TooOld`] when the transaction is too old to write.
    pub(super) fn check_age(&self) -> Result<(), Error> {
        let (age, limit) = (self.begun.elapsed(), self.core.settings.transaction_age);
        if age > limit {
            return Err(Error::TooOld { start: self.start, age, limit });
        }
        Ok(())
    }
}

fn mutation(request: &LockRequest) -> Mutation {
    let assertion = if request.absent { Assertion::NotExist } else { Assertion::None };
    Mutation {
        op: Op::PessimisticLock.into(),
        key: request.key.clone(),
        value: Bytes::new(),
        assertion: assertion.into(),
    }
}

fn read_errors(requests: Vec<LockRequest>, errors: Vec<KeyError>) -> Result<Answer, Error> {
    let mut locks = Vec::new();
    for error in errors {
        if let Some(lock) = error.locked {
            locks.extend(EncounteredLock::all([lock])?);
        } else if let Some(conflict) = error.conflict {
            return Ok(Answer::Conflict(conflict.key, ConflictReason::Written));
        } else if let Some(exists) = error.already_exist {
            return Ok(Answer::Conflict(exists.key, ConflictReason::Exists));
        } else if error.deadlock.is_some() {
            return Ok(Answer::Deadlock);
        } else {
            return Err(Error::refused(CALL, &error));
        }
    }
    Ok(Answer::Blocked(requests, locks))
}

fn malformed(what: &str) -> Error {
    Error::Malformed { call: CALL, what: what.to_owned() }
}
