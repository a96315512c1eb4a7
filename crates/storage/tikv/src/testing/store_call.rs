//! The calls of a store: their routing and execution.

mod misplaced;
mod pessimistic;
mod read;
mod resolve;
mod sweep;
mod write;

use bytes::Bytes;

use super::call::Call;
use super::convert::key_error;
use super::journal::Role;
use super::memory_locks::MemoryLocks;
use super::mvcc::{Lock, Mvcc, Refusal};
use super::options::Release;
use super::regions::Region;
use super::state::State;
use crate::proto::errorpb;
use crate::proto::kvrpcpb::{
    BatchGetResponse, BatchRollbackResponse, CheckSecondaryLocksResponse, CheckTxnStatusResponse,
    CleanupResponse, CommitResponse, Context, DeleteRangeResponse, GcResponse, GetResponse, KeyError,
    PessimisticLockResponse, PessimisticRollbackResponse, PrewriteResponse, ResolveLockResponse,
    ScanLockResponse, ScanResponse, TxnHeartBeatResponse, UnsafeDestroyRangeResponse,
};

pub(super) use misplaced::Misplaced;
pub(super) use pessimistic::{LockAttempt, attempt};

/// The context in which a call executes: a region, on the store that leads it.
pub(super) struct Site<'a> {
    pub(super) state: &'a mut State,
    pub(super) store: u64,
    pub(super) region: Region,
}

impl Site<'_> {
    fn mvcc(&mut self) -> &mut Mvcc {
        &mut self.state.mvcc
    }

    /// Returns the engine and the greatest timestamp that the store has seen.
    fn mvcc_and_max_ts(&mut self) -> (&mut Mvcc, &mut u64) {
        let store = self.state.stores.get_mut(&self.store).expect("a store that answers is known");
        (&mut self.state.mvcc, &mut store.max_ts)
    }

    pub(super) fn memory_locks(&mut self) -> &mut MemoryLocks {
        let store = self.state.stores.get_mut(&self.store).expect("a store that answers is known");
        &mut store.memory_locks
    }

    /// Returns the error for a refused command. Releases up to 8.5 report a missing lock only as text.
    fn key_error(&self, refusal: &Refusal) -> KeyError {
        let error = key_error(refusal);
        match self.state.release {
            Release::V8_5 => KeyError { txn_lock_not_found: None, ..error },
            Release::Main => error,
        }
    }

    /// Records a read at `at`, so that commit timestamps chosen by the store are later.
    fn saw(&mut self, at: u64) {
        let (_, max_ts) = self.mvcc_and_max_ts();
        // The maximum is not a real timestamp; it requests the newest version.
        if at != u64::MAX {
            *max_ts = at.max(*max_ts);
        }
    }
}

/// A request to a region.
pub(super) trait StoreCall: Send {
    const CALL: Call;
    type Answer: Answer;

    fn context(&self) -> Option<&Context>;

    /// Returns the request's keys, for filters; for a range, its start.
    fn keys(&self) -> Vec<Bytes>;

    /// Returns a key outside the region that fails the whole request.
    fn misplaced(&self, region: &Region) -> Option<Misplaced> {
        Misplaced::among(&self.keys(), region)
    }

    /// Returns the transaction whose outcome the request decides or queries, if any.
    fn ends(&self) -> Option<(u64, Role)> {
        None
    }

    /// Returns whether the response reports the outcome.
    fn tells_the_end(_answer: &Self::Answer) -> bool {
        false
    }

    /// Returns whether the caller must still query the outcome.
    fn leaves_in_doubt(_answer: &Self::Answer) -> bool {
        false
    }

    /// Returns the locks that the store holds in memory until the call is replicated.
    fn memory_locks(&self, _site: &mut Site<'_>) -> Vec<(Bytes, Lock)> {
        Vec::new()
    }

    fn apply(self, site: &mut Site<'_>) -> Self::Answer;
}

/// A response that can be an error.
pub(super) trait Answer: Default + Send {
    /// Creates a response with only a region error.
    fn refused(error: errorpb::Error) -> Self;

    /// Creates a response with only a key error.
    fn failed(error: KeyError) -> Self;
}

macro_rules! answers {
    ($($field:ident = $value:expr, of $error:ident: $($answer:ident),* ;)*) => {
        $($(impl Answer for $answer {
            fn refused(error: errorpb::Error) -> Self {
                Self { region_error: Some(error), ..Self::default() }
            }

            fn failed($error: KeyError) -> Self {
                Self { $field: $value, ..Self::default() }
            }
        })*)*
    };
}

answers!(
    error = Some(error), of error:
        BatchGetResponse,
        BatchRollbackResponse,
        CheckSecondaryLocksResponse,
        CheckTxnStatusResponse,
        CleanupResponse,
        CommitResponse,
        GcResponse,
        GetResponse,
        ResolveLockResponse,
        ScanLockResponse,
        ScanResponse,
        TxnHeartBeatResponse;
    errors = vec![error], of error:
        PessimisticLockResponse,
        PessimisticRollbackResponse,
        PrewriteResponse;
    error = error.abort, of error:
        DeleteRangeResponse,
        UnsafeDestroyRangeResponse;
);
