//! The transactions in which users' requests change something.
//!
//! Each [attempt](crate::transaction::attempt) of a request takes the same steps:
//!
//! 1. [`Context::begin_write`] begins a [`Write`]. [`Context::begin_request`] also reads its first rows together.
//! 2. [`Request::open`] finds the result of an earlier attempt, or else loads the repository for writing.
//! 3. The operation decides and writes.
//! 4. [`Request::finish`] stores the result and commits.
//!
//! [`Context::write`] takes all of these steps. An operation that holds fences, prefetches rows or batches
//! requests takes them itself. Request results, ref changes and path changes can be logged only in a `Write`,
//! and only this module can begin or commit one. A rule for all writes therefore belongs here.
//!
//! A request that succeeds without a commit of its own calls [`Context::confirm_outcome`], as the replay of a result does.
//!
//! An installation that is on standby or was [replaced](crate::primary::role_lease) begins, commits and acknowledges no write.

mod reads;
pub(crate) mod request;

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Mode, Outcome, Prefetch, Snapshot, Transaction};
use braid_types::{Code, Error, RepositoryName, Result};
use bytes::Bytes;
use futures::future::BoxFuture;

use crate::context::Context;
use crate::primary::role_lease::RoleLease;
use crate::record::request::Answer;
use crate::record::{self, RepositoryRecord};
use crate::transaction::attempt::{Attempt, attempt_of, retry};
use crate::transaction::load::load_writable;
pub(crate) use reads::TransactionState;
pub(crate) use request::{Request, log_move, log_ref};

/// A transaction on behalf of one or more requests. Dropping it rolls it back.
pub struct Write {
    txn: Box<dyn Transaction>,
    mode: Mode,
    lease: Arc<RoleLease>,
}

/// What an attempt finds when it begins.
pub enum Opened {
    /// The request has already completed with this result.
    Completed(Answer),
    /// The request has not completed, and this repository accepts writes.
    Writable(RepositoryRecord),
}

/// Decides and writes in one attempt, and returns the result to store. The request is a parameter because its
/// type tells the compiler that the future may borrow anything that lives for `'a`.
pub(crate) type Change<'a> =
    dyn for<'w> Fn(&'w mut Write, &'w Request<'a>) -> BoxFuture<'w, Result<Answer>> + Sync + 'a;

/// A [`Change`] of a repository that accepts writes.
pub(crate) type RepositoryChange<'a> = dyn for<'w> Fn(&'w mut Write, &'w Request<'a>, RepositoryRecord) -> BoxFuture<'w, Result<Answer>>
    + Sync
    + 'a;

impl Context {
    /// Begins a write. Only a pessimistic one can wait for locks.
    pub async fn begin_write(&self, mode: Mode) -> Result<Write> {
        self.role_lease.check().await?;
        let txn = self.results.transaction(self.parts.kv.begin(mode).await?);
        Ok(Write { txn, mode, lease: Arc::clone(&self.role_lease) })
    }

    /// Begins a write, and reads rows ahead. On PostgreSQL, that is one statement.
    #[boxed]
    pub(crate) async fn begin_write_with(&self, mode: Mode, rows: Prefetch) -> Result<Write> {
        if !self.parts.kv.is_remote() {
            return self.begin_write(mode).await;
        }
        self.role_lease.check().await?;
        let txn = self.parts.kv.begin_expecting(mode, &self.results.predict_stored(&rows)).await?;
        let txn = rows.transaction(self.results.transaction(txn)).await?;
        Ok(Write { txn, mode, lease: Arc::clone(&self.role_lease) })
    }

    /// Must pass before a write is acknowledged by what was read: its stored result, or a state in which there is nothing to do. A
    /// fail-over can still lose a state that is readable.
    #[boxed]
    pub(crate) async fn confirm_outcome(&self) -> Result<()> {
        self.confirm_durable().await.map_err(Error::that_may_have_happened)?;
        self.role_lease.check().await.map_err(Error::that_may_have_happened)
    }

    /// Returns once all that this process has read is durable. See [`Kv::confirm_durable`](braid_kv::Kv::confirm_durable).
    #[boxed]
    pub async fn confirm_durable(&self) -> Result<()> {
        Ok(self.parts.kv.confirm_durable().await?)
    }

    /// Begins a write, and reads what [`Request::open`] needs in one round trip. If this process knows the repository, that also has
    /// the `rows` which are predicted from its record.
    pub async fn begin_request(
        &self,
        mode: Mode,
        request: &Request<'_>,
        repository: &RepositoryName,
        rows: impl FnOnce(&RepositoryRecord) -> Prefetch,
    ) -> Result<Write> {
        if !self.parts.kv.is_remote() {
            return self.begin_write(mode).await;
        }
        let rows = self.known_repository(repository).map(|known| rows(&known)).unwrap_or_default();
        let rows = rows.and_keys([request.key(), record::repository::key(repository)]);
        self.begin_write_with(mode, rows).await
    }

    /// Applies a request to a repository at most once, retrying lost races, and returns its result. An error
    /// about an unknown outcome names `subject`.
    pub fn write<'a>(
        &'a self,
        request: &'a Request<'a>,
        repository: &'a RepositoryName,
        subject: &'a str,
        change: &'a RepositoryChange<'a>,
    ) -> BoxFuture<'a, Result<Answer>> {
        Box::pin(retry(self, move || async move {
            let mut txn =
                self.begin_request(Mode::Optimistic, request, repository, |_| Prefetch::default()).await?;
            let answer = match request.open(self, &txn, repository).await? {
                Opened::Completed(answer) => return Ok(Attempt::Done(answer)),
                Opened::Writable(repository) => change(&mut txn, request, repository).await?,
            };
            Ok(request.finish(self, txn, answer.clone(), subject).await?.map(|()| answer))
        }))
    }

    /// Like [`write`](Context::write), for the changes that a read-only repository allows. Loads no repository.
    pub fn write_even_if_read_only<'a>(
        &'a self,
        request: &'a Request<'a>,
        subject: &'a str,
        change: &'a Change<'a>,
    ) -> BoxFuture<'a, Result<Answer>> {
        Box::pin(retry(self, move || async move {
            let mut txn = self.begin_write(Mode::Optimistic).await?;
            if let Some(answer) = request.replay(self, &txn).await? {
                return Ok(Attempt::Done(answer));
            }
            let answer = change(&mut txn, request).await?;
            Ok(request.finish(self, txn, answer.clone(), subject).await?.map(|()| answer))
        }))
    }
}

