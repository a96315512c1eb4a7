//! Retries: operation deadlines and the delays between attempts.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::failure::Failure;
use crate::{Error, Settings, meters};

/// Attempts without a delay before [`Pause::None`] is delayed like the others. Servers that contradict each other must not
/// be flooded.
const UNPAUSED: u32 = 4;
/// Longest delay between two checks of a lock that another transaction holds.
const LOCK_PAUSE: Duration = Duration::from_millis(100);

/// Random numbers for delays, reproducible by their seed.
#[derive(Debug)]
pub(crate) struct Jitter(AtomicU64);

impl Jitter {
    pub(crate) fn new(seed: u64) -> Self {
        Self(AtomicU64::new(seed))
    }

    /// Returns the next number, by splitmix64 (Steele, Lea and Flood, "Fast splittable pseudorandom number
    /// generators").
    fn next(&self) -> u64 {
        const STEP: u64 = 0x9E37_79B9_7F4A_7C15;
        let state = self.0.fetch_add(STEP, Ordering::Relaxed).wrapping_add(STEP);
        let mixed = (state ^ state >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ mixed >> 31
    }

    /// Returns a delay between half of `pause` and all of it.
    fn apply(&self, pause: Duration) -> Duration {
        let half = pause / 2;
        let nanos = u64::try_from(half.as_nanos()).unwrap_or(u64::MAX).max(1);
        half + Duration::from_nanos(self.next() % nanos)
    }
}

/// Exponential backoff with jitter, shared by all operations of a client.
#[derive(Clone, Debug)]
pub(crate) struct Backoff {
    base: Duration,
    cap: Duration,
    jitter: Arc<Jitter>,
}

impl Backoff {
    pub(crate) fn new(settings: &Settings, seed: u64) -> Self {
        let jitter = Arc::new(Jitter::new(seed));
        Self { base: settings.backoff_base, cap: settings.backoff_cap, jitter }
    }

    /// Returns the budget of a new operation that may take `allowed`.
    pub(crate) fn budget(&self, operation: &'static str, allowed: Duration) -> RetryBudget {
        let (backoff, deadline) = (self.clone(), Instant::now() + allowed);
        RetryBudget { backoff, operation, allowed, deadline, failures: 0, unpaused: 0 }
    }
}

/// Delay before the next attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pause {
    /// No delay: the failure indicated what to change.
    None,
    /// Exponential backoff.
    Growing,
    /// Exponential backoff that begins at a fifth of the longest delay, for an overloaded server.
    Overload,
    /// Exponential backoff with this minimum.
    AtLeast(Duration),
}

/// Deadline and retry state of one operation.
#[derive(Debug)]
pub(crate) struct RetryBudget {
    backoff: Backoff,
    operation: &'static str,
    allowed: Duration,
    deadline: Instant,
    failures: u32,
    unpaused: u32,
}

impl RetryBudget {
    /// Returns a budget for a concurrent part of the operation, with the same deadline and its own backoff.
    pub(crate) fn part(&self) -> Self {
        Self { backoff: self.backoff.clone(), failures: 0, unpaused: 0, ..*self }
    }

