//! The database's part of a transaction: holding keys against other processes, and the commit.
//!
//! Transactions of one process queue for a key in its lock table, so only the first of them asks the database. It asks again until
//! the key is free. A deadlock between processes ends when one of the waits does.

use crate::{
    batch::{self, Action, Request, Step, Verdict},
    database::Database,
    failure::Failure,
    large,
    snapshot::Lifetime,
    store::Store,
    writer::{Reply, Writer},
};
use braid_boxed::boxed;
use braid_kv::{
    KvError, Limits, Outcome, Snapshot, Timestamp,
    backend::{Age, Change, Engine, Owner, Wait, Write, Writes},
};
use bytes::Bytes;
use std::{collections::HashSet, sync::Arc, time::Duration};
use tokio::{
    sync::{OwnedSemaphorePermit, oneshot},
    time::sleep,
};

/// The pauses between attempts to hold a key double from the first to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(1);
const LONGEST_PAUSE: Duration = Duration::from_millis(16);

/// A transaction that has not ended. Dropping it releases its holds.
pub(crate) struct Open {
    writer: Writer,
    pub(crate) owner: i64,
    pub(crate) began: Timestamp,
    /// The keys that the database has given to it. It cannot commit if it has lost them.
    held: HashSet<Bytes>,
    /// Its commit has ended its holds.
    is_released: bool,
    _slot: OwnedSemaphorePermit,
}

impl Open {
    pub(crate) fn new(writer: Writer, owner: i64, began: Timestamp, slot: OwnedSemaphorePermit) -> Self {
        Self { writer, owner, began, held: HashSet::new(), is_released: false, _slot: slot }
    }

    /// Takes keys in their order. Returns a state after the last one, or `None` if it had them all.
    pub(crate) async fn hold(
        &mut self,
        keys: &[Bytes],
        wait: Wait,
    ) -> Result<Option<(Timestamp, Age)>, KvError> {
        let mut seen = HashSet::new();
        let wanted: Vec<_> = keys
            .iter()
            .filter(|key| !self.held.contains(*key) && seen.insert(*key))
            .map(Step::hold)
            .collect();
        let (mut rest, mut state, mut pause) = (&wanted[..], None, FIRST_PAUSE);
        while !rest.is_empty() {
            let (portion, (answer, answered)) = (batch::portion(rest), oneshot::channel());
            self.writer.keep_alive(self.owner);
            let (has_held, steps) = (!self.held.is_empty(), portion.to_vec());
            self.writer.submit(Request {
                owner: self.owner,
                began: self.began,
                has_held,
                steps,
                reply: Reply::Hold(answer),
            });
            let (verdict, newest, age) =
                answered.await.map_err(|_| KvError::Closed)?.map_err(|failure| failure.error)?;
            let culprit = match verdict {
                Verdict::Done(_) => None,
                Verdict::Conflict(conflict) => Some(conflict.key),
                Verdict::Late => return Err(late()),
            };
            let given = portion.iter().take_while(|step| Some(&step.key) != culprit.as_ref()).count();
            self.held.extend(rest[..given].iter().map(|step| step.key.clone()));
            (rest, state) = (&rest[given..], Some((newest, age)));
            if let Some(key) = culprit {
                let left = wait.limit.saturating_sub(wait.begun.elapsed());
                if left.is_zero() {
                    return Err(KvError::LockTimeout { key, waited: wait.limit });
                }
                sleep(pause.min(left)).await;
                pause = LONGEST_PAUSE.min(pause * 2);
            }
        }
        Ok(state)
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        self.writer.release(self.owner, self.is_released);
    }
}

#[boxed]
impl Engine for Store {
    type Open = Open;

    fn limits(&self) -> &Limits {
        &self.settings.limits
    }

    async fn settled(
        self: Arc<Self>,
        keys: &[Bytes],
        open: &mut Open,
        wait: Wait,
    ) -> Result<Arc<dyn Snapshot>, KvError> {
        match open.hold(keys, wait).await? {
            Some((newest, age)) => Ok(self.at(newest, Lifetime::Limited(age))),
            None => self.newest().await,
        }
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        let known = self.database.known();
        known.check()?;
        if known.is_durable(known.written) { Ok(()) } else { self.writer.confirm_turn().await.map(drop) }
    }

    async fn commit(&self, writes: Writes, owner: Owner, open: Open) -> Outcome {
        let Ok(running) = Arc::clone(&self.commits).try_acquire_owned() else {
            return Outcome::Refused(KvError::Closed);
        };
        let steps: Vec<_> = writes.iter().map(|(key, write)| step(key, write)).collect();
        let (answer, answered) = oneshot::channel();
        let commit = Box::new(Commit { database: Arc::clone(&self.database), open, owner, running, answer });
        if batch::portion(&steps).len() < steps.len() {
            commit.run_as_large(steps);
        } else {
            let Open { owner, began, .. } = commit.open;
            let (writer, has_held) = (commit.open.writer.clone(), !commit.open.held.is_empty());
            writer.submit(Request { owner, began, has_held, steps, reply: Reply::Commit(commit) });
        }
        answered
            .await
            .unwrap_or_else(|_| Outcome::Unknown("the store was closed during the commit".to_owned()))
    }
}

/// A commit that is not decided yet. It keeps the transaction's keys, whether or not its caller waits.
pub(crate) struct Commit {
    database: Arc<Database>,
    open: Open,
    owner: Owner,
    running: OwnedSemaphorePermit,
    answer: oneshot::Sender<Outcome>,
}

impl Commit {
    /// Takes the verdict of a batch.
    pub(crate) fn decide(mut self, verdict: Result<Verdict, Failure>) {
        self.open.is_released = verdict.is_ok() && !self.open.held.is_empty();
        self.end(verdict);
    }

    fn run_as_large(mut self: Box<Self>, steps: Vec<Step>) {
        tokio::spawn(async move {
            let verdict = large::commit(&self.database, &mut self.open, &steps).await;
            self.end(verdict);
        });
    }

    fn end(self, verdict: Result<Verdict, Failure>) {
        drop((self.open, self.owner, self.running));
        // The caller may have given up.
        let _ = self.answer.send(outcome(verdict));
    }
}

fn step(key: &Bytes, write: &Write) -> Step {
    let action = match &write.change {
        Change::Put(value) => Action::Put(value.clone()),
        Change::Delete => Action::Delete,
        Change::Lock => Action::Lock,
    };
    Step { key: key.clone(), action, is_new: write.insert, since: write.since }
}

fn outcome(answer: Result<Verdict, Failure>) -> Outcome {
    match answer {
        Ok(Verdict::Done(timestamp)) => Outcome::Committed(timestamp),
        Ok(Verdict::Conflict(conflict)) => Outcome::Conflict(conflict),
        Ok(Verdict::Late) => Outcome::Refused(late()),
        Err(Failure { error, is_rolled_back: true }) => Outcome::Refused(error),
        Err(Failure { error, is_rolled_back: false }) => Outcome::Unknown(error.to_string()),
    }
}

fn late() -> KvError {
    KvError::Unavailable {
        cause: "the transaction took over 2 minutes, or has lost its locks in an outage of PostgreSQL"
            .to_owned(),
    }
}