impl Request<'_> {
    /// Returns the stored result, or else the repository. The result comes first, so that a retry succeeds even
    /// if the repository has since become read-only.
    pub async fn open(&self, context: &Context, txn: &Write, repository: &RepositoryName) -> Result<Opened> {
        Ok(match self.replay(context, txn).await? {
            Some(answer) => Opened::Completed(answer),
            None => Opened::Writable(load_writable(context, txn, repository).await?),
        })
    }

    /// Stores the result and commits.
    pub async fn finish(
        &self,
        context: &Context,
        mut txn: Write,
        answer: Answer,
        subject: &str,
    ) -> Result<Attempt<()>> {
        self.record(context, &mut txn, answer);
        txn.finish(subject).await
    }
}

impl Write {
    /// Returns whether it can wait for locks.
    pub(crate) fn is_pessimistic(&self) -> bool {
        self.mode == Mode::Pessimistic
    }

    /// Reads rows ahead in one round trip, and shares them with a snapshot.
    pub(crate) async fn prefetch_shared(
        self,
        rows: Prefetch,
        snapshot: Arc<dyn Snapshot>,
    ) -> Result<(Self, Arc<dyn Snapshot>)> {
        let (snapshot, txn) = rows.shared(snapshot, self.txn).await?;
        Ok((Self { txn, ..self }, snapshot))
    }

    /// Commits, with the errors of [`finish`](crate::transaction::attempt::finish).
    pub async fn finish(self, subject: &str) -> Result<Attempt<()>> {
        Ok(self.finish_with_conflict(subject).await?.0)
    }

    /// Like [`finish`](Self::finish), and after a lost race also returns a key that it was about.
    pub(crate) async fn finish_with_conflict(self, subject: &str) -> Result<(Attempt<()>, Option<Bytes>)> {
        self.lease.check().await?;
        let outcome = self.txn.commit().await;
        self.lease.count_change();
        let key = if let Outcome::Conflict(conflict) = &outcome { Some(conflict.key.clone()) } else { None };
        let attempt = attempt_of(outcome, subject)?.map(drop);
        // The process may have been paused during the commit, for longer than a take-over waits.
        if attempt.is_done()
            && let Err(error) = self.lease.check().await
        {
            let message = format!("outcome unknown for '{subject}': {error}");
            return Err(Error::new(Code::OutcomeUnknown, subject, message));
        }
        Ok((attempt, key))
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn into_transaction(self) -> Box<dyn Transaction> {
        self.txn
    }
}

impl Deref for Write {
    type Target = dyn Transaction;

    fn deref(&self) -> &Self::Target {
        &*self.txn
    }
}

impl DerefMut for Write {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut *self.txn
    }
}
