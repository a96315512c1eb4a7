//! Retries and backoff.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Error, Random};

/// Maximum number of URL renewals per transfer: if a fresh URL is rejected too, more will not help.
const RENEWALS: u32 = 2;

/// Number of attempts and the delays between them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetryPolicy {
    /// Total number of attempts; 1 disables retries.
    pub attempts: u32,
    /// Maximum delay before the second attempt; it doubles with each later attempt.
    pub first_delay: Duration,
    /// Upper bound on any delay.
    pub longest_delay: Duration,
}

impl Default for RetryPolicy {
    fn default() -> Self {
        Self { attempts: 6, first_delay: Duration::from_millis(100), longest_delay: Duration::from_secs(5) }
    }
}

impl RetryPolicy {
    /// Returns the delay after attempt number `attempt`, counted from 1: between half of the maximum delay
    /// and all of it, chosen by `chance`. Returns `None` after the last attempt.
    fn delay(&self, attempt: u32, chance: u32) -> Option<Duration> {
        if attempt >= self.attempts {
            return None;
        }
        let doubled = self.first_delay.saturating_mul(2_u32.saturating_pow(attempt - 1));
        let half = doubled.min(self.longest_delay) / 2;
        let jitter = half.mul_f64(f64::from(chance) / f64::from(u32::MAX));
        Some(half + jitter)
    }
}

/// Retry state of one operation.
#[derive(Debug)]
pub struct Retries {
    policy: RetryPolicy,
    random: Arc<dyn Random>,
    made: u32,
    renewed: u32,
    unsure: bool,
}

impl Retries {
    /// Creates the state before the first attempt.
    pub fn new(policy: RetryPolicy, random: Arc<dyn Random>) -> Self {
        Self { policy, random, made: 0, renewed: 0, unsure: false }
    }

    /// Makes attempts until one succeeds or an error is final.
    pub async fn run<T, F>(mut self, attempt: impl Fn() -> F) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Error>>,
    {
        loop {
            let error = match attempt().await {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            self.after(error).await?;
        }
    }

    /// Waits until the next attempt is due, or returns the operation's final error.
    pub async fn after(&mut self, error: Error) -> Result<(), Error> {
        let delay = self.next_delay(&error).ok_or_else(|| self.final_error(error))?;
        tokio::time::sleep(delay).await;
        Ok(())
    }

    /// Allows another renewal, or returns the operation's final error.
    pub fn renewal(&mut self, error: Error) -> Result<(), Error> {
        self.renewed += 1;
        if self.renewed > RENEWALS { Err(error) } else { Ok(()) }
    }

    fn next_delay(&mut self, error: &Error) -> Option<Duration> {
        self.made += 1;
        self.unsure |= error.may_have_happened();
        let chance = u32::from_le_bytes(self.random.bytes());
        let delay = self.policy.delay(self.made, chance).filter(|_| error.is_retryable());
        if let Some(delay) = delay {
            tracing::debug!(attempt = self.made, ?delay, code = %error.code(), "trying again after {error}");
        }
        delay
    }

    /// Returns the operation's final error. A final rejection of a known request id settles the outcome.
    /// Otherwise, an earlier attempt whose response was lost leaves the outcome unknown, whatever the last
    /// attempt returned.
    fn final_error(&self, error: Error) -> Error {
        if self.unsure && error.is_retryable() { error.that_may_have_happened() } else { error }
    }
}

#[cfg(test)]
mod tests {
    use braid_types::{Code, SeededRandom};

    use super::*;

    fn retries() -> Retries {
        let policy = RetryPolicy { attempts: 3, ..RetryPolicy::default() };
        Retries::new(policy, Arc::new(SeededRandom::new(1)))
    }

    #[test]
    fn waits_double_up_to_the_longest_and_end() {
        let policy = RetryPolicy {
            attempts: 6,
            first_delay: Duration::from_millis(100),
            longest_delay: Duration::from_millis(500),
        };
        let longest: Vec<_> = (1..=6).map(|attempt| policy.delay(attempt, u32::MAX)).collect();
        let expected = [Some(100), Some(200), Some(400), Some(500), Some(500), None];
        assert_eq!(longest, expected.map(|millis| millis.map(Duration::from_millis)));
        assert_eq!(policy.delay(1, 0), Some(Duration::from_millis(50)));
        let endless = RetryPolicy { attempts: u32::MAX, ..policy };
        assert_eq!(endless.delay(4_000_000_000, u32::MAX), Some(policy.longest_delay));
    }

    #[test]
    fn only_retryable_errors_are_tried_again() {
        assert!(retries().next_delay(&Error::new(Code::Busy, "", "")).is_some());
        assert!(retries().next_delay(&Error::new(Code::BranchExists, "", "")).is_none());
    }

    #[test]
    fn a_lost_reply_leaves_doubt_until_the_server_decides() {
        let mut lost = retries();
        lost.next_delay(&Error::new(Code::OutcomeUnknown, "", ""));
        let unreachable = Error::new(Code::Unavailable, "", "connection refused");
        assert!(lost.final_error(unreachable.clone()).may_have_happened());
        assert!(!lost.final_error(Error::new(Code::BranchExists, "", "")).may_have_happened());
        assert!(!retries().final_error(unreachable).may_have_happened());
    }
}
