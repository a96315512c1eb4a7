//! The commit protocol: one phase if the transaction fits in one request, two phases otherwise.
//!
//! The [`Outcome`] reports only what is known. Nothing can be committed before the primary's commit is sent,
//! except in one phase, where the first request is the commit. If such a request is lost, only the primary
//! knows the outcome, which is unknown while the primary is unreachable.
//!
//! An async commit is decided when every key is locked, and the second phase follows in the background. If one of its
//! prewrites is lost, only all keys together tell the outcome.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use tokio::time::Instant;

use super::buffer::{Buffer, Change, Write};
use super::finish::Finish;
use super::heartbeat::beat;
use super::hold::{self, Holder, LockRequest};
use super::holding::Holding;
use super::prewrite::{Accepted, Prewrite, Stopped, held};
use super::rollback;
use crate::core::Core;
use crate::locks::EncounteredLock;
use crate::outcome::{Conflict, ConflictReason, Outcome};
use crate::proto::kvrpcpb::{Mutation, Op};
use crate::retry::RetryBudget;
use crate::send_by_region::{BatchLimits, send_by_region};
use crate::snapshot::{LockWaiter, Snapshot};
use crate::{Error, Timestamp, meters};

/// Limits on the number and the total length of the keys of an async commit, which the primary's lock lists.
const ASYNC_KEYS: usize = 256;
const ASYNC_KEY_BYTES: usize = 16 << 10;

/// A commit in progress.
pub(super) struct Committer {
    core: Arc<Core>,
    start: Timestamp,
    begun: Instant,
    /// The writes, by cluster key.
    writes: BTreeMap<Bytes, Write>,
    /// The primary key, which decides the outcome.
    primary: Bytes,
    holding: Option<Holding>,
}

impl Committer {
    /// Prepares the commit of a transaction with at least one write.
    pub(super) fn new(
        core: Arc<Core>,
        start: Timestamp,
        begun: Instant,
        buffer: Buffer,
        holding: Option<Holding>,
    ) -> Self {
        let writes = buffer.into_writes().into_iter();
        let mut writes: BTreeMap<Bytes, Write> =
            writes.map(|(key, write)| (core.keyspace.enter(&key), write)).collect();
        let primary = match &holding {
            // The other pessimistic locks already name this key as their primary, so it stays the primary and
            // is written.
            Some(holding) => {
                let mark = Write { change: Change::Lock, insert: false, since: holding.for_update() };
                writes.entry(holding.primary().clone()).or_insert(mark);
                holding.primary().clone()
            }
            None => writes.keys().next().expect("the transaction writes something").clone(),
        };
        Self { core, start, begun, writes, primary, holding }
    }

    /// Commits, and leaves the clean-up to background tasks.
    pub(super) async fn run(self) -> Outcome {
        let began = Instant::now();
        let mut budget = self.core.backoff.budget("commit", self.core.settings.commit_deadline);
        let mut phases = "two";
        let outcome = {
            let decided = Box::pin(self.decide(&mut budget, &mut phases));
            match self.holding {
                // The lock's heartbeat already runs.
                Some(_) => decided.await,
                None => self.alive(decided).await,
            }
        };
        metrics::histogram!(meters::COMMIT_SECONDS, "phases" => phases).record(began.elapsed());
        if let Outcome::Unknown(cause) = &outcome {
            tracing::warn!(start = %self.start, cause, "the outcome of a commit is unknown");
        }
        outcome
    }

    /// Sends heartbeats until the outcome is decided.
    async fn alive(&self, decided: impl Future<Output = Outcome>) -> Outcome {
        let beating = beat(&self.core, &self.primary, self.start, self.begun);
        tokio::pin!(decided);
        tokio::select! {
            biased;
            outcome = &mut decided => outcome,
            // The transaction is too old for more heartbeats, but finishes the commit it has started.
            () = beating => decided.await,
        }
    }

