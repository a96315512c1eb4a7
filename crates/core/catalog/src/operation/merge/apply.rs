//! Merging trees path by path, and putting what was decided about tables and erased data on top.

use braid_boxed::boxed;
use braid_tree::{Diff, MergeResult, Side, Strategy, TreeId, address_changes};
use braid_types::Result;

use super::sides::Landing;
use super::take_paths::Addresses;
use super::{Decisions, Merger};
use crate::model::choices::Choices;
use crate::model::restriction::ChangeCheck;
use crate::operation::history::merge_base::BaseBuilder;
use crate::operation::merge::take_paths::take_paths;
use crate::operation::parts::merge_in_parts;
use crate::ports::table_merge::Trees;

#[boxed]
impl Merger<'_> {
    /// Merges the trees, on workers if they are large and none is temporary.
    pub(super) async fn merge_by_path(
        &self,
        trees: Trees,
        strategy: Strategy,
        choices: &Choices,
    ) -> Result<MergeResult> {
        let BaseBuilder { context, repository, ref scratch, .. } = self.bases;
        let (ranges, format) = (scratch.reader(), context.tree_format(repository)?);
        let merge = braid_tree::Merge {
            base: trees.base,
            dest: trees.destination,
            source: trees.source,
            strategy,
            choices: choices.of_keys(),
        };
        if scratch.is_unused()
            && let Some(merged) = merge_in_parts(context, &ranges, repository, &merge, choices).await?
        {
            return Ok(merged);
        }
        Ok(braid_tree::merge(&ranges, &context.merge_pool, &format, &merge).await?)
    }

    /// Refuses a choice of sides for paths that the caller may not change. If the destination wins, its tree stays as it is, but
    /// the source's change is dropped and counts as merged. That goes for all of the directories of the tables that it keeps too.
    pub(super) async fn check_choices(
        &self,
        decisions: &Decisions,
        trees: Trees,
        landing: Landing<'_>,
    ) -> Result<()> {
        let limits = || ChangeCheck::new(landing.guard, landing.repository, landing.branch);
        let Some(mut changes) = limits() else { return Ok(()) };
        let mut conflicts = self.conflicts_of(trees);
        while let Some(conflict) = Box::pin(conflicts.next()).await? {
            changes.check(&conflict.key, conflict.source.is_none())?;
        }
        for directory in decisions.tables.tables_from(Side::Dest) {
            let Some(changes) = limits() else { break };
            let dropped = Diff::new(self.ranges(), &self.bases.context.merge_pool, trees.base, trees.source);
            Box::pin(changes.check_diff(dropped.under(directory.as_bytes()))).await??;
        }
        Ok(())
    }

    /// Gives a merged tree the tables that are taken whole, the files of combined tables, readable addresses, and the changes
    /// that follow a move.
    pub(super) async fn apply(
        &self,
        decisions: &Decisions,
        trees: Trees,
        mut tree: TreeId,
    ) -> Result<TreeId> {
        let BaseBuilder { context, repository, ref scratch, .. } = self.bases;
        let ranges = scratch.reader();
        for side in [Side::Dest, Side::Source] {
            let (from, paths) = (trees.of(side), decisions.tables.taken_from(side));
            tree = take_paths(context, repository, &ranges, tree, from, &paths, Addresses::Merged).await?;
        }
        let changes = decisions.tables.outcomes.changes();
        tree = self.bases.fold_into(&ranges, tree, changes).await?;
        let readable = address_changes(&ranges, tree, &decisions.found.reuploads.readable).await?;
        tree = self.bases.fold_into(&ranges, tree, readable).await?;
        self.bases.fold_into(&ranges, tree, decisions.followed.fill_new_paths()).await
    }
}
