//! Client errors.

use std::fmt;
use std::time::Duration;

use bytes::Bytes;

use crate::Timestamp;
use crate::proto::kvrpcpb::KeyError;

/// A client error. The failed operation has changed nothing visible to readers, except for
/// [`Client::destroy_range`](crate::Client::destroy_range), which may be partly done and can be retried.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The cluster sent no usable response before the operation's deadline.
    #[error("'{operation}' timed out after {allowed:?}: {cause}")]
    Deadline {
        /// The operation.
        operation: &'static str,
        /// The time allowed.
        allowed: Duration,
        /// The last failure.
        cause: String,
    },
    /// Another live transaction held the key for the whole wait.
    #[error("the key '{}' stayed locked by the transaction {holder} for {waited:?}", key.escape_ascii())]
    Locked {
        /// The key.
        key: Bytes,
        /// The start of the transaction that holds it.
        holder: Timestamp,
        /// Time spent waiting.
        waited: Duration,
    },
    /// Waiting for the key would have created a cycle of waiting transactions.
    #[error("deadlock on the key '{}': its holder is waiting for this transaction", key.escape_ascii())]
    Deadlock {
        /// The key.
        key: Bytes,
    },
    /// The transaction exceeds a limit.
    #[error("the {what} of the transaction is {size}, over the limit of {limit}")]
    TooLarge {
        /// The measured quantity.
        what: Measure,
        /// The actual size.
        size: usize,
        /// The maximum size.
        limit: usize,
    },
    /// The transaction is too old to write.
    #[error("the transaction {start} is {age:?} old, over the limit of {limit:?}")]
    TooOld {
        /// Its start.
        start: Timestamp,
        /// Its age.
        age: Duration,
        /// The maximum age.
        limit: Duration,
    },
    /// A store or PD refused the request, and a retry would not help.
    #[error("'{call}' was refused: {reason}")]
    Refused {
        /// Name of the call.
        call: &'static str,
        /// The server's reason.
        reason: String,
    },
    /// A response violates the protocol.
    #[error("invalid response to '{call}': {what}")]
    Malformed {
        /// Name of the call.
        call: &'static str,
        /// Description of the violation.
        what: String,
    },
    /// An address leads to another cluster.
    #[error("'{address}' belongs to the cluster {found}, not to the cluster {expected}")]
    WrongCluster {
        /// The server's address.
        address: String,
        /// Id of this client's cluster.
        expected: u64,
        /// The cluster id in the response.
        found: u64,
    },
    /// The cluster has no such keyspace, or it is not in use.
    #[error("the cluster has no keyspace '{name}': {reason}")]
    NoKeyspace {
        /// Name of the keyspace.
        name: String,
        /// The reason it cannot be used.
        reason: String,
    },
    /// The client works without a keyspace, and the cluster stores keys in keyspaces only.
    #[error("the cluster stores keys in keyspaces (storage.api-version is 2): name one")]
    KeyspaceNeeded,
    /// The client works in a keyspace, but the cluster's stores do not support keyspaces.
    #[error("the stores of the cluster have no keyspaces (storage.api-version is 1): omit the keyspace")]
    KeyspacesUnsupported,
    /// A setting is invalid.
    #[error("the setting '{setting}' cannot be used: {reason}")]
    Setting {
        /// Name of the setting.
        setting: &'static str,
        /// The reason.
        reason: String,
    },
    /// The client was closed.
    #[error("the client is closed")]
    Closed,
}

impl Error {
    /// Converts a non-retryable key error.
    pub(crate) fn refused(call: &'static str, error: &KeyError) -> Self {
        // Stores report these two only as debug text.
        match &error.abort {
            words if words.contains("InvalidKeyMode") => Self::KeyspaceNeeded,
            words if words.contains("ApiVersionNotMatched") => Self::KeyspacesUnsupported,
            words if !words.is_empty() => Self::Refused { call, reason: words.clone() },
            _ if !error.retryable.is_empty() => Self::Refused { call, reason: error.retryable.clone() },
            _ => Self::Refused { call, reason: format!("{error:?}") },
        }
    }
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

impl fmt::Display for Measure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Keys => "number of keys",
            Self::Bytes => "size in bytes",
            Self::KeyLength => "longest key in bytes",
            Self::ValueLength => "longest value in bytes",
        })
    }
}
