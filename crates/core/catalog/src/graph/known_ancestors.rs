//! Incremental ancestor set of an advancing head. Results for one head stay valid for the next.

use std::collections::HashSet;

use braid_packs::Link;
use braid_types::{Commit, CommitId, Result};

use super::Commits;
use super::queue::Queue;
use crate::model::commit_text::LINKS_KEY;

/// A head and its ancestors, complete down to some generation.
#[derive(Debug)]
pub(crate) struct KnownAncestors {
    head: CommitId,
    /// Ancestors whose parents have not been read yet.
    edge: Queue,
    known: HashSet<CommitId>,
    /// The highest generation of a known commit that has a link, or leads to one.
    newest_link: u32,
}

impl KnownAncestors {
    /// Creates the set for `head`, with no ancestors read yet.
    pub(crate) async fn new(commits: &dyn Commits, head: CommitId) -> Result<Self> {
        let mut reached = Self::none(head);
        reached.advance(commits, head).await?;
        Ok(reached)
    }

    /// Creates a set that does not even have `head` yet.
    pub(crate) fn none(head: CommitId) -> Self {
        Self { head, edge: Queue::default(), known: HashSet::new(), newest_link: 0 }
    }

    /// Advances to another head, as if that had merged the current one.
    pub(crate) async fn advance(&mut self, commits: &dyn Commits, head: CommitId) -> Result<()> {
        self.head = head;
        self.add(commits, head).await
    }

    async fn add(&mut self, commits: &dyn Commits, id: CommitId) -> Result<()> {
        self.known.insert(id);
        if let Some(commit) = self.edge.add(commits, id).await?.filter(|commit| has_links(commit)) {
            self.newest_link = self.newest_link.max(commit.generation);
        }
        Ok(())
    }

    /// Returns the head.
    pub(crate) fn head(&self) -> CommitId {
        self.head
    }

    /// Returns the number of known ancestors.
    pub(crate) fn len(&self) -> usize {
        self.known.len()
    }

    /// Returns the number of generations left to read to reach this one.
    pub(crate) fn distance_to(&self, generation: u32) -> u32 {
        self.edge.highest_generation().unwrap_or_default().saturating_sub(generation)
    }

    /// Returns whether `id` is the head or an ancestor of it.
    pub(crate) async fn has(&mut self, commits: &dyn Commits, id: CommitId) -> Result<bool> {
        if self.known.contains(&id) {
            return Ok(true);
        }
        let lowest = commits.commit(&id).await?.generation;
        while self.edge.highest_generation().is_some_and(|generation| generation > lowest) {
            let (_, commit) = self.edge.take().expect("a commit waits");
            for &parent in &commit.parents {
                self.add(commits, parent).await?;
            }
        }
        Ok(self.known.contains(&id))
    }

    /// Returns the only merge base of the head and `other`, in the usual case that `other` is a line of plain commits on an ancestor of
    /// the head, and that no link has followed that ancestor. All other cases need a [search](crate::graph::fork::ForkSearch).
    pub(crate) async fn only_base(
        &mut self,
        commits: &dyn Commits,
        other: CommitId,
    ) -> Result<Option<CommitId>> {
        let mut id = other;
        loop {
            let commit = commits.commit(&id).await?;
            if self.has(commits, id).await? {
                return Ok((self.newest_link <= commit.generation).then_some(id));
            }
            match commit.parents[..] {
                [parent] if !has_links(&commit) => id = parent,
                _ => return Ok(None),
            }
        }
    }
}

fn has_links(commit: &Commit) -> bool {
    Link::of(commit).is_some() || commit.metadata.contains_key(LINKS_KEY)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::graph::testing::random_graphs;

    #[tokio::test]
    async fn a_head_that_moves_on_answers_as_walks_from_each_of_its_places_do() {
        for graph in random_graphs(braid_test_inputs::short_or_full(30, 300)) {
            let ids: Vec<_> = graph.ids().collect();
            let mut line = vec![graph.newest()];
            while let Some(&first) = graph.commit(&line[line.len() - 1]).await.unwrap().parents.first() {
                line.push(first);
            }
            let mut heads = line.into_iter().rev();
            let mut reached = KnownAncestors::new(&graph, heads.next().unwrap()).await.unwrap();
            for head in heads {
                reached.advance(&graph, head).await.unwrap();
                for (number, &id) in ids.iter().enumerate().step_by(3) {
                    let expected = graph.ancestors(head).contains(&id);
                    assert_eq!(reached.has(&graph, id).await.unwrap(), expected, "{number}: {graph:?}");
                    let base = reached.only_base(&graph, id).await.unwrap();
                    assert!(base.is_some() || !expected, "{number}: {graph:?}");
                    if let Some(base) = base {
                        assert_eq!(
                            graph.best_common_ancestors(head, id),
                            [base].into(),
                            "{number}: {graph:?}"
                        );
                    }
                }
            }
        }
    }

    mod long {
        braid_test_inputs::full_runs!(a_head_that_moves_on_answers_as_walks_from_each_of_its_places_do);
    }
}
