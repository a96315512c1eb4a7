//! What is merged, by which rules, and in which repository.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{Diff, RangeStore, Side, Strategy, TreeId};
use braid_types::{BranchName, Commit, CommitId, RepositoryName, Result};

use super::Merger;
use super::disputes::erased_data::ErasedRecords;
use crate::context::Context;
use crate::context::merge_memory::MergeMemory;
use crate::guards::gc::{load_expiry, register_upload};
use crate::model::choices::Choices;
use crate::model::restriction::ChangeGuard;
use crate::ports::table_merge::{FirstParents, MergedRepository, TableMerge, Trees};
use crate::record::RepositoryRecord;
use crate::view::Reads;

/// Three trees of a merge.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sides {
    pub(crate) trees: Trees,
    /// The commits of the base, the destination and the source.
    pub(crate) commits: [Option<CommitId>; 3],
    /// Set if the base and the source are a commit and its parent.
    pub(crate) pick: Option<Direction>,
}

/// How a merge resolves conflicts.
#[derive(Debug, Clone, Copy)]
pub(crate) struct MergeRules<'a> {
    pub(crate) strategy: Strategy,
    pub(crate) choices: &'a Choices,
    /// Whether changes that both sides made to a table are combined; `None` leaves that to the repository.
    pub(crate) combines: Option<bool>,
    /// Whether the change of a file goes to the path to which the other side has moved it.
    pub(crate) follows_moves: bool,
}

/// Whether a commit's change is reverted or applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    Revert,
    CherryPick,
}

/// The branch that a merge is for, and the limits of its caller there.
#[derive(Clone, Copy)]
pub(crate) struct Landing<'a> {
    pub(crate) repository: &'a RepositoryName,
    pub(crate) branch: &'a BranchName,
    pub(crate) guard: Option<&'a dyn ChangeGuard>,
}

/// Where a merge takes place.
#[derive(Clone, Copy)]
pub(crate) struct MergeSite<'a> {
    pub(crate) context: &'a Context,
    pub(crate) reads: &'a dyn Reads,
    pub(crate) repository: &'a RepositoryRecord,
    pub(crate) ranges: &'a Arc<dyn RangeStore>,
    pub(super) merger: &'a Merger<'a>,
    /// Whether two merge bases are merged.
    pub(crate) is_base: bool,
    pub(crate) has_virtual_base: bool,
    /// As [`TableMerge::shares_changes`].
    pub(crate) shares_changes: Option<bool>,
    pub(crate) memory: &'a Arc<MergeMemory>,
}

impl MergeRules<'_> {
    /// Returns whether they can resolve any conflict.
    pub(super) fn chooses(&self) -> bool {
        self.strategy != Strategy::Refuse || !self.choices.is_empty()
    }

    /// Returns whether a doubt about a path only warns. A strategy is for what both sides changed, so a guess must not give it a path.
    pub(super) fn overrules_doubt(&self, path: &[u8]) -> bool {
        self.strategy != Strategy::Refuse && self.choices.side(&String::from_utf8_lossy(path)).is_none()
    }

    /// Returns whether every doubt only warns.
    pub(super) fn overrules_all_doubts(&self) -> bool {
        self.strategy != Strategy::Refuse && self.choices.is_empty()
    }

    pub(super) fn side_of(&self, path: &[u8]) -> Option<Side> {
        self.choices.side(&String::from_utf8_lossy(path)).or(match self.strategy {
            Strategy::Refuse => None,
            Strategy::SourceWins => Some(Side::Source),
            Strategy::DestWins => Some(Side::Dest),
        })
    }
}

impl Landing<'_> {
    /// Returns the paths that errors may name.
    pub(crate) fn visible(self) -> PathFilter {
        self.guard.map_or(PathFilter::ALL, |guard| guard.limits(self.repository, self.branch).visible)
    }
}

impl<'a> MergeSite<'a> {
    pub(super) fn erased(&self) -> &'a ErasedRecords {
        &self.merger.erased
    }

    pub(super) fn diff(&self, left: TreeId, right: TreeId) -> Diff {
        Diff::new(Arc::clone(self.ranges), &self.context.merge_pool, left, right)
    }

    /// Like `diff`, with relocations if one may [be a change](ErasedRecords::is_change).
    pub(super) fn changes(&self, left: TreeId, right: TreeId) -> Diff {
        let diff = if self.erased().is_empty() { Diff::new } else { Diff::with_relocations };
        diff(Arc::clone(self.ranges), &self.context.merge_pool, left, right)
    }

    /// `parents` begin with the commits of `sides`.
    pub(super) fn merge<'m>(
        &'m self,
        sides: Sides,
        rules: MergeRules<'_>,
        parents: &'m [FirstParents; 3],
    ) -> TableMerge<'m> {
        TableMerge {
            repository: self.repository,
            is_trial: self.merger.is_trial,
            is_base: self.is_base,
            unwritten: &self.merger.unwritten,
            may_combine: rules.combines == Some(true),
            is_undoing: sides.pick == Some(Direction::Revert),
            // The base of a cherry-pick does not tell what the destination has got of the source.
            shares_changes: self.shares_changes.filter(|_| sides.pick != Some(Direction::CherryPick)),
            site: self,
            ranges: self.ranges,
            pool: &self.context.merge_pool,
            trees: sides.trees,
            parents: parents.each_ref(),
        }
    }
}

#[boxed]
impl MergedRepository for MergeSite<'_> {
    async fn commit(&self, id: &CommitId) -> Result<Arc<Commit>> {
        self.context.load_commit(self.reads, self.repository, id).await
    }

    async fn has_expired(&self, id: &CommitId) -> Result<bool> {
        Ok(load_expiry(self.reads, self.repository, id).await?.is_some())
    }

    async fn metadata(&self) -> Result<BTreeMap<String, String>> {
        self.merger.load_repository_metadata().await.cloned()
    }

    async fn register_upload(&self, address: &str) -> Result<()> {
        register_upload(self.context, self.repository, address).await
    }

    fn keep(&self, items: usize, text_bytes: usize) -> Result<()> {
        self.memory.keep(items, text_bytes)
    }
}
