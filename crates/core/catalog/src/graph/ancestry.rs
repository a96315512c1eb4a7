//! The ancestors of a commit. Only unpacked ones are read.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use braid_packs::{Graph, Position, Rank};
use braid_types::{Commit, CommitId, Result};

use super::Commits;

/// A commit and its ancestors.
#[derive(Debug, Default)]
pub(crate) struct Ancestry {
    /// Unpacked ancestors.
    pub(crate) unpacked: BTreeSet<Rank>,
    /// Packed ancestors from which all other packed ones are reachable.
    pub(crate) frontier: Vec<Position>,
}

/// Returns a commit's rank. Walks visit commits by descending rank.
pub(crate) fn rank(id: CommitId, commit: &Commit) -> Rank {
    (commit.generation, commit.time.seconds, Reverse(id))
}

impl Ancestry {
    pub(crate) async fn of(
        commits: &dyn Commits,
        graph: &Graph,
        start: CommitId,
        first_parent: bool,
    ) -> Result<Self> {
        let (mut ancestry, mut waiting) = (Self::default(), vec![start]);
        let followed = if first_parent { 1 } else { usize::MAX };
        while let Some(id) = waiting.pop() {
            if let Some(position) = graph.position(&id) {
                ancestry.frontier.push(position);
                continue;
            }
            let commit = commits.commit(&id).await?;
            if ancestry.unpacked.insert(rank(id, &commit)) {
                waiting.extend(commit.parents.iter().take(followed));
            }
        }
        Ok(ancestry)
    }

    /// Returns the common ancestor of the highest rank.
    pub(crate) fn merge_base(&self, other: &Self, graph: &Graph) -> Option<CommitId> {
        let packed = graph.merge_base(&self.frontier, &other.frontier).map(|base| graph.rank(base));
        let best = self.unpacked.intersection(&other.unpacked).copied().chain(packed).max();
        best.map(|(_, _, Reverse(id))| id)
    }
}
