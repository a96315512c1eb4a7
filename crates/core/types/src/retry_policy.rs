//! How often a request is retried.

use std::time::Duration;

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
