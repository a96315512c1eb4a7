//! The ages of snapshots in a store that several processes share, and whose timestamps contain its time. Each process enforces
//! expiry itself: TiKV does not even report that a state was garbage collected.
//!
//! A snapshot's age is the time that has passed in this process, and before that in the cluster. It is never less than the
//! distance between its timestamp and the newest one, because the cluster collects garbage by those.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Clock, Time};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{KvError, Pin, Pins, Timestamp};

/// The bits of a timestamp below its milliseconds since 1970.
pub const LOGICAL_BITS: u32 = 18;

/// Returns the milliseconds since 1970 of a timestamp.
fn milliseconds(timestamp: Timestamp) -> u64 {
    u64::from(timestamp) >> LOGICAL_BITS
}

/// The age of a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Age {
    /// Time at which this process first saw the snapshot.
    since: Time,
    /// Its age at that time.
    before: Duration,
}

/// The ages of snapshots.
#[derive(Debug)]
pub struct Ages {
    max: Duration,
    /// Only its differences count.
    clock: Arc<dyn Clock>,
    cluster_clock: Arc<ClusterClock>,
    /// The greatest timestamp received from the cluster, with its local time.
    newest: Mutex<Option<(Timestamp, Time)>>,
    pins: Pins<()>,
}

impl Ages {
    /// Begins without any timestamp. `source` names the program that issues them, and `clock` only measures how much time passes.
    pub fn new(source: &'static str, max: Duration, pins: usize, clock: Arc<dyn Clock>) -> Self {
        let cluster_clock = Arc::new(ClusterClock::new(source, Arc::clone(&clock)));
        Self { max, clock, cluster_clock, newest: Mutex::default(), pins: Pins::new(pins, max) }
    }

    /// Returns the clock that follows the [noted](Self::note) timestamps.
    pub fn cluster_clock(&self) -> Arc<dyn Clock> {
        self.cluster_clock.clone()
    }

    /// Returns the maximum age of a snapshot.
    pub fn max(&self) -> Duration {
        self.max
    }

    /// Returns the age of a snapshot requested now.
    pub fn young(&self) -> Age {
        Age { since: self.clock.now(), before: Duration::ZERO }
    }

    /// Records a timestamp that the cluster issued after `age` began.
    pub fn note(&self, timestamp: impl Into<u64>, age: Age) {
        let timestamp = Timestamp::from(timestamp.into());
        let mut newest = self.newest.lock();
        if newest.is_none_or(|(known, _)| known < timestamp) {
            *newest = Some((timestamp, age.since));
            self.cluster_clock.set(milliseconds(timestamp));
        }
    }

    /// Records the time of a store that tells it apart from its timestamps, in milliseconds since 1970.
    pub fn note_time(&self, milliseconds: u64) {
        self.cluster_clock.set(milliseconds);
    }

    /// Returns the greatest timestamp that was noted.
    pub fn newest(&self) -> Timestamp {
        self.newest.lock().map(|(newest, _)| newest).unwrap_or_default()
    }

    /// Remembers a snapshot taken here.
    pub fn pin(&self, timestamp: impl Into<u64>, age: Age) {
        if age.before.is_zero() {
            self.pins.add(Pin { timestamp: timestamp.into().into(), taken: age.since, state: () });
        }
    }

    /// Returns the age of the state at `timestamp`; `None` if the cluster is not known to have issued it yet.
    pub fn of(&self, timestamp: impl Into<u64>) -> Option<Age> {
        let timestamp = Timestamp::from(timestamp.into());
        if let Some(pin) = self.pins.find(timestamp) {
            return Some(Age { since: pin.taken, before: Duration::ZERO });
        }
        let (newest, since) = (*self.newest.lock())?;
        let before = milliseconds(newest).saturating_sub(milliseconds(timestamp));
        (timestamp <= newest).then_some(Age { since, before: Duration::from_millis(before) })
    }

