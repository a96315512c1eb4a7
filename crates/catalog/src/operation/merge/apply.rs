//! Merging trees path by path, and putting what was decided about tables and erased data on top.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Change, Conflicts, Diff, MergeResult, RangeStore, Side, Strategy, TreeId, address_changes};
use braid_types::Result;
use futures::{StreamExt, stream};

use super::sides::{Landing, Sides};
use super::take_paths::Addresses;
use super::{Decisions, Merger};
use crate::model::choices::Choices;
use crate::model::restriction::ChangeCheck;
use crate::operation::history::merge_base::BaseBuilder;

#[boxed]
impl Merger<'_> {
    /// Merges the trees, on workers if they are large and none is temporary.
    pub(super) async fn merge_by_path(
        &self,
        sides: Sides,
        strategy: Strategy,
        choices: &Choices,
    ) -> Result<MergeResult> {
        let BaseBuilder { context, repository, ref scratch, .. } = self.bases;
        let (ranges, format) = (scratch.reader(), context.tree_format(repository)?);
        let merge = braid_tree::Merge {
            base: sides.base,
            dest: sides.destination,
            source: sides.source,
            strategy,
            choices: choices.of_keys(),
        };
        if scratch.is_unused()
            && let Some(merged) = context.merge_in_parts(&ranges, repository, &merge, choices).await?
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
        sides: Sides,
        landing: Landing<'_>,
    ) -> Result<()> {
        let Sides { base, destination, source, .. } = sides;
        let limits = || ChangeCheck::new(landing.guard, &self.bases.repository.name, landing.branch);
        let Some(mut changes) = limits() else { return Ok(()) };
        let (ranges, pool) = (self.bases.scratch.reader(), &self.bases.context.merge_pool);
        let mut conflicts = Conflicts::new(ranges.clone(), pool, base, destination, source);
        while let Some(conflict) = Box::pin(conflicts.next()).await? {
            changes.check(&conflict.key, conflict.source.is_none())?;
        }
        for directory in decisions.tables.tables_from(Side::Dest) {
            let Some(changes) = limits() else { break };
            let dropped = Diff::new(ranges.clone(), pool, base, source).under(directory.as_bytes());
            Box::pin(changes.check_diff(dropped)).await??;
        }
        Ok(())
    }

    /// Gives a merged tree the tables that are taken whole, the files of combined tables, and readable addresses.
    pub(super) async fn apply(
        &self,
        decisions: &Decisions,
        sides: Sides,
        mut tree: TreeId,
    ) -> Result<TreeId> {
        let BaseBuilder { context, repository, ref scratch, .. } = self.bases;
        let ranges = scratch.reader();
        for (side, from) in [(Side::Dest, sides.destination), (Side::Source, sides.source)] {
            let paths = decisions.tables.taken_from(side);
            tree = context.take_paths(repository, &ranges, tree, from, &paths, Addresses::Merged).await?;
        }
        tree = self.with_changes(&ranges, tree, decisions.tables.outcomes.changes()).await?;
        let readable = address_changes(&ranges, tree, &decisions.reuploads.readable).await?;
        self.with_changes(&ranges, tree, readable).await
    }

    async fn with_changes(
        &self,
        ranges: &Arc<dyn RangeStore>,
        tree: TreeId,
        changes: Vec<Change>,
    ) -> Result<TreeId> {
        if changes.is_empty() {
            return Ok(tree);
        }
        let BaseBuilder { context, repository, .. } = self.bases;
        let (format, changes) = (context.tree_format(repository)?, stream::iter(changes).map(Ok).boxed());
        Ok(Box::pin(braid_tree::fold(ranges, &context.merge_pool, &format, tree, changes)).await?.tree)
    }
}
