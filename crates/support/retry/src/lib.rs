//! Retries with exponential backoff and jitter.
//!
//! [`Retries`] is for Braid's errors, which say whether to retry and whether a write may have happened. With [`retry`], the caller decides.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Code, Error, Random, RetryPolicy};

/// Number of URL renewals per transfer: if a fresh URL is rejected too, more will not help. Each failed attempt allows one
/// more, because an upload whose response was lost leaves its address taken.
const RENEWALS: u32 = 2;

/// Pauses that double after each failure.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Backoff {
    /// The pause after the first failure, before jitter.
    pub first: Duration,
    /// The limit of pauses, before jitter.
    pub longest: Duration,
    /// The least and the greatest factor of a pause, so that callers who failed together do not retry together.
    pub jitter: (f64, f64),
}

impl Backoff {
    /// Returns the pause after this many failures in a row. The random number `chance` chooses the jitter.
    #[must_use]
    pub fn compute_pause(self, failures: u32, chance: u32) -> Duration {
        let doubled = self.first.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1)));
        let (least, greatest) = self.jitter;
        let factor = least + (greatest - least) * f64::from(chance) / f64::from(u32::MAX);
        Duration::try_from_secs_f64(doubled.min(self.longest).as_secs_f64() * factor).unwrap_or(Duration::MAX)
    }
}

/// Makes attempts until `is_transient` is false for a result, or the policy allows no more. Returns the last result.
pub async fn retry<T, F: Future<Output = T>>(
    policy: RetryPolicy,
    random: &dyn Random,
    is_transient: impl Fn(&T) -> bool,
    attempt: impl Fn() -> F,
) -> T {
    let mut made = 0;
    loop {
        let result = attempt().await;
        if !is_transient(&result) {
            return result;
        }
        made += 1;
        let Some(delay) = delay(policy, made, u32::from_le_bytes(random.bytes())) else { return result };
        // A response may hold a connection.
        drop(result);
        tokio::time::sleep(delay).await;
    }
}

/// Returns the delay after attempt number `attempt`, counted from 1: between half of the maximum delay
/// and all of it, chosen by `chance`. Returns `None` after the last attempt.
fn delay(policy: RetryPolicy, attempt: u32, chance: u32) -> Option<Duration> {
    let backoff = Backoff { first: policy.first_delay, longest: policy.longest_delay, jitter: (0.5, 1.0) };
    (attempt < policy.attempts).then(|| backoff.compute_pause(attempt, chance))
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
        if self.renewed > RENEWALS + self.made { Err(error) } else { Ok(()) }
    }

    fn next_delay(&mut self, error: &Error) -> Option<Duration> {
        self.made += 1;
        self.unsure |= error.may_have_happened();
        let chance = u32::from_le_bytes(self.random.bytes());
        let delay = delay(self.policy, self.made, chance).filter(|_| error.is_retryable());
        if let Some(delay) = delay {
            tracing::debug!(attempt = self.made, ?delay, code = %error.code(), "trying again after {error}");
        }
        delay
    }

    /// Returns the operation's final error. A final rejection of a known request id settles the outcome.
    /// Otherwise, an earlier attempt whose response was lost leaves the outcome unknown, whatever the last
    /// attempt returned.
    fn final_error(&self, error: Error) -> Error {
        // A server that refuses the credentials has not looked up the request id.
        let is_undecided = error.is_retryable() || error.code() == Code::Unauthenticated;
        if self.unsure && is_undecided { error.that_may_have_happened() } else { error }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use braid_types::SeededRandom;
    use tokio::time::Instant;

    use super::*;

    fn retries() -> Retries {
        let policy = RetryPolicy { attempts: 3, ..RetryPolicy::default() };
        Retries::new(policy, Arc::new(SeededRandom::new(1)))
    }

    /// Returns the times of the attempts of a request that fails this often.
    async fn attempt_times(seed: u64, failures: usize) -> Vec<Duration> {
        let start = Instant::now();
        let times = RefCell::new(Vec::new());
        let attempt = || async {
            times.borrow_mut().push(start.elapsed());
            times.borrow().len()
        };
        let last =
            retry(RetryPolicy::default(), &SeededRandom::new(seed), |made| *made <= failures, attempt).await;
        assert_eq!(last, times.borrow().len());
        times.into_inner()
    }

    #[tokio::test(start_paused = true)]
    async fn attempts_end_with_a_final_result_or_at_the_limit() {
        assert_eq!(attempt_times(1, 0).await, [Duration::ZERO]);
        assert_eq!(attempt_times(1, 2).await.len(), 3);
        assert_eq!(attempt_times(1, 100).await.len(), 6);
    }

    #[tokio::test(start_paused = true)]
    async fn callers_that_fail_together_retry_at_different_times() {
        assert_ne!(attempt_times(1, 5).await, attempt_times(2, 5).await);
    }

    #[test]
    fn waits_double_up_to_the_longest_and_end() {
        let policy = RetryPolicy {
            attempts: 6,
            first_delay: Duration::from_millis(100),
            longest_delay: Duration::from_millis(500),
        };
        let longest: Vec<_> = (1..=6).map(|attempt| delay(policy, attempt, u32::MAX)).collect();
        let expected = [Some(100), Some(200), Some(400), Some(500), Some(500), None];
        assert_eq!(longest, expected.map(|millis| millis.map(Duration::from_millis)));
        assert_eq!(delay(policy, 1, 0), Some(Duration::from_millis(50)));
        let endless = RetryPolicy { attempts: u32::MAX, ..policy };
        assert_eq!(delay(endless, 4_000_000_000, u32::MAX), Some(policy.longest_delay));
    }

    #[test]
    fn a_pause_without_a_limit_does_not_overflow() {
        let backoff = Backoff { first: Duration::MAX, longest: Duration::MAX, jitter: (0.5, 1.5) };
        assert_eq!(backoff.compute_pause(u32::MAX, u32::MAX), Duration::MAX);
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
        assert!(lost.final_error(Error::new(Code::Unauthenticated, "", "")).may_have_happened());
        assert!(!lost.final_error(Error::new(Code::BranchExists, "", "")).may_have_happened());
        assert!(!retries().final_error(unreachable).may_have_happened());
    }
}
