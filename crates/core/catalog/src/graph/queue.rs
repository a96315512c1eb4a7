//! Priority queue of commits to visit: each once, highest generation first.

use std::collections::{BinaryHeap, HashSet};
use std::sync::Arc;

use braid_packs::Rank;
use braid_types::{Commit, CommitId, Result};

use super::{Commits, rank};

#[derive(Debug)]
struct Waiting {
    rank: Rank,
    commit: Arc<Commit>,
}

impl PartialEq for Waiting {
    fn eq(&self, other: &Self) -> bool {
        self.rank == other.rank
    }
}

impl Eq for Waiting {}

impl PartialOrd for Waiting {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Waiting {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.rank.cmp(&other.rank)
    }
}

/// The queue of a walk.
#[derive(Debug, Default)]
pub(super) struct Queue {
    waiting: BinaryHeap<Waiting>,
    seen: HashSet<CommitId>,
}

impl Queue {
    /// Adds a commit and returns it, unless it was added before.
    pub(super) async fn add(&mut self, commits: &dyn Commits, id: CommitId) -> Result<Option<Arc<Commit>>> {
        if !self.seen.insert(id) {
            return Ok(None);
        }
        let commit = commits.commit(&id).await?;
        self.waiting.push(Waiting { rank: rank(id, &commit), commit: Arc::clone(&commit) });
        Ok(Some(commit))
    }

    /// Takes the commit of the highest rank.
    pub(super) fn take(&mut self) -> Option<(CommitId, Arc<Commit>)> {
        self.waiting.pop().map(|waiting| (waiting.rank.2.0, waiting.commit))
    }

    /// Returns the number of commits that wait.
    pub(super) fn count(&self) -> usize {
        self.waiting.len()
    }

    /// Returns the highest generation in the queue.
    pub(super) fn highest_generation(&self) -> Option<u32> {
        self.waiting.peek().map(|waiting| waiting.rank.0)
    }
}
