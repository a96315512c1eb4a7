//! Queue of branches to fold, because their uncommitted changes slow down reads.
//!
//! The queue is only an in-memory hint: a lost entry is added again by the next read or write of the branch.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::branch_address::BranchAddress;

/// Maximum number of queued branches.
const REMEMBERED: usize = 10_000;

/// Branches waiting to be folded, without duplicates.
#[derive(Debug, Default)]
pub(crate) struct FoldQueue {
    branches: Mutex<BTreeSet<BranchAddress>>,
    noted: Notify,
}

impl FoldQueue {
    /// Adds a branch.
    pub(crate) fn note(&self, branch: &BranchAddress) {
        let mut branches = self.branches.lock();
        if branches.len() < REMEMBERED && !branches.contains(branch) {
            branches.insert(branch.clone());
            tell(branches.len());
            self.noted.notify_one();
        }
    }

    /// Waits for a branch and removes it from the queue.
    pub(crate) async fn next(&self) -> BranchAddress {
        loop {
            if let Some(branch) = self.pop() {
                return branch;
            }
            self.noted.notified().await;
        }
    }

    fn pop(&self) -> Option<BranchAddress> {
        let mut branches = self.branches.lock();
        let first = branches.pop_first()?;
        tell(branches.len());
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
