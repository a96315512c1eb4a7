//! Retries of operations whose transaction lost a race.

use std::time::Duration;

use braid_kv::{Outcome, Timestamp, Transaction};
use braid_retry::Backoff;
use braid_types::{Code, Error, Result};

use crate::context::Context;

const BACKOFF: Backoff =
    Backoff { first: Duration::from_millis(2), longest: Duration::from_millis(128), jitter: (0.0, 1.0) };

/// Outcome of an attempt that did not fail.
#[derive(Debug)]
#[must_use]
pub enum Attempt<T> {
    /// The operation completed, now or earlier.
    Done(T),
    /// The operation had no effect: another transaction committed first.
    LostRace(Error),
}

impl<T> Attempt<T> {
    /// Converts the value of a finished attempt. A lost race stays as it is.
    pub fn map<U>(self, made: impl FnOnce(T) -> U) -> Attempt<U> {
        match self {
            Self::Done(value) => Attempt::Done(made(value)),
            Self::LostRace(lost) => Attempt::LostRace(lost),
        }
    }

    /// Returns whether the attempt has finished, and not lost a race.
    pub fn is_done(&self) -> bool {
        matches!(self, Self::Done(_))
    }

    /// Converts the outcome to a result, for callers that do not retry.
    pub fn into_result(self) -> Result<T> {
        match self {
            Self::Done(value) => Ok(value),
            Self::LostRace(lost) => Err(lost),
        }
    }
}

/// Treats an unknown outcome as a lost race. For idempotent operations only.
pub fn repeat_if_unknown<T>(attempt: Result<Attempt<T>>) -> Result<Attempt<T>> {
    match attempt {
        Err(unknown) if unknown.code() == Code::OutcomeUnknown => Ok(Attempt::LostRace(unknown)),
        attempt => attempt,
    }
}

/// Retries until an attempt completes, and returns its result.
///
/// # Errors
/// The error of a failed attempt, or the last conflict after too many lost races.
pub async fn retry<T, F>(context: &Context, attempt: impl Fn() -> F) -> Result<T>
where
    F: Future<Output = Result<Attempt<T>>>,
{
    let mut attempts = Attempts::new(context);
    loop {
        match attempt().await? {
            Attempt::Done(value) => return Ok(value),
            Attempt::LostRace(lost) => attempts.again(context, lost).await?,
        }
    }
}

/// Commits a transaction.
///
/// # Errors
/// [`Code::OutcomeUnknown`] when it may have been committed; any other error when it was not.
pub async fn finish(txn: Box<dyn Transaction>, subject: &str) -> Result<Attempt<()>> {
    Ok(finish_at(txn, subject).await?.map(|_| ()))
}

/// Commits a transaction and returns its commit timestamp.
///
/// # Errors
/// Same as [`finish`].
pub(crate) async fn finish_at(txn: Box<dyn Transaction>, subject: &str) -> Result<Attempt<Timestamp>> {
    attempt_of(txn.commit().await, subject)
}

/// Converts the outcome of a commit, with the errors of [`finish`].
pub(crate) fn attempt_of(outcome: Outcome, subject: &str) -> Result<Attempt<Timestamp>> {
    match outcome {
        Outcome::Committed(at) => Ok(Attempt::Done(at)),
        Outcome::Conflict(conflict) => Ok(Attempt::LostRace(conflict.into())),
        Outcome::Refused(error) => Err(error.into()),
        Outcome::Unknown(reason) => {
            let message = format!("outcome unknown for '{subject}': {reason}");
            Err(Error::new(Code::OutcomeUnknown, subject, message))
        }
    }
}

/// Retry state of one operation.
#[derive(Debug)]
pub struct Attempts {
    left: u32,
    made: u32,
}

impl Attempts {
    /// Begins an operation that has as many attempts as the settings allow.
    pub fn new(context: &Context) -> Self {
        Self { left: context.settings.attempts, made: 0 }
    }

    /// Backs off after a lost race, or returns `lost` if no attempts are left.
    pub async fn again(&mut self, context: &Context, lost: Error) -> Result<()> {
        if self.left == 0 {
            return Err(lost);
        }
        self.left -= 1;
        self.made += 1;
        metrics::counter!("braid_transactions_retried_total").increment(1);
        let chance = u32::from_be_bytes(context.random().bytes());
        tokio::time::sleep(BACKOFF.compute_pause(self.made, chance)).await;
        Ok(())
    }
}

/// Returns the error for a lost race.
pub fn build_lost_race_error(subject: &str) -> Error {
    Error::new(
        Code::Conflict,
        subject,
        format!("'{subject}' was changed by another request at the same time"),
    )
}
