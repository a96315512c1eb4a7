//! Failures of a single attempt, and whether they are retryable.

use tokio::task::JoinError;

use crate::Error;
use crate::retry::Pause;

/// Failure of one attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    /// Another attempt may succeed.
    Transient(TransientError),
    /// Another attempt would fail, too.
    Permanent(Error),
}

/// A retryable failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TransientError {
    /// Delay before the next attempt.
    pub(crate) pause: Pause,
    /// Cause, for messages.
    pub(crate) cause: String,
    /// The request may have been executed, or may still be.
    pub(crate) unsure: bool,
    /// The response exceeded the client's limit: request less at once.
    pub(crate) oversized: bool,
}

impl Failure {
    /// Creates a transient failure without side effects.
    pub(crate) fn transient(cause: impl Into<String>) -> Self {
        Self::Transient(TransientError::new(Pause::Growing, cause))
    }

    /// Creates the failure of a lookup that panicked or whose runtime shut down.
    pub(crate) fn interrupted(_: &JoinError) -> Self {
        Self::transient("it was interrupted")
    }

    /// Returns whether the request may have been executed, or may still be.
    pub(crate) fn is_unsure(&self) -> bool {
        matches!(self, Self::Transient(error) if error.unsure)
    }
}

impl TransientError {
    /// Creates an error without side effects.
    pub(crate) fn new(pause: Pause, cause: impl Into<String>) -> Self {
        Self { pause, cause: cause.into(), unsure: false, oversized: false }
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Permanent(error)
    }
}