    async fn decide(&self, budget: &mut RetryBudget, phases: &mut &'static str) -> Outcome {
        let prewrite = match self.prepare(budget).await {
            Ok(prewrite) => prewrite,
            Err(stopped) => {
                if self.holding.is_some() {
                    self.clean_up();
                }
                return self.stopped(stopped);
            }
        };
        let accepted = prewrite.run(&self.mutations(), budget).await;
        let unsure = prewrite.unanswered.load(Ordering::Relaxed) > 0;
        match accepted {
            Ok(Accepted::Committed(commit)) => {
                *phases = "one";
                Outcome::Committed(commit)
            }
            Ok(Accepted::Decided(commit)) => {
                *phases = "async";
                self.follow(commit)
            }
            Ok(Accepted::Locked) => self.finish(budget).await,
            Err(stopped) if unsure => {
                let settled = match prewrite.secondaries {
                    Some(_) => self.settle_by_all_keys(stopped).await,
                    None => self.settle(stopped).await,
                };
                if matches!(settled, Outcome::Conflict(_) | Outcome::Refused(_)) {
                    self.clean_up();
                }
                settled
            }
            Err(Stopped::Yielded(conflict, locks)) => {
                self.clean_up();
                self.await_holders(&locks, budget).await;
                Outcome::Conflict(conflict)
            }
            Err(stopped) => {
                if self.holding.is_some() || prewrite.marks.load(Ordering::Relaxed) > 0 {
                    self.clean_up();
                }
                self.stopped(stopped)
            }
        }
    }

    /// Waits for the transactions to which this one has yielded, for as long as they had run before it began. The caller's
    /// retries thereby back off, and outlast the locks of a dead holder.
    async fn await_holders(&self, locks: &[EncounteredLock], budget: &mut RetryBudget) {
        let age = locks.iter().map(|lock| self.start.since(lock.start)).min().unwrap_or_default();
        let limit = age.min(self.core.settings.commit_lock_wait);
        LockWaiter::of_writer(self.start, limit).await_end(&self.core, locks, budget).await;
    }

