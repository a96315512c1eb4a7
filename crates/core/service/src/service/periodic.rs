//! What all periodic tasks share: their pauses and their metric.

use std::time::Duration;

use braid_types::Error;

/// Counts a run of a background task. If it did not run here, another process runs it.
pub fn count(task: &'static str, is_done_here: Result<bool, &Error>) {
    let result = match is_done_here {
        Ok(true) => "done",
        Ok(false) => "elsewhere",
        Err(_) => "failed",
    };
    metrics::counter!("braid_background_runs_total", "task" => task, "result" => result).increment(1);
}

/// Returns between 3/4 and 5/4 of `interval`, so that nodes do not run in lockstep.
pub fn add_jitter(interval: Duration, chance: u16) -> Duration {
    interval.mul_f64(0.75 + 0.5 * f64::from(chance) / f64::from(u16::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_spread_around_the_interval() {
        let minute = Duration::from_secs(60);
        assert_eq!(add_jitter(minute, 0), Duration::from_secs(45));
        assert_eq!(add_jitter(minute, u16::MAX), Duration::from_secs(75));
    }
}
