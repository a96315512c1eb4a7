//! Estimation of a store's usual latency.

use std::time::Duration;

use parking_lot::Mutex;

/// The share of responses that arrive within the estimate.
const QUANTILE: f64 = 0.95;

/// Maximum relative change of the estimate per response.
const STEP: f64 = 0.1;

/// Lower bound of the estimate. Waiting less gains nothing.
const SHORTEST: Duration = Duration::from_millis(2);

/// The initial estimate.
const FIRST: Duration = Duration::from_millis(250);

/// A running estimate of the 95th percentile of latency. It stores no samples.
#[derive(Debug)]
pub(super) struct Latency(Mutex<f64>);

impl Default for Latency {
    fn default() -> Self {
        Self(Mutex::new(FIRST.as_secs_f64()))
    }
}

impl Latency {
    /// Updates the estimate with a response that took `time`.
    pub(super) fn learn(&self, time: Duration) {
        let mut estimate = self.0.lock();
        let change = if time.as_secs_f64() > *estimate { QUANTILE } else { QUANTILE - 1.0 };
        *estimate = SHORTEST.as_secs_f64().max(*estimate * (1.0 + STEP * change));
    }

    /// Returns the estimated 95th percentile.
    pub(super) fn usual(&self) -> Duration {
        Duration::from_secs_f64(*self.0.lock())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One response in 20 takes 100 ms longer than the rest, and one in 100 a second longer.
    fn usual_after(answers: u64, median: u64) -> Duration {
        let latency = Latency::default();
        for number in 0..answers {
            let extra = match number {
                number if number % 100 == 7 => 1000,
                number if number % 20 == 3 => 100,
                _ => number % 10,
            };
            latency.learn(Duration::from_millis(median + extra));
        }
        latency.usual()
    }

    #[test]
    fn the_estimate_finds_the_slow_end_of_the_usual() {
        for median in [5, 30] {
            let usual = usual_after(3000, median).as_millis();
            assert!((median.into()..=u128::from(median) + 100).contains(&usual), "{usual} ms for {median}");
        }
    }

    #[test]
    fn it_never_falls_to_nothing() {
        let latency = Latency::default();
        (0..10_000).for_each(|_| latency.learn(Duration::ZERO));
        assert_eq!(latency.usual(), SHORTEST);
    }
}
