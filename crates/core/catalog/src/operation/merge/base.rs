//! The base of a merge. Several merge bases are merged into one by the same steps as any other trees.

use braid_boxed::boxed;
use braid_tree::{Strategy, TreeId};
use braid_types::{CommitId, Result};

use super::Merger;
use super::sides::{MergeRules, Sides};
use crate::graph::Fork;
use crate::guards::gc::load_live_tree;
use crate::model::choices::Choices;
use crate::operation::history::merge_base::{
    BaseBuilder, BaseRules, MergeBase, Settlement, find_shared_fork,
};
use crate::ports::table_merge::Trees;

#[boxed]
impl Merger<'_> {
    /// Returns the base of a merge, in which the tables of several bases are combined.
    pub(crate) async fn base(&self, fork: Fork) -> Result<MergeBase> {
        self.bases.base(fork, Some(self)).await
    }

    /// Returns the sides and the base of a merge of the second commit into the first. `trees` are theirs, if the caller has them.
    pub(crate) async fn sides_of(
        &self,
        commits: [CommitId; 2],
        trees: Option<[TreeId; 2]>,
    ) -> Result<(Sides, MergeBase)> {
        let BaseBuilder { context, reads, repository, .. } = self.bases;
        let base =
            self.base(find_shared_fork(context, reads, repository, commits[0], commits[1]).await?).await?;
        let trees = match trees {
            Some(trees) => trees,
            None => [self.tree_of(Some(commits[0])).await?, self.tree_of(Some(commits[1])).await?],
        };
        Ok((Sides::over(&base, commits, trees), base))
    }

    pub(super) async fn tree_of(&self, commit: Option<CommitId>) -> Result<TreeId> {
        let Some(commit) = commit else { return Ok(None) };
        load_live_tree(self.bases.context, self.bases.reads, self.bases.repository, &commit).await
    }
}

impl Sides {
    /// The commits and the trees are those of the destination and of the source.
    pub(crate) fn over(base: &MergeBase, commits: [CommitId; 2], [destination, source]: [TreeId; 2]) -> Self {
        let trees = Trees { base: base.tree, destination, source };
        Self { trees, commits: [base.commit, Some(commits[0]), Some(commits[1])], pick: None }
    }
}

#[boxed]
impl BaseRules for Merger<'_> {
    async fn settle(
        &self,
        base: &MergeBase,
        trees: [TreeId; 2],
        commits: [CommitId; 2],
    ) -> Result<Settlement> {
        let rules = MergeRules {
            strategy: Strategy::Refuse,
            choices: &Choices::default(),
            combines: Some(true),
            follows_moves: false,
        };
        let (decisions, _) = self.decide(Sides::over(base, commits, trees), base, rules, true).await?;
        let choices = decisions.tables.outcomes.choices(rules.choices)?;
        let changes = decisions.tables.outcomes.changes();
        let mut disputed: Vec<_> = decisions.disputed().cloned().collect();
        disputed.extend(decisions.tables.into_refused_paths().into_iter().map(|conflict| conflict.key));
        Ok(Settlement { choices, addresses: decisions.found.reuploads.readable, changes, disputed })
    }
}
