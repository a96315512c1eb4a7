//! The ages of snapshots in a store that several processes share, and whose timestamps contain its time. Each process enforces
//! expiry itself: TiKV does not even report that a state was garbage collected.
//!
//! A snapshot's age is the time that has passed in this process, and before that in the cluster. It is never less than the
//! distance between its timestamp and the newest one, because the cluster collects garbage by those.

mod clock;

pub use clock::SteadyClock;

use crate::{KvError, Pin, Pins, Timestamp};
use braid_types::{Clock, Time};
use clock::ClusterClock;
use parking_lot::Mutex;
use std::{sync::Arc, time::Duration};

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

#[cfg(test)]
mod tests {
    use super::*;
    use braid_types::ManualClock;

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
}
