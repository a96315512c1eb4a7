//! The cluster's time, which its timestamps contain. The wall clock of this process plays no part in it.

use braid_types::{Clock, Time};
use parking_lot::Mutex;
use std::{sync::Arc, time::Duration};
use tokio::time::Instant;

/// By how much the clock may be ahead of a new timestamp without going back to it. PD advances its time in steps, and its
/// responses take a while.
const SLACK: Duration = Duration::from_secs(1);

/// Time after the last timestamp at which the clock stands still, so that nothing expires by this process's timer alone. It exceeds the
/// time for which permissions are cached, and the pauses between the background tasks that fetch timestamps.
const LONGEST_ESTIMATE: Duration = Duration::from_secs(15);

/// Time without an advance of the timestamps after which they count as standing still. They never go back, so they stand after their
/// machine was ahead, until the right time has caught up.
const STANDING: Duration = Duration::from_secs(5);

/// The time since its creation, as a clock that nobody can set.
#[derive(Debug)]
pub struct SteadyClock(Instant);

impl SteadyClock {
    /// Starts the clock.
    pub fn start() -> Self {
        Self(Instant::now())
    }
}

impl Clock for SteadyClock {
    fn now(&self) -> Time {
        Time::default().plus(self.0.elapsed())
    }
}

/// The time of the newest timestamp, plus what has passed since it arrived.
#[derive(Debug)]
pub(super) struct ClusterClock {
    source: &'static str,
    steady: Arc<dyn Clock>,
    reading: Mutex<Reading>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Reading {
    /// The time of the newest timestamp.
    newest: Time,
    /// One moment by both clocks.
    cluster: Time,
    steady: Time,
    /// The time of the last timestamp that showed an advance, and its arrival by the steady clock.
    advanced: (Time, Time),
    /// The time from that arrival to the newest.
    without_advance: Duration,
}

impl Reading {
    fn cluster_time_at(self, steady: Time) -> Time {
        self.cluster.plus(steady.since(self.steady)).min(self.newest.plus(LONGEST_ESTIMATE))
    }
}

impl ClusterClock {
    pub(super) fn new(source: &'static str, steady: Arc<dyn Clock>) -> Self {
        Self { source, steady, reading: Mutex::default() }
    }

    /// Takes a time that has just arrived, in milliseconds since 1970. One that has gone back counts as standing still.
    pub(super) fn set(&self, milliseconds: u64) {
        let mut reading = self.reading.lock();
        let cluster = Time::default().plus(Duration::from_millis(milliseconds)).max(reading.newest);
        let steady = self.steady.now();
        reading.newest = cluster;
        if !(cluster..cluster.plus(SLACK)).contains(&reading.cluster_time_at(steady)) {
            (reading.cluster, reading.steady) = (cluster, steady);
        }
        // PD adds a millisecond when it runs out of numbers, which is no advance.
        if cluster >= reading.advanced.0.plus(SLACK) {
            reading.advanced = (cluster, steady);
        }
        let before = reading.without_advance;
        reading.without_advance = steady.since(reading.advanced.1);
        if before < STANDING && reading.without_advance >= STANDING {
            tracing::warn!(
                time = %cluster.whole_seconds(),
                "{}'s clock stands still, probably because its machine was ahead. It runs again at this time. If that is far off, \
                 restore a backup into a new cluster",
                self.source
            );
        }
    }
}

impl Clock for ClusterClock {
    fn now(&self) -> Time {
        self.reading.lock().cluster_time_at(self.steady.now())
    }

    fn standing_for(&self) -> Option<Duration> {
        Some(self.reading.lock().without_advance).filter(|time| *time >= STANDING)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use braid_types::ManualClock;

    #[test]
    fn it_follows_the_timestamps_and_runs_on_between_them() {
        let steady = Arc::new(ManualClock::at(Time::from_seconds(5)));
        let clock = ClusterClock::new("PD", steady.clone());
        let after = |passed: u64, timestamp: Option<u64>| {
            steady.advance(Duration::from_millis(passed));
            timestamp.into_iter().for_each(|millis| clock.set(millis));
            clock.now().since(Time::default()).as_millis()
        };
        assert_eq!(after(0, Some(1_000_000)), 1_000_000);
        assert_eq!(after(40, None), 1_000_040);
        assert_eq!(after(0, Some(1_000_001)), 1_000_040, "it does not go back by the steps of PD");
        assert_eq!(after(0, Some(2_000_000)), 2_000_000, "this process was suspended");
        assert_eq!(after(80_000, None), 2_015_000, "its own timer counts only for a while");
        assert_eq!(after(0, Some(2_000_001)), 2_000_001, "the cluster has the last word");
        assert_eq!(clock.standing_for(), Some(Duration::from_secs(80)));
        assert_eq!(after(0, Some(1_500_000)), 2_000_001, "it does not follow a clock that was set back");
        after(9_000, Some(2_009_000));
        after(60_000, None);
        assert_eq!(clock.standing_for(), None, "without timestamps, nothing is known");
    }
}
