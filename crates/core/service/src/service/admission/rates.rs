//! Rate limits by the generic cell rate algorithm, with a burst of one second's requests.

use std::collections::HashMap;
use std::num::NonZeroU32;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

const BURST: Duration = Duration::from_secs(1);
/// Smallest burst, in requests. One request by REST or S3 can count as several.
const LEAST_BURST: u32 = 4;

pub(super) struct Rates {
    /// Time between two requests; `None` without a limit.
    interval: Option<Duration>,
    /// When each name has its whole burst again.
    refilled: Mutex<HashMap<u64, Instant>>,
}

impl Rates {
    pub(super) fn new(rate: Option<NonZeroU32>) -> Self {
        Self { interval: rate.map(|rate| Duration::from_secs(1) / rate.get()), refilled: Mutex::default() }
    }

    /// Counts a request, unless it is above the rate.
    pub(super) fn take(&self, name: u64) -> bool {
        let Some(interval) = self.interval else { return true };
        let (mut all, now) = (self.refilled.lock(), Instant::now());
        if all.len() == all.capacity() {
            all.retain(|_, refilled| *refilled > now);
            let left = all.len();
            all.reserve(left + 1);
        }
        let refilled = all.entry(name).or_insert(now);
        let next = (*refilled).max(now) + interval;
        let is_allowed = next <= now + BURST.max(interval * LEAST_BURST);
        if is_allowed {
            *refilled = next;
        }
        is_allowed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_lowest_rate_lets_an_upload_through() {
        let rates = Rates::new(NonZeroU32::new(1));
        assert_eq!((0..9).filter(|_| rates.take(7)).count(), 4);
        tokio::time::advance(Duration::from_secs(1)).await;
        assert_eq!((0..9).filter(|_| rates.take(7)).count(), 1);
    }
}