    /// Returns the time left until the deadline.
    pub(crate) fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }

    /// Returns the timeout for the next call, at most `most`.
    pub(crate) fn call(&self, most: Duration) -> Duration {
        self.left().min(most)
    }

    /// Waits before the next attempt.
    ///
    /// # Errors
    /// [`Error::Deadline`] with `cause` when the deadline leaves no time for another attempt.
    pub(crate) async fn pause(&mut self, pause: Pause, cause: &str) -> Result<(), Error> {
        let pause = self.next_pause(pause);
        metrics::counter!(meters::RETRIES, "operation" => self.operation).increment(1);
        if pause >= self.left() {
            return Err(self.exhausted(cause));
        }
        tracing::debug!(operation = self.operation, ?pause, cause, "trying again");
        sleep(pause).await;
        Ok(())
    }

    /// Waits before the next attempt, if the failure allows one.
    ///
    /// # Errors
    /// A permanent failure, or [`Error::Deadline`].
    pub(crate) async fn after(&mut self, failure: Failure) -> Result<(), Error> {
        match failure {
            Failure::Permanent(error) => Err(error),
            Failure::Transient(error) if error.oversized => Err(self.too_much(error.cause)),
            Failure::Transient(error) => self.pause(error.pause, &error.cause).await,
        }
    }

    /// Waits, up to `most`, for a lock of another transaction that expires in `end` unless its holder extends it. Returns
    /// `false` when no time is left.
    pub(crate) async fn wait_for_lock(&mut self, end: Duration, most: Duration) -> bool {
        metrics::counter!(meters::LOCK_WAITS, "operation" => self.operation).increment(1);
        let pause = self.next_pause(Pause::Growing).min(LOCK_PAUSE).min(end);
        let left = self.left().min(most);
        sleep(pause.min(left)).await;
        pause < left
    }

    /// Returns the error for a missed deadline.
    pub(crate) fn exhausted(&self, cause: &str) -> Error {
        Error::Deadline { operation: self.operation, allowed: self.allowed, cause: cause.to_owned() }
    }

    /// Returns the error for a response that is too large and cannot be split.
    pub(crate) fn too_much(&self, cause: String) -> Error {
        Error::Refused { call: self.operation, reason: cause }
    }

    fn next_pause(&mut self, pause: Pause) -> Duration {
        if pause == Pause::None && self.unpaused < UNPAUSED {
            self.unpaused += 1;
            return Duration::ZERO;
        }
        let grown = self.backoff.base.saturating_mul(1 << self.failures.min(20)).min(self.backoff.cap);
        self.failures += 1;
        let growing = self.backoff.jitter.apply(grown);
        match pause {
            Pause::AtLeast(least) => growing.max(least),
            Pause::Overload => growing.max(self.backoff.cap / 5),
            Pause::None | Pause::Growing => growing,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn budget(allowed: Duration) -> RetryBudget {
        let settings = Settings {
            backoff_base: Duration::from_millis(8),
            backoff_cap: Duration::from_millis(100),
            ..Settings::default()
        };
        Backoff::new(&settings, 1).budget("test", allowed)
    }

    #[test]
    fn pauses_double_up_to_their_cap_and_half_of_each_is_random() {
        let mut budget = budget(Duration::from_secs(1));
        for whole in [8, 16, 32, 64, 100, 100] {
            let pause = budget.next_pause(Pause::Growing);
            let whole = Duration::from_millis(whole);
            assert!(pause >= whole / 2 && pause < whole, "{pause:?} of {whole:?}");
        }
    }

    #[test]
    fn a_few_tries_need_no_pause_then_they_do() {
        let mut budget = budget(Duration::from_secs(1));
        for _ in 0..UNPAUSED {
            assert_eq!(budget.next_pause(Pause::None), Duration::ZERO);
        }
        assert!(!budget.next_pause(Pause::None).is_zero());
        assert!(budget.next_pause(Pause::Overload) >= Duration::from_millis(20));
        assert!(budget.next_pause(Pause::AtLeast(Duration::from_millis(70))) >= Duration::from_millis(70));
    }

    #[tokio::test(start_paused = true)]
    async fn what_takes_too_long_ends_with_its_cause() {
        let mut budget = budget(Duration::from_millis(30));
        let error = loop {
            if let Err(error) = budget.pause(Pause::Growing, "no leader").await {
                break error;
            }
        };
        let allowed = Duration::from_millis(30);
        assert_eq!(error, Error::Deadline { operation: "test", allowed, cause: "no leader".into() });
    }

    #[tokio::test(start_paused = true)]
    async fn a_lock_is_waited_for_until_its_end_or_ours() {
        let mut budget = budget(Duration::from_millis(30));
        let began = Instant::now();
        assert!(budget.wait_for_lock(Duration::from_millis(1), Duration::MAX).await);
        assert!(began.elapsed() <= Duration::from_millis(2));
        while budget.wait_for_lock(Duration::from_secs(1), Duration::MAX).await {}
        assert!(began.elapsed() <= Duration::from_millis(32));
    }

    #[test]
    fn equal_seeds_pause_equally() {
        let numbers = |seed| {
            let jitter = Jitter::new(seed);
            [jitter.next(), jitter.next(), jitter.next()]
        };
        assert_eq!(numbers(7), numbers(7));
        assert_ne!(numbers(7), numbers(8));
    }
}