    /// Runs the checks that the prewrite does not, and prepares the prewrite.
    async fn prepare(&self, budget: &mut RetryBudget) -> Result<Prewrite<'_>, Stopped> {
        match &self.holding {
            Some(holding) => self.hold_rest(holding, budget).await?,
            None => self.check_inserted_and_deleted().await?,
        }
        let settings = &self.core.settings;
        let for_update = self.holding.as_ref().map(Holding::for_update);
        let one_phase = settings.one_phase && for_update.is_none();
        let secondaries = self.async_secondaries();
        let min_commit = match secondaries {
            Some(_) => self.core.pd.timestamp(budget).await?.next(),
            None => for_update.unwrap_or(self.start).next(),
        };
        Ok(Prewrite {
            core: &self.core,
            start: self.start,
            begun: self.begun,
            primary: &self.primary,
            for_update,
            min_commit,
            one_phase,
            secondaries,
            unanswered: AtomicUsize::new(0),
            marks: AtomicUsize::new(0),
        })
    }

    /// Returns the keys besides the primary, if this can be an async commit.
    fn async_secondaries(&self) -> Option<Vec<Bytes>> {
        let fits = || {
            self.writes.len() <= ASYNC_KEYS
                && self.writes.keys().map(Bytes::len).sum::<usize>() <= ASYNC_KEY_BYTES
        };
        let is_async = self.core.settings.async_commit && self.holding.is_none() && fits();
        is_async.then(|| self.writes.keys().filter(|key| **key != self.primary).cloned().collect())
    }

    /// Checks that keys that were inserted and then deleted are absent. They are sent as plain deletions, so
    /// the store does not check them.
    async fn check_inserted_and_deleted(&self) -> Result<(), Stopped> {
        let both = self.writes.iter().filter(|(_, write)| write.insert && write.change == Change::Delete);
        let keys: Vec<Bytes> = both.map(|(key, _)| self.core.keyspace.leave(key)).collect();
        if keys.is_empty() {
            return Ok(());
        }
        let values = Snapshot::new(Arc::clone(&self.core), self.start).batch_get(&keys).await?;
        let present = keys.into_iter().zip(values).find(|(_, value)| value.is_some());
        present.map_or(Ok(()), |(key, _)| Err(conflict(key, ConflictReason::Exists)))
    }

    /// Locks the remaining written keys of a pessimistic transaction, each as of when it was written, so that
    /// any later write by another conflicts.
    async fn hold_rest(&self, holding: &Holding, budget: &mut RetryBudget) -> Result<(), Stopped> {
        let mut requests: BTreeMap<Timestamp, Vec<LockRequest>> = BTreeMap::new();
        for (key, write) in &self.writes {
            match holding.exists(key) {
                Some(true) if write.insert => {
                    return Err(conflict(self.core.keyspace.leave(key), ConflictReason::Exists));
                }
                Some(_) => {}
                None => {
                    let request = LockRequest { key: key.clone(), absent: write.insert };
                    requests.entry(write.since).or_default().push(request);
                }
            }
        }
        for (since, requests) in requests {
            self.hold_as_of(since, requests, budget).await?;
        }
        Ok(())
    }

    async fn hold_as_of(
        &self,
        since: Timestamp,
        mut requests: Vec<LockRequest>,
        budget: &mut RetryBudget,
    ) -> Result<(), Stopped> {
        let holder = Holder { core: &self.core, start: self.start, begun: self.begun };
        let settings = &self.core.settings;
        let mut obstacle = LockWaiter::of_writer(self.start, settings.commit_lock_wait);
        let batch_limits = BatchLimits::of_writes(settings, &self.primary);
        while !requests.is_empty() {
            let part = budget.part();
            let ask = |batch| {
                let part = part.part();
                async move { holder.ask_batch(&self.primary, batch, since, &part).await }
            };
            let stops =
                |answer: &hold::Answer| matches!(answer, hold::Answer::Conflict(..) | hold::Answer::Deadlock);
            let asked = std::mem::take(&mut requests);
            let answers =
                send_by_region(self.core.sender.directory(), asked, batch_limits, budget, stops, ask).await?;
            let mut locks = Vec::new();
            for answer in answers {
                match answer {
                    hold::Answer::Held(_) => {}
                    hold::Answer::Conflict(key, reason) => {
                        return Err(conflict(self.core.keyspace.leave(&key), reason));
                    }
                    hold::Answer::Deadlock => {
                        return Err(conflict(self.core.keyspace.leave(&self.primary), ConflictReason::Held));
                    }
                    hold::Answer::Blocked(again, met) => {
                        requests.extend(again);
                        locks.extend(met);
                    }
                }
            }
            if !locks.is_empty() {
                obstacle.clear(&self.core, locks, budget).await.map_err(held)?;
            }
        }
        Ok(())
    }

    /// Returns the writes as mutations, the primary's first.
    fn mutations(&self) -> Vec<Mutation> {
        let optimistic = self.holding.is_none();
        let mutation = |key: &Bytes, write: &Write| {
            let (op, value) = match &write.change {
                // Inserted keys of a pessimistic transaction were already checked for absence when they were
                // locked.
                Change::Put(value) if write.insert && optimistic => (Op::Insert, value.clone()),
                Change::Put(value) => (Op::Put, value.clone()),
                Change::Delete => (Op::Del, Bytes::new()),
                Change::Lock => (Op::Lock, Bytes::new()),
            };
            Mutation { op: op.into(), key: key.clone(), value, ..Mutation::default() }
        };
        let primary = &self.writes[&self.primary];
        let others = self.writes.iter().filter(|(key, _)| **key != self.primary);
        let first = mutation(&self.primary, primary);
        std::iter::once(first).chain(others.map(|(key, write)| mutation(key, write))).collect()
    }

    async fn finish(&self, budget: &mut RetryBudget) -> Outcome {
        let keys = self.mutations().into_iter().map(|mutation| mutation.key);
        let keys: Vec<Bytes> = keys.collect();
        let finish = Finish { core: &self.core, start: self.start, primary: &self.primary, keys: &keys };
        let outcome = match finish.run(budget).await {
            Ok(outcome) => outcome,
            Err(stopped) => {
                let settled = self.settle(stopped).await;
                if let Outcome::Committed(commit) = settled {
                    finish.follow(std::slice::from_ref(&self.primary), commit);
                }
                settled
            }
        };
        match &outcome {
            Outcome::Committed(_) => self.release_unwritten(),
            Outcome::Conflict(_) | Outcome::Refused(_) => self.clean_up(),
            // A rollback now could undo nothing, but would race with a commit that is still in flight.
            Outcome::Unknown(_) => {}
        }
        outcome
    }

    /// Commits the keys of an async commit in the background.
    fn follow(&self, commit: Timestamp) -> Outcome {
        let keys: Vec<Bytes> = self.writes.keys().cloned().collect();
        Finish { core: &self.core, start: self.start, primary: &self.primary, keys: &keys }
            .follow(&[], commit);
        Outcome::Committed(commit)
    }

    /// Asks the primary for the outcome of a commit whose request was lost. If it has not committed, it never
    /// will.
    async fn settle(&self, stopped: Stopped) -> Outcome {
        let settled = self.core.resolver.settle(&self.primary, self.start, &mut self.settle_budget()).await;
        self.settled(settled, stopped)
    }

    /// Like `settle`, for an async commit.
    async fn settle_by_all_keys(&self, stopped: Stopped) -> Outcome {
        let keys = self.writes.keys().cloned().collect();
        match self.core.resolver.settle_async(keys, self.start, &mut self.settle_budget()).await {
            Ok(Some(commit)) => self.follow(commit),
            settled => self.settled(settled, stopped),
        }
    }

    fn settle_budget(&self) -> RetryBudget {
        self.core.backoff.budget("settle", self.core.settings.call_timeout * 2)
    }

    fn settled(&self, settled: Result<Option<Timestamp>, Error>, stopped: Stopped) -> Outcome {
        match settled {
            Ok(Some(commit)) => Outcome::Committed(commit),
            Ok(None) => self.stopped(stopped),
            Err(error) => Outcome::Unknown(match stopped {
                Stopped::Conflict(conflict) | Stopped::Yielded(conflict, _) => {
                    format!("{error}; before that, {conflict}")
                }
                Stopped::Refused(before) => format!("{error}; before that, {before}"),
            }),
        }
    }

    fn stopped(&self, stopped: Stopped) -> Outcome {
        match stopped {
            Stopped::Conflict(conflict) | Stopped::Yielded(conflict, _) => Outcome::Conflict(conflict),
            Stopped::Refused(error) => Outcome::Refused(error),
        }
    }

    /// Removes all locks in the background.
    fn clean_up(&self) {
        let held = self.holding.iter().flat_map(Holding::keys);
        let keys: std::collections::BTreeSet<Bytes> = self.writes.keys().chain(held).cloned().collect();
        let (core, start) = (Arc::clone(&self.core), self.start);
        self.core.tasks.spawn(async move {
            rollback::roll_back(&core, start, keys.into_iter().collect()).await;
        });
    }

    /// Releases, in the background, the keys that were held but not written.
    fn release_unwritten(&self) {
        let Some(holding) = &self.holding else {
            return;
        };
        let keys: Vec<Bytes> =
            holding.keys().filter(|key| !self.writes.contains_key(*key)).cloned().collect();
        if keys.is_empty() {
            return;
        }
        let (core, start, for_update) = (Arc::clone(&self.core), self.start, holding.for_update());
        self.core.tasks.spawn(async move { rollback::release(&core, start, for_update, keys).await });
    }
}

fn conflict(key: Bytes, reason: ConflictReason) -> Stopped {
    Stopped::Conflict(Conflict { key, reason })
}
