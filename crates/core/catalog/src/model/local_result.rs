//! What a process remembers of a request that only it can retry.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_types::{StagingToken, Time};
use bytes::Bytes;
use parking_lot::Mutex;

/// The last attempt of a request, in place of a stored result. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct LocalResult(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    is_claimed: AtomicBool,
    attempt: Mutex<Option<SentAttempt>>,
}

/// An attempt that has committed, or may still.
#[derive(Debug, Clone)]
pub(crate) struct SentAttempt {
    /// The row that would have been stored.
    pub(crate) result: Bytes,
    /// `None` once the attempt is known to have committed.
    pub(crate) evidence: Option<LogEvidence>,
}

/// The first row of the change log that a transaction writes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LogEvidence {
    pub(crate) token: StagingToken,
    pub(crate) lane: u16,
    pub(crate) number: u64,
    pub(crate) nonce: u64,
    /// A time before the transaction began.
    pub(crate) began: Time,
}

/// The right to make attempts, until it is dropped.
pub(crate) struct Claim(LocalResult);

impl LocalResult {
    /// Returns `None` while an earlier attempt is still running.
    pub(crate) fn claim(&self) -> Option<Claim> {
        (!self.0.is_claimed.swap(true, Ordering::Acquire)).then(|| Claim(self.clone()))
    }

    pub(crate) fn last_attempt(&self) -> Option<SentAttempt> {
        self.0.attempt.lock().clone()
    }

    pub(crate) fn set(&self, attempt: Option<SentAttempt>) {
        *self.0.attempt.lock() = attempt;
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        self.0.0.is_claimed.store(false, Ordering::Release);
    }
}

impl PartialEq for LocalResult {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for LocalResult {}
