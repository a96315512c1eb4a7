//! Failure detection: a worker is lost when the leader has missed its heartbeats for too long.

use std::time::Duration;

use dashmap::DashMap;
use tokio::time::Instant;

use crate::members::{Change, Members, ProcessId};

/// Interval between a worker's heartbeats.
pub(crate) const BEAT_INTERVAL: Duration = Duration::from_secs(1);

/// Time without a heartbeat after which a worker is lost.
pub(crate) const LOST_AFTER: Duration = Duration::from_secs(4);

/// Time of each worker's last heartbeat.
pub(crate) type Beats = DashMap<ProcessId, Instant>;

/// A leader's failure detector. A new leader has received no heartbeats, so it restarts every worker's
/// timeout.
#[derive(Debug)]
pub(crate) struct FailureDetector {
    /// Heartbeats missed before this time do not count.
    since: Instant,
    last_look: Instant,
}

impl FailureDetector {
    pub(crate) fn new(now: Instant) -> Self {
        Self { since: now, last_look: now }
    }

    /// Returns the changes that remove lost workers.
    pub(crate) fn lost(&mut self, members: &Members, beats: &Beats, now: Instant) -> Vec<Change> {
        // If this process was itself paused, it could not receive heartbeats.
        if now - self.last_look > LOST_AFTER / 2 {
            self.since = now;
        }
        self.last_look = now;
        beats.retain(|process, _| members.workers.values().any(|worker| worker.process == *process));
        let last_beat = |process| beats.get(&process).map_or(self.since, |beat| self.since.max(*beat));
        let lost = members.workers.values().filter(|worker| now - last_beat(worker.process) > LOST_AFTER);
        lost.map(|worker| Change::Left { address: worker.address.clone(), process: worker.process }).collect()
    }
}

#[cfg(test)]
mod tests {
    use braid_types::Time;

    use super::*;
    use crate::members::{Command, Worker};

    const TICK: Duration = Duration::from_secs(1);

    fn members(runs: &[u8]) -> Members {
        let mut members = Members::default();
        for run in runs {
            let process = ProcessId([*run; 16]);
            let worker =
                Worker { address: run.to_string(), zone: None, process, has_kv: false, is_draining: false };
            members.apply(&Command { at: Time::default(), change: Change::Joined(worker) });
        }
        members
    }

    fn left(run: u8) -> Change {
        Change::Left { address: run.to_string(), process: ProcessId([run; 16]) }
    }

    #[test]
    fn who_misses_its_beats_is_lost_and_a_new_leader_waits_for_all() {
        let (members, beats, start) = (members(&[1, 2]), Beats::new(), Instant::now());
        beats.insert(ProcessId([9; 16]), start);
        let mut failure_detector = FailureDetector::new(start);
        for tick in 1..=4 {
            assert_eq!(failure_detector.lost(&members, &beats, start + TICK * tick), []);
            beats.insert(ProcessId([1; 16]), start + TICK * tick);
        }
        assert_eq!(failure_detector.lost(&members, &beats, start + TICK * 5), [left(2)]);
        assert!(!beats.contains_key(&ProcessId([9; 16])), "nobody waits for a run that is over");
        let mut next = FailureDetector::new(start + TICK * 60);
        assert_eq!(next.lost(&members, &beats, start + TICK * 61), []);
    }

    #[test]
    fn a_leader_that_was_stopped_itself_blames_nobody() {
        let (members, beats, start) = (members(&[1]), Beats::new(), Instant::now());
        let mut failure_detector = FailureDetector::new(start);
        assert_eq!(failure_detector.lost(&members, &beats, start + TICK * 60), []);
        let lost = (61..=65).map(|tick| failure_detector.lost(&members, &beats, start + TICK * tick).len());
        assert_eq!(lost.collect::<Vec<_>>(), [0, 0, 0, 0, 1]);
    }
}
