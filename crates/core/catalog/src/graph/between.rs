//! The commits that one history has and another lacks.

use std::sync::Arc;

use braid_types::{Commit, CommitId, Result};

use super::{Commits, Walk};

/// Returns up to `limit` commits that `head` reaches and no base does, each before its parents.
pub(crate) async fn find_commits_between(
    commits: &dyn Commits,
    bases: &[CommitId],
    head: CommitId,
    limit: usize,
) -> Result<Vec<(CommitId, Arc<Commit>)>> {
    let (mut walk, mut found) = (Walk::excluding(commits, bases, head, false).await?, Vec::new());
    while found.len() < limit
        && let Some(commit) = walk.next(commits).await?
    {
        found.push(commit);
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::graph::testing::random_graphs;

    #[tokio::test]
    async fn the_commits_between_two_are_the_difference_of_their_ancestors() {
        for (seed, graph) in (0..).zip(random_graphs(300)) {
            let (base, head) = graph.pick_two(seed);
            let found = find_commits_between(&graph, &[base], head, usize::MAX).await.unwrap();
            assert_eq!(
                find_commits_between(&graph, &[base], head, 2).await.unwrap(),
                found[..found.len().min(2)]
            );
            let mut ids: Vec<_> = found.into_iter().map(|(id, _)| id).collect();
            ids.sort();
            assert_eq!(ids, Vec::from_iter(&graph.ancestors(head) - &graph.ancestors(base)));
        }
    }
}
