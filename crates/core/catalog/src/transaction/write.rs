//! The transactions in which users' requests change something.
//!
//! Each [attempt](crate::transaction::attempt) of a request takes the same steps:
//!
//! 1. [`Context::begin_write`] begins a [`RequestTransaction`]. [`Context::begin_request`] also reads its first rows together.
//! 2. [`WriteRequest::open`] finds the result of an earlier attempt, or else loads the repository for writing.
//! 3. The operation decides and writes.
//! 4. [`WriteRequest::finish`] stores the result and commits.
//!
//! [`Context::write`] takes all of these steps. An operation that holds fences, prefetches rows or batches
//! requests takes them itself. Request results, ref changes and path changes can be logged only in a `RequestTransaction`,
//! and only this module can begin or commit one. A rule for all writes therefore belongs here.
//!
//! A request that succeeds without a commit of its own calls [`Context::confirm_outcome`], as the replay of a result does.
//!
//! An installation that is on standby or was [replaced](crate::primary::role_lease) begins, commits and acknowledges no write.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{
    Fetched, KeyRange, KvError, KvRead, Mode, Outcome, Prefetch, ScanOptions, Snapshot, Timestamp,
    Transaction,
};
use braid_types::{Code, Error, IdentityHasher, RepositoryId, RepositoryName, Result};
use bytes::Bytes;
use futures::future::BoxFuture;

use crate::context::Context;
use crate::model::request_context::RequestContext;
use crate::primary::role_lease::RoleLease;
use crate::record::ref_change::{self, RefChange, RefMove};
use crate::record::reflog::ReflogDate;
use crate::record::request::{self, RequestRecord, StoredRequestResult};
use crate::record::{self, RepositoryRecord};
use crate::transaction::attempt::{Attempt, attempt_of, retry};
use crate::transaction::load::load_writable;
use crate::transaction::reflog::LoggedMove;
use crate::view::{Reads, impl_reads};

/// A transaction on behalf of one or more requests. Dropping it rolls it back.
pub struct RequestTransaction {
    txn: Box<dyn Transaction>,
    mode: Mode,
    lease: Arc<RoleLease>,
}

/// What an attempt finds when it begins.
pub enum AttemptStart {
    /// The request has already completed with this result.
    Completed(StoredRequestResult),
    /// The request has not completed, and this repository accepts writes.
    Writable(RepositoryRecord),
}

/// Decides and writes in one attempt, and returns the result to store. The request is a parameter because its
/// type tells the compiler that the future may borrow anything that lives for `'a`.
pub(crate) type WriteAttempt<'a> = dyn for<'w> Fn(&'w mut RequestTransaction, &'w WriteRequest<'a>) -> BoxFuture<'w, Result<StoredRequestResult>>
    + Sync
    + 'a;

/// A [`WriteAttempt`] of a repository that accepts writes.
pub(crate) type RepositoryChange<'a> = dyn for<'w> Fn(
        &'w mut RequestTransaction,
        &'w WriteRequest<'a>,
        RepositoryRecord,
    ) -> BoxFuture<'w, Result<StoredRequestResult>>
    + Sync
    + 'a;

impl Context {
    /// Begins a write. Only a pessimistic one can wait for locks.
    pub async fn begin_write(&self, mode: Mode) -> Result<RequestTransaction> {
        self.role_lease.check().await?;
        let txn = self.results.transaction(self.parts.kv.begin(mode).await?);
        Ok(RequestTransaction { txn, mode, lease: Arc::clone(&self.role_lease) })
    }

    /// Begins a write, and reads rows ahead. On PostgreSQL, that is one statement.
    #[boxed]
    pub(crate) async fn begin_write_with(&self, mode: Mode, rows: Prefetch) -> Result<RequestTransaction> {
        if !self.parts.kv.is_remote() {
            return self.begin_write(mode).await;
        }
        self.role_lease.check().await?;
        let txn = self.parts.kv.begin_expecting(mode, &self.results.predict_stored(&rows)).await?;
        let txn = rows.transaction(self.results.transaction(txn)).await?;
        Ok(RequestTransaction { txn, mode, lease: Arc::clone(&self.role_lease) })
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

    /// Begins a write, and reads what [`WriteRequest::open`] needs in one round trip. If this process knows the repository, that also has
    /// the `rows` which are predicted from its record.
    pub async fn begin_request(
        &self,
        mode: Mode,
        request: &WriteRequest<'_>,
        repository: &RepositoryName,
        rows: impl FnOnce(&RepositoryRecord) -> Prefetch,
    ) -> Result<RequestTransaction> {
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
        request: &'a WriteRequest<'a>,
        repository: &'a RepositoryName,
        subject: &'a str,
        change: &'a RepositoryChange<'a>,
    ) -> BoxFuture<'a, Result<StoredRequestResult>> {
        Box::pin(retry(self, move || async move {
            let mut txn =
                self.begin_request(Mode::Optimistic, request, repository, |_| Prefetch::default()).await?;
            let answer = match request.open(self, &txn, repository).await? {
                AttemptStart::Completed(answer) => return Ok(Attempt::Done(answer)),
                AttemptStart::Writable(repository) => change(&mut txn, request, repository).await?,
            };
            Ok(request.finish(self, txn, answer.clone(), subject).await?.map(|()| answer))
        }))
    }

    /// Like [`write`](Context::write), for the changes that a read-only repository allows. Loads no repository.
    pub fn write_even_if_read_only<'a>(
        &'a self,
        request: &'a WriteRequest<'a>,
        subject: &'a str,
        change: &'a WriteAttempt<'a>,
    ) -> BoxFuture<'a, Result<StoredRequestResult>> {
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

impl WriteRequest<'_> {
    /// Returns the stored result, or else the repository. The result comes first, so that a retry succeeds even
    /// if the repository has since become read-only.
    pub async fn open(
        &self,
        context: &Context,
        txn: &RequestTransaction,
        repository: &RepositoryName,
    ) -> Result<AttemptStart> {
        Ok(match self.replay(context, txn).await? {
            Some(answer) => AttemptStart::Completed(answer),
            None => AttemptStart::Writable(load_writable(context, txn, repository).await?),
        })
    }

    /// Stores the result and commits.
    pub async fn finish(
        &self,
        context: &Context,
        mut txn: RequestTransaction,
        answer: StoredRequestResult,
        subject: &str,
    ) -> Result<Attempt<()>> {
        self.record(context, &mut txn, answer);
        txn.finish(subject).await
    }
}

