//! Best common ancestors, as in `git merge-base`: those that are not an ancestor of another common ancestor.

use std::collections::HashMap;

use braid_types::{CommitId, Result};

use super::Commits;
use super::queue::Queue;

const LEFT: u8 = 1;
const RIGHT: u8 = 2;

/// Returns a best common ancestor of two commits, or `None` if they share no history. Ties (after a
/// criss-cross merge) go to the highest generation, then the latest time, then the smallest id.
///
/// Each side marks the commits it reaches. Commits are visited by descending generation, so the first one
/// marked by both sides is a best one: any common descendant would have been visited earlier.
pub(crate) async fn merge_base(
    commits: &dyn Commits,
    left: CommitId,
    right: CommitId,
) -> Result<Option<CommitId>> {
    merge_base_while(commits, left, right, |_| true).await
}

/// Like `merge_base`, but returns `None` as soon as `goes_on` rejects the next commit to visit.
pub(crate) async fn merge_base_while(
    commits: &dyn Commits,
    left: CommitId,
    right: CommitId,
    mut goes_on: impl FnMut(&CommitId) -> bool,
) -> Result<Option<CommitId>> {
    let mut queue = Queue::default();
    let mut painted: HashMap<CommitId, u8> = HashMap::new();
    for (id, side) in [(left, LEFT), (right, RIGHT)] {
        *painted.entry(id).or_default() |= side;
        queue.add(commits, id).await?;
    }
    while let Some((id, commit)) = queue.take().filter(|(id, _)| goes_on(id)) {
        let sides = painted.get(&id).copied().unwrap_or_default();
        if sides == LEFT | RIGHT {
            return Ok(Some(id));
        }
        for &parent in &commit.parents {
            *painted.entry(parent).or_default() |= sides;
            queue.add(commits, parent).await?;
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::graph::testing::{Graph, random_graphs};

    async fn base(graph: &Graph, left: usize, right: usize) -> Option<CommitId> {
        merge_base(graph, graph.id(left), graph.id(right)).await.unwrap()
    }

    #[tokio::test]
    async fn a_branch_merged_into_two_others_is_their_base() {
        // C0 = 0, F1 = 1 on it; main = 2 and release = 3 each merge F1 with parents C0, F1.
        let graph = Graph::new(&[&[], &[0], &[0, 1], &[0, 1]]);
        assert_eq!(base(&graph, 3, 2).await, Some(graph.id(1)));
        assert_eq!(base(&graph, 2, 3).await, Some(graph.id(1)));
    }

    #[tokio::test]
    async fn simple_shapes() {
        // 0 ── 1 ── 2        5 (another root)
        //  └── 3 ── 4
        let graph = Graph::new(&[&[], &[0], &[1], &[0], &[3], &[]]);
        assert_eq!(base(&graph, 2, 4).await, Some(graph.id(0)));
        assert_eq!(base(&graph, 2, 1).await, Some(graph.id(1)));
        assert_eq!(base(&graph, 2, 2).await, Some(graph.id(2)));
        assert_eq!(base(&graph, 2, 5).await, None);
    }

    #[tokio::test]
    async fn agrees_with_brute_force_on_ten_thousand_random_graphs() {
        let mut several_bests = 0;
        for (number, graph) in random_graphs(braid_test_inputs::short_or_full(1_000, 10_000)).enumerate() {
            let (left, right) = graph.pick_two(number as u64);
            let bests = graph.best_common_ancestors(left, right);
            several_bests += usize::from(bests.len() > 1);
            let found = merge_base(&graph, left, right).await.unwrap();
            match found {
                Some(found) => assert!(bests.contains(&found), "graph {number}: {graph:?}"),
                None => assert!(bests.is_empty(), "graph {number}: {graph:?}"),
            }
            assert_eq!(found, merge_base(&graph, right, left).await.unwrap(), "graph {number}");
        }
        assert!(
            !braid_test_inputs::is_full_run() || several_bests > 100,
            "only {several_bests} graphs had a criss-cross"
        );
    }

    mod long {
        braid_test_inputs::full_runs!(agrees_with_brute_force_on_ten_thousand_random_graphs);
    }
}
