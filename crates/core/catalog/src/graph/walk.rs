//! Backward traversal of history from a commit.

use std::collections::HashSet;
use std::sync::Arc;

use braid_types::{Commit, CommitId, Result};

use super::Commits;
use super::queue::Queue;

/// Visits a commit and its ancestors, each once, every commit before its parents.
#[derive(Debug)]
pub(crate) struct Walk {
    queue: Queue,
    first_parent: bool,
    /// The commits in the queue that a base reaches.
    excluded: HashSet<CommitId>,
}

impl Walk {
    /// Starts a walk at `start`. With `first_parent`, it follows only the first parent of merges.
    pub(crate) async fn new(commits: &dyn Commits, start: CommitId, first_parent: bool) -> Result<Self> {
        Self::excluding(commits, &[], start, first_parent).await
    }

    /// Like [`new`](Self::new), but leaves out the `bases` and their ancestors by any parent. It ends when only those wait, so it does not
    /// read the older history that both sides share.
    pub(crate) async fn excluding(
        commits: &dyn Commits,
        bases: &[CommitId],
        start: CommitId,
        first_parent: bool,
    ) -> Result<Self> {
        let mut queue = Queue::default();
        for tip in bases.iter().chain([&start]) {
            queue.add(commits, *tip).await?;
        }
        Ok(Self { queue, first_parent, excluded: bases.iter().copied().collect() })
    }

    /// Returns the next commit.
    pub(crate) async fn next(&mut self, commits: &dyn Commits) -> Result<Option<(CommitId, Arc<Commit>)>> {
        while self.queue.count() > self.excluded.len()
            && let Some((id, commit)) = self.queue.take()
        {
            let is_excluded = self.excluded.remove(&id);
            let followed = if self.first_parent && !is_excluded { 1 } else { usize::MAX };
            for &parent in commit.parents.iter().take(followed) {
                self.queue.add(commits, parent).await?;
            }
            if !is_excluded {
                return Ok(Some((id, commit)));
            }
            self.excluded.extend(&commit.parents);
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::graph::testing::{Graph, random_graphs};

    #[tokio::test]
    async fn every_commit_comes_once_and_before_its_parents() {
        for graph in random_graphs(300) {
            let start = graph.newest();
            let mut walk = Walk::new(&graph, start, false).await.unwrap();
            let mut visited = Vec::new();
            while let Some((id, commit)) = walk.next(&graph).await.unwrap() {
                assert!(commit.parents.iter().all(|parent| !visited.contains(parent)));
                assert!(!visited.contains(&id));
                visited.push(id);
            }
            let mut expected: Vec<_> = graph.ancestors(start).into_iter().collect();
            visited.sort();
            expected.sort();
            assert_eq!(visited, expected);
        }
    }

    async fn collect_ids(mut walk: Walk, graph: &Graph) -> Vec<CommitId> {
        let mut ids = Vec::new();
        while let Some((id, _)) = walk.next(graph).await.unwrap() {
            ids.push(id);
        }
        ids
    }

    #[tokio::test]
    async fn a_base_removes_its_ancestors_and_nothing_else() {
        for (seed, graph) in (0..).zip(random_graphs(1000)) {
            let (base, start) = graph.pick_two(seed);
            let below = graph.ancestors(base);
            for (start, first_parent) in
                [(start, false), (start, true), (graph.newest(), false), (graph.newest(), true)]
            {
                let mut expected =
                    collect_ids(Walk::new(&graph, start, first_parent).await.unwrap(), &graph).await;
                expected.retain(|id| !below.contains(id));
                let walk = Walk::excluding(&graph, &[base], start, first_parent).await.unwrap();
                assert_eq!(collect_ids(walk, &graph).await, expected, "seed {seed}");
            }
        }
    }

    #[tokio::test]
    async fn first_parents_only() {
        // 0 ── 1 ──── 3
        //  └── 2 ────┘
        let graph = Graph::new(&[&[], &[0], &[0], &[1, 2]]);
        let mut walk = Walk::new(&graph, graph.id(3), true).await.unwrap();
        let mut visited = Vec::new();
        while let Some((id, _)) = walk.next(&graph).await.unwrap() {
            visited.push(id);
        }
        assert_eq!(visited, [graph.id(3), graph.id(1), graph.id(0)]);
    }
}