impl RequestTransaction {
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

impl Deref for RequestTransaction {
    type Target = dyn Transaction;

    fn deref(&self) -> &Self::Target {
        &*self.txn
    }
}

impl DerefMut for RequestTransaction {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut *self.txn
    }
}

// Reading through a write.

impl_reads!(RequestTransaction);

/// A transaction that has written nothing, as a snapshot for cursors.
pub(crate) struct TransactionState(pub(crate) RequestTransaction);

#[boxed]
impl KvRead for TransactionState {
    fn timestamp(&self) -> Timestamp {
        self.0.timestamp()
    }

    fn is_remote(&self) -> bool {
        self.0.is_remote()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        self.0.get(key).await
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        self.0.get_many(keys).await
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        self.0.scan(range, options).await
    }

    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        self.0.fetch(rows).await
    }
}

impl Snapshot for TransactionState {
    fn pin(&self) {}
}

// Write requests are idempotent.
//
// A request stores its result in the write that does its work. A lost race starts the next
// attempt. An unknown outcome ends the attempts, and is resolved when the caller retries with the same request id.

/// A request with the fingerprint of its content.
#[derive(Debug)]
pub struct WriteRequest<'a> {
    by: &'a RequestContext,
    fingerprint: [u8; 32],
}

impl RequestContext {
    /// Creates the request for `operation` with these arguments.
    pub fn of<'a>(&'a self, operation: &str, arguments: &[&str]) -> WriteRequest<'a> {
        self.with(IdentityHasher::new().string(operation).strings(arguments))
    }

    /// Creates the request whose content was fed to `hasher`.
    pub fn with(&self, hasher: IdentityHasher) -> WriteRequest<'_> {
        self.with_fingerprint(hasher.finish())
    }

    /// Returns the key of the result under the token that the id names.
    pub(crate) fn key_under_token(&self) -> Option<Bytes> {
        self.named_token().map(|token| request::key_under(&token, &self.principal, &self.request))
    }

    /// Returns the keys under which the result may be stored.
    pub(crate) fn result_keys(&self) -> Vec<Bytes> {
        [request::key(&self.principal, &self.request)].into_iter().chain(self.key_under_token()).collect()
    }

    /// Reads the stored result, which may have expired.
    pub(crate) async fn read_result(&self, reads: &dyn Reads) -> Result<Option<Bytes>> {
        Ok(reads.get_many(&self.result_keys()).await?.into_iter().flatten().next())
    }

    /// Creates the request whose content has this hash.
    pub(crate) fn with_fingerprint(&self, fingerprint: [u8; 32]) -> WriteRequest<'_> {
        WriteRequest { by: self, fingerprint }
    }
}

