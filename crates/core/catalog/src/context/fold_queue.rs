//! Queue of branches to fold, because their uncommitted changes slow down reads.
//!
//! The queue is only an in-memory hint: a lost entry is added again by the next read or write of the branch.
//!
//! A fold rewrites whole ranges, so it costs about as much for one small directory move as for fifty. It therefore waits
//! for more layers, and is left to the process whose change made it necessary.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use braid_types::{LayerId, limits};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use crate::model::branch_address::BranchAddress;
use crate::record::BranchRecord;
use crate::record::branch::list_sealed_tokens;

/// Maximum number of branches that are due, and of those that are not yet.
const REMEMBERED: usize = 10_000;

/// Number of layers above which a fold cannot wait, and the most that a background fold takes. The rest is room for the changes
/// that arrive while it runs.
pub(crate) const NEARLY_FULL: usize = limits::LAYERS * 3 / 4;

/// Number of uncommitted moves up to which further ones share layers. Each cuts listings into more intervals, so a fold cannot wait
/// beyond half of that.
pub(crate) const MAX_MOVES: usize = 512;

/// How soon a process folds a branch that has many layers, unless another has done it by then.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Urgency {
    /// For a process that has only seen the layers.
    Eventually,
    Soon,
    Now,
}

impl Urgency {
    /// Returns the urgency for the process that wrote this record; `None` if it needs no fold.
    pub(crate) fn of(record: &BranchRecord, fold_layers: usize) -> Option<Self> {
        // Each staged layer costs every reader a read of the store. A move costs it none.
        let is_urgent = record.sealed.len() > NEARLY_FULL
            || record.moves() > MAX_MOVES / 2
            || list_sealed_tokens(&record.sealed).count() > fold_layers;
        record.has_many_layers(fold_layers).then_some(if is_urgent { Self::Now } else { Self::Soon })
    }
}

/// Branches waiting to be folded, without duplicates.
#[derive(Debug, Default)]
pub(crate) struct FoldQueue {
    branches: Mutex<Branches>,
    /// The branches in which a reader had to skip many deletions.
    slowed_by_deletions: Mutex<BTreeSet<BranchAddress>>,
    noted: Notify,
}

#[derive(Debug, Default)]
struct Branches {
    due: BTreeSet<BranchAddress>,
    delayed: BTreeMap<BranchAddress, Delayed>,
}

#[derive(Debug)]
struct Delayed {
    until: Instant,
    /// The branch's oldest layer. Once that is another, the branch was folded, and the delay begins again.
    oldest: Option<LayerId>,
}

impl FoldQueue {
    /// Adds a branch that is due now.
    pub(crate) fn note(&self, branch: &BranchAddress) {
        let Branches { due, delayed } = &mut *self.branches.lock();
        if due.len() < REMEMBERED && !due.contains(branch) {
            delayed.remove(branch);
            due.insert(branch.clone());
            tell(due.len());
            self.noted.notify_one();
        }
    }

    /// Adds a branch in which a reader had to skip many deletions.
    pub(crate) fn note_deletions(&self, branch: &BranchAddress) {
        let mut slowed = self.slowed_by_deletions.lock();
        if slowed.len() < REMEMBERED {
            slowed.insert(branch.clone());
            self.note(branch);
        }
    }

    /// Returns whether that was the case since the last call.
    pub(crate) fn take_deletions(&self, branch: &BranchAddress) -> bool {
        self.slowed_by_deletions.lock().remove(branch)
    }

    /// Adds a branch that has many layers.
    pub(crate) fn note_layers(&self, branch: &BranchAddress, record: &BranchRecord, urgency: Urgency) {
        let delay = match urgency {
            Urgency::Now => return self.note(branch),
            Urgency::Soon => Duration::from_secs(2),
            Urgency::Eventually => Duration::from_secs(10),
        };
        self.delay(branch, record.sealed.first().map(|layer| layer.id), delay);
    }

    fn delay(&self, branch: &BranchAddress, oldest: Option<LayerId>, delay: Duration) {
        let (until, delayed) = (Instant::now() + delay, &mut self.branches.lock().delayed);
        let is_news = match delayed.get(branch) {
            Some(known) => known.oldest != oldest || until < known.until,
            None => delayed.len() < REMEMBERED,
        };
        if is_news {
            delayed.insert(branch.clone(), Delayed { until, oldest });
            self.noted.notify_one();
        }
    }

    /// Waits for a branch that is due and removes it from the queue.
    pub(crate) async fn next(&self) -> BranchAddress {
        loop {
            if let Some(branch) = self.pop() {
                return branch;
            }
            let earliest = self.branches.lock().delayed.values().map(|delayed| delayed.until).min();
            match earliest {
                Some(until) => timeout_at(until, self.noted.notified()).await.unwrap_or_default(),
                None => self.noted.notified().await,
            }
        }
    }

    fn pop(&self) -> Option<BranchAddress> {
        let (now, Branches { due, delayed }) = (Instant::now(), &mut *self.branches.lock());
        let room = REMEMBERED - due.len();
        due.extend(
            delayed.extract_if(.., |_, delayed| delayed.until <= now).take(room).map(|(branch, _)| branch),
        );
        let first = due.pop_first()?;
        tell(due.len());
        Some(first)
    }
}

fn tell(branches: usize) {
    metrics::gauge!("braid_branches_to_fold").set(branches as f64);
}

#[cfg(test)]
mod tests {
    use braid_types::{BranchName, RepositoryName};
    use futures::FutureExt;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_delay_only_shortens_until_the_branch_is_folded() {
        let at = BranchAddress::new(&RepositoryName::new("lake").unwrap(), &BranchName::new("a").unwrap());
        // Each note has the branch's oldest layer and a delay in seconds.
        for (notes, due) in [([(1, 2), (1, 10)], 2), ([(1, 10), (1, 2)], 2), ([(1, 2), (2, 10)], 10)] {
            let (fold_queue, began) = (FoldQueue::default(), Instant::now());
            for (oldest, seconds) in notes {
                fold_queue.delay(&at, Some(LayerId::from_bytes([oldest; 16])), Duration::from_secs(seconds));
            }
            assert_eq!(fold_queue.next().await, at);
            assert_eq!(began.elapsed().as_secs(), due);
        }
    }

    #[tokio::test]
    async fn a_branch_is_given_once_however_often_it_was_noted() {
        let branch = |name: &str| BranchAddress {
            repository: RepositoryName::new("lake").unwrap(),
            branch: BranchName::new(name).unwrap(),
        };
        let fold_queue = FoldQueue::default();
        assert_eq!(fold_queue.next().now_or_never(), None);
        for name in ["b", "a", "b"] {
            fold_queue.note(&branch(name));
        }
        assert_eq!(fold_queue.next().await, branch("a"));
        assert_eq!(fold_queue.next().await, branch("b"));
        assert_eq!(fold_queue.next().now_or_never(), None);
        fold_queue.note(&branch("b"));
        assert_eq!(fold_queue.next().await, branch("b"));
    }
}
