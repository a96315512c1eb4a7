//! Store errors and their classification.

use crate::Timestamp;
use bytes::Bytes;
use std::time::Duration;

/// A store error. The failed operation has changed nothing, except for [`Kv::destroy`](crate::Kv::destroy),
/// which may be partly done and can be retried.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum KvError {
    /// The state at that timestamp is no longer held, or never was.
    #[error("the snapshot at '{timestamp}' has expired")]
    SnapshotExpired {
        /// The requested timestamp.
        timestamp: Timestamp,
    },
    /// Another transaction held the key for the whole wait.
    #[error("the key '{}' stayed locked for {waited:?}", key.escape_ascii())]
    LockTimeout {
        /// The requested key.
        key: Bytes,
        /// Time spent waiting.
        waited: Duration,
    },
    /// Waiting for the key would have created a cycle of waiting transactions.
    #[error("deadlock on the key '{}': its holder is waiting for this transaction", key.escape_ascii())]
    Deadlock {
        /// The requested key.
        key: Bytes,
    },
    /// The transaction exceeds a limit of the store.
    #[error("the {what} of the transaction is {size}, over the limit of {limit}")]
    TooLarge {
        /// The measured quantity.
        what: Measure,
        /// The actual size.
        size: usize,
        /// The maximum size.
        limit: usize,
    },
    /// The limit of open transactions is reached.
    #[error("the limit of {limit} open transactions is reached")]
    Busy {
        /// Maximum number of open transactions.
        limit: usize,
    },
    /// The store cannot be reached now.
    #[error("the store is not available: {cause}")]
    Unavailable {
        /// The cause.
        cause: String,
    },
    /// The cluster is unsuitable or violates the protocol.
    #[error("the cluster cannot be used: {cause}")]
    Cluster {
        /// The cause.
        cause: String,
    },
    /// The store has lost commits since this process opened it, so nothing that the process has cached can be trusted.
    #[error("the store has gone back to an earlier state, so this process must start again")]
    WentBack,
    /// The store was closed.
    #[error("the store is closed")]
    Closed,
    /// An earlier write failed, so the store rejects writes until it is reopened.
    #[error("the store rejects writes because an earlier one failed: {cause}")]
    Halted {
        /// The failure that stopped it.
        cause: String,
    },
    /// The store rejects writes until its disk has space again.
    #[error("the store's disk is full, and writes resume when space is freed: {cause}")]
    DiskFull {
        /// The system's error message.
        cause: String,
    },
    /// The file is open already, in this process or another.
    #[error("the store '{store}' is already open")]
    InUse {
        /// Name of the store.
        store: String,
    },
    /// The store was written by a newer version of this program.
    #[error("the store has format {found}; this program supports up to {supported}")]
    Format {
        /// The format found.
        found: u32,
        /// The newest supported format.
        supported: u32,
    },
    /// The stored data is invalid.
    #[error("the store is corrupted: {what}")]
    Corrupted {
        /// Description of the damage.
        what: String,
    },
    /// The disk or the file system failed.
    #[error("the storage failed to {operation}: {cause}")]
    Storage {
        /// The failed operation.
        operation: &'static str,
        /// The system's error message.
        cause: String,
    },
}

/// A limited quantity of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Measure {
    /// Number of keys written or locked.
    Keys,
    /// Bytes of all its keys and values.
    Bytes,
    /// Bytes of one key.
    KeyLength,
    /// Bytes of one value.
    ValueLength,
}

impl std::fmt::Display for Measure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Keys => "number of keys",
            Self::Bytes => "size in bytes",
            Self::KeyLength => "longest key in bytes",
            Self::ValueLength => "longest value in bytes",
        })
    }
}

/// The recommended handling of a [`KvError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// Retry the whole transaction after a short delay.
    Retry,
    /// Read again from a fresh snapshot; the old state is gone.
    Expired,
    /// Reduce the request: the same one will always be refused.
    Refused,
    /// An operator must intervene.
    Fatal,
}

impl KvError {
    /// Returns the recommended handling of this error.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::LockTimeout { .. }
            | Self::Deadlock { .. }
            | Self::Busy { .. }
            | Self::Unavailable { .. } => ErrorKind::Retry,
            Self::SnapshotExpired { .. } => ErrorKind::Expired,
            Self::TooLarge { .. } => ErrorKind::Refused,
            Self::Closed
            | Self::WentBack
            | Self::Halted { .. }
            | Self::DiskFull { .. }
            | Self::Cluster { .. }
            | Self::InUse { .. }
            | Self::Format { .. }
            | Self::Corrupted { .. }
            | Self::Storage { .. } => ErrorKind::Fatal,
        }
    }

    /// Returns whether a retry of the same transaction may succeed.
    pub fn is_retryable(&self) -> bool {
        self.kind() == ErrorKind::Retry
    }
}