impl WriteRequest<'_> {
    /// Returns the request's context.
    pub(crate) fn by(&self) -> &RequestContext {
        self.by
    }

    /// Returns the hash of the request's content.
    pub(crate) fn fingerprint(&self) -> [u8; 32] {
        self.fingerprint
    }

    /// Returns the stored result, if this request has already completed.
    ///
    /// # Errors
    /// [`Code::RequestIdReused`] if its id was used for another request.
    pub async fn replay(&self, context: &Context, reads: &dyn Reads) -> Result<Option<StoredRequestResult>> {
        let answer = self.replayed(context, self.by.read_result(reads).await?.as_ref())?;
        if answer.is_some() {
            context.confirm_outcome().await?;
        }
        Ok(answer)
    }

    /// Like `replay`, given the stored row. Before the caller returns a result, it must commit or call
    /// [`Context::confirm_outcome`].
    pub(crate) fn replayed(
        &self,
        context: &Context,
        stored: Option<&Bytes>,
    ) -> Result<Option<StoredRequestResult>> {
        let Some(bytes) = stored else {
            return Ok(None);
        };
        let found = RequestRecord::decode(bytes)?;
        if found.expires <= context.now() {
            return Ok(None);
        }
        if found.fingerprint != self.fingerprint {
            let id = &self.by.request;
            let message = format!("request id '{id}' was used before for another request");
            return Err(Error::new(Code::RequestIdReused, id.as_str(), message));
        }
        Ok(Some(found.answer))
    }

    /// Writes the result in the transaction that does the work. The put conflicts with any other attempt of
    /// the same request, so the work is done once. Returns the row.
    pub fn record(
        &self,
        context: &Context,
        txn: &mut RequestTransaction,
        answer: StoredRequestResult,
    ) -> Bytes {
        let row = self.encode_result(context, answer);
        context.results.put(&mut **txn, &self.key(), row.clone());
        row
    }

    /// Returns the row of a result.
    pub(crate) fn encode_result(&self, context: &Context, answer: StoredRequestResult) -> Bytes {
        let expires = context.now().plus(context.settings.request_lifetime);
        RequestRecord { fingerprint: self.fingerprint, answer, expires }.encode()
    }

    /// Writes the request's ref change to the repository's change log, in the same transaction. Call it after
    /// the transaction's last read.
    pub fn log(
        &self,
        context: &Context,
        txn: &mut RequestTransaction,
        repository: &RepositoryId,
        what: RefMove,
    ) {
        let change = RefChange { time: context.now(), by: self.by.clone(), what };
        log_ref(context, txn, repository, 0, &change);
    }

    /// Like [`log`](Self::log), for the creation, move or deletion of a ref. See [`log_move`].
    pub(crate) fn log_move(
        &self,
        context: &Context,
        txn: &mut RequestTransaction,
        repository: &RepositoryId,
        moved: LoggedMove,
    ) -> ReflogDate {
        log_move(context, txn, repository, 0, self.by, moved)
    }

    /// Returns the key by which the stored result is [read](crate::context::request_results). Only `record` may write it.
    pub(crate) fn key(&self) -> Bytes {
        request::key(&self.by.principal, &self.by.request)
    }
}

/// Writes a change to a repository's change log, with this index in its transaction. Call it after the
/// transaction's last read.
///
/// # Panics
/// If the change creates, moves or deletes a ref, which needs [`log_move`].
pub(crate) fn log_ref(
    context: &Context,
    txn: &mut RequestTransaction,
    repository: &RepositoryId,
    place: u16,
    change: &RefChange,
) {
    assert!(!change.what.event.moves_ref(), "the move of a ref belongs in the reflog too");
    write_change(context, txn, repository, place, change);
}

/// Like [`log_ref`], and also writes the entry of the reflog. Returns its date, which the branch's record must keep.
pub(crate) fn log_move(
    context: &Context,
    txn: &mut RequestTransaction,
    repository: &RepositoryId,
    place: u16,
    by: &RequestContext,
    moved: LoggedMove,
) -> ReflogDate {
    let date = moved.write_entry(context, txn, repository, place, &by.principal);
    let change = RefChange { time: context.now(), by: by.clone(), what: moved.what };
    write_change(context, txn, repository, place, &change);
    date
}

fn write_change(
    context: &Context,
    txn: &mut RequestTransaction,
    repository: &RepositoryId,
    place: u16,
    change: &RefChange,
) {
    let key = ref_change::key(repository, txn.timestamp(), place, context.random().bytes());
    txn.put(key, change.encode());
    context.tails.wake(repository);
}
