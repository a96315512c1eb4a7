//! A store that omits one of the guards that transactions rely on. Some history must then fail the check;
//! otherwise nothing shows that the guard is needed.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{Kv, KvError, KvRead, Mode, Outcome, Snapshot, Timestamp, Transaction, forward_kv};
use bytes::Bytes;

/// The omitted guard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Flaw {
    /// Writers pass the fence of a branch without leaving a trace.
    SharedFence,
    /// Sealers neither hold nor mark the fence.
    ExclusiveFence,
    /// Keys that a transaction depends on but does not write are not locked.
    Locks,
    /// Request results are not stored, so a retry repeats the work.
    RequestRecords,
    /// Only the first of several heads in a transaction moves.
    WholeSets,
    /// Entries staged by transactions that hold the fence are lost.
    StagedRows,
    /// An import's completion is not recorded, so it runs again.
    ImportRecords,
    /// Pages are read from the newest state instead of the one in their token.
    PageStates,
    /// A retry does not find the row that an earlier attempt has added to the change log.
    LogRows,
    /// Results that belong under a staging token are not stored.
    ResultsUnderTokens,
}

/// A store with a flaw.
pub(super) struct FlawedKv {
    pub(super) inner: Arc<dyn Kv>,
    pub(super) flaw: Flaw,
}

struct FlawedTransaction {
    inner: Box<dyn Transaction>,
    flaw: Flaw,
    mode: Mode,
    /// Whether the transaction creates a commit.
    commits: bool,
    /// Whether the transaction has moved a head.
    moved: bool,
}

impl FlawedTransaction {
    /// Returns whether this transaction skips the operation on a key.
    fn leaves_out(&self, key: &[u8]) -> bool {
        match self.flaw {
            Flaw::SharedFence => self.mode == Mode::Optimistic && is_stripe(key),
            Flaw::ExclusiveFence => self.mode == Mode::Pessimistic && is_stripe(key),
            Flaw::RequestRecords => key.starts_with(b"q"),
            Flaw::ResultsUnderTokens => key.starts_with(b"s") && key.get(17..19) == Some(&[0xff, 0]),
            Flaw::WholeSets => self.commits && self.moved && key.starts_with(b"b"),
            Flaw::StagedRows => self.mode == Mode::Pessimistic && is_staged(key),
            Flaw::ImportRecords => self.mode == Mode::Pessimistic && key.starts_with(b"j"),
            Flaw::Locks | Flaw::PageStates | Flaw::LogRows => false,
        }
    }

    /// Commits are written before the branches that point to them.
    fn note(&mut self, key: &[u8]) {
        self.commits |= key.starts_with(b"c");
        self.moved |= key.starts_with(b"b");
    }
}

/// `s | token | 0 | lane`
fn is_stripe(key: &[u8]) -> bool {
    key.first() == Some(&b's') && key.get(17) == Some(&0)
}

/// `s | token | 1 | path`
pub(super) fn is_staged(key: &[u8]) -> bool {
    key.first() == Some(&b's') && key.get(17) == Some(&1)
}

#[boxed]
impl Kv for FlawedKv {
    forward_kv!(inner: snapshot, snapshot_since, confirm_durable, lineage, destroy, clock, lanes, max_snapshot_age, close);

    async fn snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        match self.flaw {
            Flaw::PageStates => self.inner.snapshot().await,
            _ => self.inner.snapshot_at(timestamp).await,
        }
    }

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        let inner = self.inner.begin(mode).await?;
        Ok(Box::new(FlawedTransaction { inner, flaw: self.flaw, mode, commits: false, moved: false }))
    }
}

#[boxed]
impl KvRead for FlawedTransaction {
    forward_kv!(inner: timestamp, get_many, scan);

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        let is_hidden = self.flaw == Flaw::LogRows && key.first() == Some(&b's') && key.get(17) == Some(&2);
        if is_hidden { Ok(None) } else { self.inner.get(key).await }
    }
}

#[boxed]
impl Transaction for FlawedTransaction {
    forward_kv!(inner: delete, insert);

    fn put(&mut self, key: Bytes, value: Bytes) {
        if !self.leaves_out(&key) {
            self.note(&key);
            self.inner.put(key, value);
        }
    }

    fn lock(&mut self, key: Bytes) {
        let is_left_out = if is_stripe(&key) { self.leaves_out(&key) } else { self.flaw == Flaw::Locks };
        if !is_left_out {
            self.inner.lock(key);
        }
    }

    async fn lock_for_update(&mut self, key: &[u8], wait: Duration) -> Result<Option<Bytes>, KvError> {
        if is_stripe(key) && self.leaves_out(key) {
            return self.inner.get(key).await;
        }
        self.inner.lock_for_update(key, wait).await
    }

    async fn commit(self: Box<Self>) -> Outcome {
        self.inner.commit().await
    }
}
