//! The base of a merge. Several merge bases are merged into one by the same steps as any other trees.

use braid_boxed::boxed;
use braid_tree::{Strategy, TreeId};
use braid_types::{CommitId, Result};

use super::Merger;
use super::sides::{Rules, Sides};
use crate::graph::Fork;
use crate::model::choices::Choices;
use crate::operation::history::merge_base::{BaseRules, MergeBase, Settlement};

impl Merger<'_> {
    /// Returns the base of a merge, in which the tables of several bases are combined.
    pub(crate) async fn base(&self, fork: Fork) -> Result<MergeBase> {
        self.bases.base(fork, Some(self)).await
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
        let [destination, source] = trees;
        let commits = [base.commit, Some(commits[0]), Some(commits[1])];
        let sides = Sides { base: base.tree, destination, source, commits, pick: None };
        let no_choices = Choices::default();
        let rules = Rules { strategy: Strategy::Refuse, choices: &no_choices, combines: Some(true) };
        let (decisions, _) = self.decide(sides, base, rules, true).await?;
        let choices = decisions.tables.outcomes.choices(&no_choices)?;
        let changes = decisions.tables.outcomes.changes();
        let mut disputed: Vec<_> = decisions.disputed().cloned().collect();
        disputed.extend(decisions.tables.into_refused_paths().into_iter().map(|conflict| conflict.key));
        Ok(Settlement { choices, addresses: decisions.reuploads.readable, changes, disputed })
    }
}
