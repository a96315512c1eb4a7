//! Commit outcomes.

use std::fmt;

use bytes::Bytes;

use crate::{Error, Timestamp};

/// The outcome of a commit.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "only `Committed` means that the writes were done"]
pub enum Outcome {
    /// The writes are durable, and visible from this timestamp on.
    Committed(Timestamp),
    /// Nothing was written, because of another transaction. A new transaction may succeed.
    Conflict(Conflict),
    /// Nothing was written, for a reason other than a conflict.
    Refused(Error),
    /// The writes may have been applied, may still be, or may never be. The text gives the cause.
    Unknown(String),
}

impl Outcome {
    /// Returns the metric label of this outcome.
    pub(crate) fn word(&self) -> &'static str {
        match self {
            Self::Committed(_) => "committed",
            Self::Conflict(_) => "conflict",
            Self::Refused(_) => "refused",
            Self::Unknown(_) => "unknown",
        }
    }
}

/// A conflict between two transactions.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the key '{}' {reason}", key.escape_ascii())]
pub struct Conflict {
    /// One of the keys concerned.
    pub key: Bytes,
    /// The reason.
    pub reason: ConflictReason,
}

/// The reason for a conflict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConflictReason {
    /// The key was written or locked since this transaction read.
    Written,
    /// The key was to be inserted and exists.
    Exists,
    /// A live transaction holds the key.
    Held,
    /// Another client considered this transaction dead or its lock expired, and rolled it back.
    RolledBack,
}

impl fmt::Display for ConflictReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Written => "was written by another transaction",
            Self::Exists => "exists already",
            Self::Held => "is held by another transaction",
            Self::RolledBack => "is no longer locked: the transaction was rolled back by another one",
        })
    }
}
