//! The state machine: an installation's workers, administrators' decisions, and the commands that change
//! them. Commands carry the time and ids.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use braid_types::Time;

/// Identifies one run of a worker.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct ProcessId(pub [u8; 16]);

impl fmt::Debug for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// A worker that registered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Worker {
    /// `host:port`, which nodes use to reach and identify it.
    pub address: String,
    /// Its zone, if it reported one.
    pub zone: Option<String>,
    /// Its current run.
    pub process: ProcessId,
    /// Whether it has access to the key-value store, and so computes and runs background tasks.
    pub has_kv: bool,
    /// Whether it is no longer assigned files.
    pub is_draining: bool,
}

/// A change to the workers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Change {
    /// A worker joined or rejoined.
    Joined(Worker),
    /// This run of a worker is over.
    Left { address: String, process: ProcessId },
    /// An administrator takes a worker out of the ring, or back into it.
    Draining { address: String, is_draining: bool },
    /// An administrator takes a coordinator out of the group, or lets it in again.
    Removed { address: String, is_removed: bool },
}

/// A change and the time it was requested.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Command {
    pub(crate) at: Time,
    pub(crate) change: Change,
}

/// All workers, as of an epoch that grows with every change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Members {
    pub(crate) epoch: u64,
    /// The workers, by address.
    pub(crate) workers: BTreeMap<String, Worker>,
    /// Whether administrators drained the worker at each address.
    pub(crate) is_draining: BTreeMap<String, bool>,
    /// Addresses of coordinators that were removed, and do not join by themselves.
    pub(crate) removed_coordinators: BTreeSet<String>,
}

impl Members {
    pub(crate) fn apply(&mut self, command: &Command) {
        if !self.take(&command.change) {
            return;
        }
        // The first epoch is the current time, so that a recreated group has greater epochs than its
        // predecessor.
        self.epoch = match self.epoch {
            0 => command.at.since(Time::from_seconds(0)).as_secs().max(1),
            last => last + 1,
        };
    }

    /// Applies a change and returns whether anything changed.
    fn take(&mut self, change: &Change) -> bool {
        match change {
            Change::Joined(worker) => {
                let decided = self.is_draining.get(&worker.address).copied();
                let worker = Worker { is_draining: decided.unwrap_or(worker.is_draining), ..worker.clone() };
                let known = self.workers.insert(worker.address.clone(), worker.clone());
                known.as_ref() != Some(&worker)
            }
            Change::Left { address, process } => {
                let is_this_run = self.workers.get(address).is_some_and(|worker| worker.process == *process);
                is_this_run && self.workers.remove(address).is_some()
            }
            Change::Draining { address, is_draining } => {
                if let Some(worker) = self.workers.get_mut(address) {
                    worker.is_draining = *is_draining;
                }
                self.is_draining.insert(address.clone(), *is_draining) != Some(*is_draining)
            }
            Change::Removed { address, is_removed: true } => {
                self.removed_coordinators.insert(address.clone())
            }
            Change::Removed { address, is_removed: false } => self.removed_coordinators.remove(address),
        }
    }

    /// Returns the addresses of drained workers that are not running.
    pub(crate) fn stopped(&self) -> impl Iterator<Item = &String> {
        let drained = self.is_draining.iter().filter(|(_, is_draining)| **is_draining);
        drained.map(|(address, _)| address).filter(|address| !self.workers.contains_key(*address))
    }

    /// Returns the workers that cache files.
    pub(crate) fn active(&self) -> impl Iterator<Item = &Worker> {
        self.workers.values().filter(|worker| !worker.is_draining)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn worker(address: &str, run: u8) -> Worker {
        let process = ProcessId([run; 16]);
        Worker { address: address.to_owned(), zone: None, process, has_kv: false, is_draining: false }
    }

    fn left(address: &str, run: u8) -> Change {
        Change::Left { address: address.to_owned(), process: ProcessId([run; 16]) }
    }

    fn draining(address: &str, is_draining: bool) -> Change {
        Change::Draining { address: address.to_owned(), is_draining }
    }

    /// Returns the epoch after each change, relative to the first, and the workers active then.
    fn after(changes: impl IntoIterator<Item = Change>) -> Vec<(u64, String)> {
        let mut members = Members::default();
        let step = |change| {
            members.apply(&Command { at: Time::from_seconds(1_000), change });
            let names: Vec<&str> = members.active().map(|worker| &*worker.address).collect();
            (members.epoch.saturating_sub(1_000), names.join(" "))
        };
        changes.into_iter().map(step).collect()
    }

    #[test]
    fn every_change_has_an_epoch_of_its_own_and_what_changes_nothing_has_none() {
        let steps = [
            (Change::Joined(worker("a", 1)), 0, "a"),
            (Change::Joined(worker("a", 1)), 0, "a"),
            (Change::Joined(worker("b", 2)), 1, "a b"),
            (draining("a", true), 2, "b"),
            (draining("a", true), 2, "b"),
            (draining("a", false), 3, "a b"),
            (left("b", 2), 4, "a"),
            (left("b", 2), 4, "a"),
        ];
        let expected: Vec<_> = steps.iter().map(|(_, epoch, names)| (*epoch, (*names).to_owned())).collect();
        assert_eq!(after(steps.map(|(change, ..)| change)), expected);
    }

    #[test]
    fn a_worker_stays_drained_when_it_is_started_again_and_what_it_remembers_counts_only_without_a_decision()
    {
        let again = |run| Change::Joined(Worker { is_draining: true, ..worker("a", run) });
        let steps = [
            (Change::Joined(worker("a", 1)), 0, "a"),
            (draining("a", true), 1, ""),
            (left("a", 1), 2, ""),
            (Change::Joined(worker("a", 2)), 3, ""),
            (left("a", 2), 4, ""),
            (draining("a", false), 5, ""),
            (again(2), 6, "a"),
        ];
        let expected: Vec<_> = steps.iter().map(|(_, epoch, names)| (*epoch, (*names).to_owned())).collect();
        assert_eq!(after(steps.map(|(change, ..)| change)), expected);
        assert_eq!(after([again(1)]), [(0, String::new())]);
    }

    #[test]
    fn the_end_of_an_earlier_run_does_not_take_out_a_worker_that_is_back() {
        let changes =
            [Change::Joined(worker("a", 1)), Change::Joined(worker("a", 2)), left("a", 1), left("a", 2)];
        let expected = [(0, "a"), (1, "a"), (1, "a"), (2, "")];
        assert_eq!(after(changes), expected.map(|(epoch, names)| (epoch, names.to_owned())));
    }
}
