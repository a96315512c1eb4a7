//! Three-way merge of trees.
//!
//! The trees are divided into the key [intervals](crate::intervals) in which they differ. Where only the destination
//! differs from the base, its ranges stay. Where only the source differs, its ranges are taken without being
//! read. The remaining intervals are processed concurrently: the three sides are compared path by path, and
//! the source's changes are folded into the destination's ranges.

mod jobs;

use std::fmt;
use std::sync::Arc;

use braid_boxed::boxed;
use bytes::Bytes;
use futures::future;

use crate::fold::Assembly;
use crate::limits::Limits;
use crate::run::Bounds;
use crate::three_way::{DEST, in_order};
use crate::{Folded, Metarange, Pool, RangeStore, Record, Summary, TreeError, TreeFormat, TreeId, open_tree};
pub(crate) use jobs::MergeJobs;

/// A merge stops at this number of conflicts, which bounds its memory.
pub const LISTED_CONFLICTS: usize = 2048;

/// One of the two sides of a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Side {
    /// The side that is merged.
    Source,
    /// The side that is merged into.
    Dest,
}

impl Side {
    /// Returns the other side.
    #[must_use]
    pub fn other(self) -> Self {
        if self == Self::Source { Self::Dest } else { Self::Source }
    }
}

/// The strategy for resolving conflicts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Strategy {
    /// Conflicts are listed, and nothing is merged.
    #[default]
    Refuse,
    /// The source's content is taken.
    SourceWins,
    /// The destination's content stays.
    DestWins,
}

/// Resolves conflicts path by path.
#[derive(Clone)]
pub struct Choices(Arc<SideOfKey>);

type SideOfKey = dyn Fn(&[u8]) -> Option<Side> + Send + Sync;

impl Choices {
    /// Creates choices from `side`, which returns the winning side for a path, or `None` to leave it to the
    /// strategy. It is called only for conflicting paths.
    pub fn new(side: impl Fn(&[u8]) -> Option<Side> + Send + Sync + 'static) -> Self {
        Self(Arc::new(side))
    }

    fn side(&self, key: &[u8]) -> Option<Side> {
        (self.0)(key)
    }
}

impl Default for Choices {
    fn default() -> Self {
        Self::new(|_| None)
    }
}

impl fmt::Debug for Choices {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Choices")
    }
}

/// The inputs and options of a merge.
#[derive(Debug, Clone, Default)]
pub struct Merge {
    /// The common ancestor.
    pub base: TreeId,
    /// The tree to merge into.
    pub dest: TreeId,
    /// The tree to merge.
    pub source: TreeId,
    /// The strategy for conflicts that no choice resolves.
    pub strategy: Strategy,
    /// Resolutions for individual paths.
    pub choices: Choices,
}

/// A path that the two sides changed differently since the base.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Conflict {
    /// The path's raw bytes.
    pub key: Bytes,
    /// Its record in the base.
    pub base: Option<Record>,
    /// Its record in the destination.
    pub dest: Option<Record>,
    /// Its record in the source.
    pub source: Option<Record>,
}

impl Conflict {
    /// Returns its approximate size in memory.
    pub fn memory_bytes(&self) -> usize {
        let records = [&self.base, &self.dest, &self.source].into_iter().flatten();
        size_of::<Self>()
            + self.key.len()
            + records.map(|record| record.value.as_bytes().len()).sum::<usize>()
    }
}

/// The result of a merge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MergeResult {
    /// The merged tree. The summary counts changes relative to the destination, except within source ranges
    /// that were taken without being read.
    Merged(Folded),
    /// The unresolved conflicts in key order, up to [`LISTED_CONFLICTS`]. There is no merged tree.
    Conflicts(Vec<Conflict>),
}

impl From<Result<Folded, Vec<Conflict>>> for MergeResult {
    fn from(result: Result<Folded, Vec<Conflict>>) -> Self {
        result.map_or_else(Self::Conflicts, Self::Merged)
    }
}

/// Merges the changes from `base` to `source` into `dest`. If one side is unchanged, returns the id of the
/// other side's tree with an empty summary, and reads nothing. Where both sides have the same data, the
/// address of the side that changed it is kept.
///
/// The first conflicts are listed; [`Conflicts`](crate::Conflicts) returns all as a stream. Memory use is bounded
/// as in [`fold()`](crate::fold()) for each of the three trees.
///
/// # Errors
/// As [`fold()`](crate::fold()). Ranges written before an error or before the first conflict stay in the
/// store. Nothing is written after the first conflict.
#[boxed]
pub async fn merge(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    merge: &Merge,
) -> Result<MergeResult, TreeError> {
    merge_within(Limits::of_fold(pool), store, pool, format, merge).await
}

/// As [`merge()`], with other limits.
pub(crate) async fn merge_within(
    limits: Limits,
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    merge: &Merge,
) -> Result<MergeResult, TreeError> {
    if let Some(tree) = merge.known_result() {
        return Ok(MergeResult::Merged(Folded { tree, summary: Summary::default() }));
    }
    let trees = merge.open(&**store).await?;
    let mut assembly = Assembly::new(store, pool, format, (merge.dest, Arc::clone(&trees[DEST])), limits);
    let mut jobs = MergeJobs::new(store, pool, format, (trees, Bounds::default()), limits, merge);
    assembly.add_all(&mut jobs).await?;
    assembly.finish(jobs.opened()).await.map(MergeResult::from)
}

impl Merge {
    /// Opens the metaranges of the three trees, in the order of [`in_order`].
    pub(crate) async fn open(&self, store: &dyn RangeStore) -> Result<[Arc<Metarange>; 3], TreeError> {
        let open = |tree| open_tree(store, tree);
        let (base, dest, source) =
            future::try_join3(open(self.base), open(self.dest), open(self.source)).await?;
        Ok(in_order(base, dest, source))
    }

    /// Returns the merged tree if the ids alone determine it.
    pub(crate) fn known_result(&self) -> Option<TreeId> {
        if self.source == self.base || self.source == self.dest {
            return Some(self.dest);
        }
        (self.dest == self.base).then_some(self.source)
    }
}