    /// Fails if the snapshot has expired.
    pub fn check(&self, timestamp: impl Into<u64>, age: Age) -> Result<(), KvError> {
        let timestamp = Timestamp::from(timestamp.into());
        let here = self.clock.now().since(age.since) + age.before;
        let in_cluster =
            Duration::from_millis(milliseconds(self.newest()).saturating_sub(milliseconds(timestamp)));
        if here.max(in_cluster) > self.max {
            return Err(KvError::SnapshotExpired { timestamp });
        }
        Ok(())
    }
}

// The cluster's time, which its timestamps contain. The wall clock of this process plays no part in it.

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
struct ClusterClock {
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
    fn new(source: &'static str, steady: Arc<dyn Clock>) -> Self {
        Self { source, steady, reading: Mutex::default() }
    }

    /// Takes a time that has just arrived, in milliseconds since 1970. One that has gone back counts as standing still.
    fn set(&self, milliseconds: u64) {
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
    use braid_types::ManualClock;

    use super::*;

    const MAX: Duration = Duration::from_secs(600);

    /// Returns the timestamp of a second of cluster time.
    fn at(second: u64) -> Timestamp {
        ((second * 1000) << 18).into()
    }

    fn ages() -> (Ages, Arc<ManualClock>) {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(5)));
        (Ages::new("PD", MAX, 9, clock.clone()), clock)
    }

    #[test]
    fn a_strange_timestamp_is_as_old_as_the_cluster_says() {
        let (ages, clock) = ages();
        assert_eq!(ages.of(at(1)), None, "nothing is known of the cluster's time");
        ages.note(at(1_000_000), ages.young());
        assert_eq!(ages.of(at(1_000_001)), None);
        let (young, old) = (ages.of(at(999_500)).unwrap(), ages.of(at(999_399)).unwrap());
        assert_eq!(ages.check(at(999_500), young), Ok(()));
        let expired = KvError::SnapshotExpired { timestamp: at(999_399) };
        assert_eq!(ages.check(at(999_399), old), Err(expired));
        clock.advance(Duration::from_secs(100));
        assert_eq!(ages.check(at(999_500), young), Ok(()));
        assert_eq!(ages.of(at(999_500)), Some(young), "and is no younger for being asked for later");
        clock.advance(Duration::from_millis(1));
        assert!(ages.check(at(999_500), young).is_err());
    }

    #[test]
    fn the_clusters_time_never_goes_back() {
        let (ages, clock) = ages();
        ages.note(at(1000), ages.young());
        clock.advance(Duration::from_secs(500));
        ages.note(at(900), ages.young());
        let age = ages.of(at(950)).unwrap();
        clock.advance(Duration::from_secs(51));
        assert!(ages.check(at(950), age).is_err(), "50 seconds old when known, and that 551 seconds ago");
    }

    #[test]
    fn a_snapshot_taken_here_is_as_old_as_it_is_here() {
        let (ages, clock) = ages();
        let age = ages.young();
        ages.note(at(1000), age);
        ages.pin(at(1000), age);
        clock.advance(MAX);
        ages.note(at(1500), ages.young());
        let again = ages.of(at(1000)).unwrap();
        assert_eq!((again, ages.check(at(1000), again)), (age, Ok(())));
        clock.advance(Duration::from_millis(1));
        assert!(ages.check(at(1000), again).is_err());
    }

    #[test]
    fn a_snapshot_expires_by_the_time_that_a_suspended_process_has_missed() {
        let (ages, _) = ages();
        let age = ages.young();
        ages.note(at(1000), age);
        ages.note(at(1601), ages.young());
        assert!(ages.check(at(1000), age).is_err());
    }

    #[test]
    fn a_strangers_snapshot_is_not_made_young_by_a_pin() {
        let (ages, _) = ages();
        ages.note(at(1000), ages.young());
        let age = ages.of(at(500)).unwrap();
        ages.pin(at(500), age);
        assert_eq!(ages.of(at(500)), Some(age));
    }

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
