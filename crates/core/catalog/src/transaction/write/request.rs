//! Idempotent write requests.
//!
//! A request stores its result in the [write](crate::transaction::write) that does its work. A lost race starts the next
//! attempt. An unknown outcome ends the attempts, and is resolved when the caller retries with the same request id.

use braid_types::{Code, Error, IdentityHasher, RepositoryId, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::model::request_context::RequestContext;
use crate::record::ref_change::{self, RefChange, RefMove};
use crate::record::reflog::ReflogDate;
use crate::record::request::{self, Answer, RequestRecord};
use crate::transaction::reflog::LoggedMove;
use crate::transaction::write::Write;
use crate::view::Reads;

/// A request with the fingerprint of its content.
#[derive(Debug)]
pub struct Request<'a> {
    by: &'a RequestContext,
    fingerprint: [u8; 32],
}

impl RequestContext {
    /// Creates the request for `operation` with these arguments.
    pub fn of<'a>(&'a self, operation: &str, arguments: &[&str]) -> Request<'a> {
        self.with(IdentityHasher::new().string(operation).strings(arguments))
    }

    /// Creates the request whose content was fed to `hasher`.
    pub fn with(&self, hasher: IdentityHasher) -> Request<'_> {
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
    pub(crate) fn with_fingerprint(&self, fingerprint: [u8; 32]) -> Request<'_> {
        Request { by: self, fingerprint }
    }
}

impl Request<'_> {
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
    pub async fn replay(&self, context: &Context, reads: &dyn Reads) -> Result<Option<Answer>> {
        let answer = self.replayed(context, self.by.read_result(reads).await?.as_ref())?;
        if answer.is_some() {
            context.confirm_outcome().await?;
        }
        Ok(answer)
    }

    /// Like `replay`, given the stored row. Before the caller returns a result, it must commit or call
    /// [`Context::confirm_outcome`].
    pub(crate) fn replayed(&self, context: &Context, stored: Option<&Bytes>) -> Result<Option<Answer>> {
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
    pub fn record(&self, context: &Context, txn: &mut Write, answer: Answer) -> Bytes {
        let row = self.encode_result(context, answer);
        context.results.put(&mut **txn, &self.key(), row.clone());
        row
    }

    /// Returns the row of a result.
    pub(crate) fn encode_result(&self, context: &Context, answer: Answer) -> Bytes {
        let expires = context.now().plus(context.settings.request_lifetime);
        RequestRecord { fingerprint: self.fingerprint, answer, expires }.encode()
    }

    /// Writes the request's ref change to the repository's change log, in the same transaction. Call it after
    /// the transaction's last read.
    pub fn log(&self, context: &Context, txn: &mut Write, repository: &RepositoryId, what: RefMove) {
        let change = RefChange { time: context.now(), by: self.by.clone(), what };
        log_ref(context, txn, repository, 0, &change);
    }

    /// Like [`log`](Self::log), for the creation, move or deletion of a ref. See [`log_move`].
    pub(crate) fn log_move(
        &self,
        context: &Context,
        txn: &mut Write,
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
    txn: &mut Write,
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
    txn: &mut Write,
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
    txn: &mut Write,
    repository: &RepositoryId,
    place: u16,
    change: &RefChange,
) {
    let key = ref_change::key(repository, txn.timestamp(), place, context.random().bytes());
    txn.put(key, change.encode());
    context.tails.wake(repository);
}
