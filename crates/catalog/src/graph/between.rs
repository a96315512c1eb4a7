//! The commits that one history has and another lacks.

use std::collections::HashSet;
use std::sync::Arc;

use braid_types::{Commit, CommitId, Result};

use super::Commits;
use super::queue::Queue;

/// Returns up to `limit` commits that `head` reaches and no base does, each before its parents. It stops when only ancestors
/// of bases wait, so it does not read the older history that both share.
pub(crate) async fn between(
    commits: &dyn Commits,
    bases: &[CommitId],
    head: CommitId,
    limit: usize,
) -> Result<Vec<(CommitId, Arc<Commit>)>> {
    let (mut queue, mut found) = (Queue::default(), Vec::new());
    let mut excluded: HashSet<_> = bases.iter().copied().collect();
    let mut wanted = &HashSet::from([head]) - &excluded;
    for tip in bases.iter().chain([&head]) {
        queue.add(commits, *tip).await?;
    }
    while !wanted.is_empty()
        && found.len() < limit
        && let Some((id, commit)) = queue.take()
    {
        let is_wanted = wanted.remove(&id);
        for &parent in &commit.parents {
            if !is_wanted {
                excluded.insert(parent);
                wanted.remove(&parent);
            } else if !excluded.contains(&parent) {
                wanted.insert(parent);
            }
            queue.add(commits, parent).await?;
        }
        found.extend(is_wanted.then_some((id, commit)));
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::super::testing::random_graphs;
    use super::*;

    #[tokio::test]
    async fn the_commits_between_two_are_the_difference_of_their_ancestors() {
        for (seed, graph) in (0..).zip(random_graphs(300)) {
            let (base, head) = graph.pick_two(seed);
            let found = between(&graph, &[base], head, usize::MAX).await.unwrap();
            assert_eq!(between(&graph, &[base], head, 2).await.unwrap(), found[..found.len().min(2)]);
            let mut ids: Vec<_> = found.into_iter().map(|(id, _)| id).collect();
            ids.sort();
            assert_eq!(ids, Vec::from_iter(&graph.ancestors(head) - &graph.ancestors(base)));
        }
    }
}
