//! The preview of a merge in a three-dot diff. The diff compares paths alone, so it is given a base with which that finds exactly
//! the conflicts of the merge.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{Strategy, TreeId};
use braid_types::{BranchName, CommitId, Result};
use bytes::Bytes;

use super::Merger;
use super::sides::{MergeRules, Sides};
use super::warnings::Warnings;
use crate::context::BaseChanges;
use crate::model::choices::Choices;
use crate::operation::history::merge_base::MergeBase;

#[boxed]
impl Merger<'_> {
    /// Returns that base, and what the merge into `branch` would warn of or fail with. A later page of a diff has no warnings, and
    /// reuses what the first one has decided.
    pub(crate) async fn preview(
        &self,
        visible: &PathFilter,
        commits: [CommitId; 2],
        trees: [TreeId; 2],
        branch: &BranchName,
        is_later_page: bool,
    ) -> Result<(TreeId, Vec<String>)> {
        let (context, repository) = (self.bases.context, self.bases.repository);
        let (sides, base) = self.sides_of(commits, Some(trees)).await?;
        let (key, mut warnings) =
            ((repository.id, commits), Warnings::new(visible, &repository.name, branch));
        if let Some(changes) = context.previews.get(&key).filter(|_| is_later_page) {
            return Ok((self.bases.fold(base.tree, BaseChanges::clone(&changes)).await?, Vec::new()));
        }
        let changes = match self.changes_of_base(sides, &base, &mut warnings).await {
            Err(error) if !error.is_retryable() => {
                warnings
                    .texts
                    .push(format!("the merge would fail, and not all conflicts are marked: {error}"));
                BaseChanges::new()
            }
            changes => changes?,
        };
        context.previews.insert(key, Arc::new(changes.clone()));
        Ok((
            self.bases.fold(base.tree, changes).await?,
            if is_later_page { Vec::new() } else { warnings.texts },
        ))
    }

    async fn changes_of_base(
        &self,
        sides: Sides,
        base: &MergeBase,
        warnings: &mut Warnings<'_>,
    ) -> Result<BaseChanges> {
        let rules = MergeRules {
            strategy: Strategy::Refuse,
            choices: &Choices::default(),
            combines: None,
            follows_moves: false,
        };
        let (decisions, trees) = self.decide(sides, base, rules, false).await?;
        let mut changes = self.bases.disputes(decisions.disputed());
        let combined = decisions.tables.outcomes.choices(rules.choices)?;
        let mut conflicts = self.conflicts_of(trees);
        while !combined.is_empty()
            && let Some(conflict) = conflicts.next().await?
        {
            if combined.side(&String::from_utf8_lossy(&conflict.key)).is_some() {
                changes
                    .insert(Bytes::copy_from_slice(&conflict.key), conflict.dest.map(|record| record.value));
            }
        }
        warnings.of_preview(&decisions, base);
        changes
            .extend(self.bases.disputes(decisions.tables.into_refused_paths().iter().map(|path| &path.key)));
        Ok(changes)
    }
}
