//! Simulated request latency.

use std::time::Duration;

/// Maximum latency, as a multiple of the median.
const LONGEST: f64 = 20.0;

/// Returns the latency for a random draw `chance` (0 to 1) and the given `median`. The 99th percentile is 2.5
/// times the median, and the 99.9th is 6 times.
pub(crate) fn wait(median: Duration, chance: f64) -> Duration {
    let tail = 0.25 * (0.5 / (1.0 - chance)).sqrt();
    median.mul_f64((0.75 + tail).min(LONGEST))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_wait_the_median_and_few_much_longer() {
        let at = |chance| wait(Duration::from_millis(100), chance).as_millis();
        assert_eq!([at(0.0), at(0.5), at(0.99), at(0.999), at(1.0)], [92, 100, 251, 634, 2000]);
        assert_eq!(wait(Duration::ZERO, 0.9), Duration::ZERO);
    }
}
