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
        let reads_all = self.rows.as_ref().is_none_or(|rows| rows.readable.is_all());
        let (key, mut warnings) =
            ((repository.id, commits, reads_all), Warnings::new(visible, &repository.name, branch));
        if let Some(changes) = context.previews.get(&key).filter(|_| is_later_page) {
            return Ok((self.bases.fold(base.tree, BaseChanges::clone(&changes)).await?, Vec::new()));
        }
        let (changes, has_keyed_files) = match self.changes_of_base(sides, &base, &mut warnings).await {
            Err(error) if !error.is_retryable() => {
                warnings
                    .texts
                    .push(format!("the merge would fail, and not all conflicts are marked: {error}"));
                (BaseChanges::new(), true)
            }
            changes => changes?,
        };
        // Whether rows conflict tells of their content, and callers with limits do not all read the same files.
        if reads_all || !has_keyed_files {
            context.previews.insert(key, Arc::new(changes.clone()));
        }
        Ok((
            self.bases.fold(base.tree, changes).await?,
            if is_later_page { Vec::new() } else { warnings.texts },
        ))
    }

    /// Also returns whether rows were to be merged.
    async fn changes_of_base(
        &self,
        sides: Sides,
        base: &MergeBase,
        warnings: &mut Warnings<'_>,
    ) -> Result<(BaseChanges, bool)> {
        let rules = MergeRules {
            strategy: Strategy::Refuse,
            choices: &Choices::default(),
            combines: None,
            follows_moves: false,
        };
        let (mut decisions, trees) = self.decide(sides, base, rules, false).await?;
        let rows = self.merge_rows(&mut decisions, trees, base, rules, None).await?;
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
        warnings.of_preview(&decisions, &rows, base);
        changes
            .extend(self.bases.disputes(decisions.tables.into_refused_paths().iter().map(|path| &path.key)));
        Ok((changes, rows.has_keyed_files))
    }
}
