//! The fold: applies changes to a tree and writes a new tree.
//!
//! The base ranges that changes touch, and the changes between them, are split into units ([`cut`]). Units
//! are folded concurrently and independently. A range without effective changes is reused by id. For any
//! other range, records and changes are merged into new ranges with the boundaries that the format defines
//! ([`mod@unit`]). The results are then joined in key order ([`stitch`]), so the new tree has the same
//! boundaries as [`build`] would produce, however the work was split.

mod assembly;
mod cut;
mod foreign;
mod jobs;
mod part;
mod piece;
mod stitch;
mod unit;

use std::sync::Arc;

use futures::{Stream, StreamExt};

pub(crate) use assembly::Assembly;
pub(crate) use jobs::FoldJobs;
pub(crate) use part::{Cost, Segment};
pub use part::{Part, PartJob};
pub(crate) use piece::{Piece, Reused};
pub(crate) use unit::{Effect, Unit, fold_unit};

use crate::kept_changes::ChangeLog;
use crate::limits::Limits;
use crate::run::Bounds;
use crate::{Change, Pool, RangeStore, Record, TreeError, TreeFormat, TreeId, open_tree};

/// A written tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Folded {
    /// The tree.
    pub tree: TreeId,
    /// Statistics of the fold.
    pub summary: Summary,
}

/// Counts of what a fold changed, read and wrote.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Summary {
    /// Paths that the base did not have.
    pub added: u64,
    /// Paths whose content changed.
    pub changed: u64,
    /// Paths that were removed.
    pub removed: u64,
    /// Ranges of the base that were read.
    pub ranges_read: u64,
    /// Ranges that were written.
    pub ranges_written: u64,
    /// Ranges of the base that the new tree reuses unchanged.
    pub ranges_reused: u64,
    /// Ranges of a merge's source that the new tree reuses unchanged.
    pub ranges_taken: u64,
    /// Bytes of all files written.
    pub bytes_written: u64,
}

impl Summary {
    /// Returns whether the new tree has the content of the base. Its addresses may differ.
    pub fn is_unchanged(&self) -> bool {
        self.added + self.changed + self.removed == 0
    }
}

/// Applies changes, in strictly ascending key order, to a tree.
///
/// A put replaces the base's record also if the content is equal: the old address may be dead. If no change
/// has an effect, the base's id is returned and nothing is written. A tree built in this format comes out as
/// [`build`] would write it. A tree with other range boundaries keeps them.
///
/// Apart from the descriptors in the pages that it touches, memory use does not grow with the tree or the changes. At any time it
/// holds one unit per pool thread plus two, the ranges that they produce, and up to 8 ranges being uploaded.
/// Each unit has at most 8 MiB of records from ranges and changes (up to four times that where changes are
/// dense). While ranges are not in memory, it takes up to 8 MiB of further changes, and [fetches](RangeStore::fetch_ahead) their ranges.
///
/// Changes that are small enough are [offered to the store](RangeStore::keep_changes), for a diff of the two trees.
///
/// # Errors
/// [`TreeError::Unordered`] if the changes are out of order, and errors of the stream and the store. Ranges
/// written before the error stay in the store.
pub async fn fold(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    base: TreeId,
    changes: impl Stream<Item = Result<Change, TreeError>> + Send + Unpin,
) -> Result<Folded, TreeError> {
    fold_within(Limits::of_fold(pool), store, pool, format, base, changes).await
}

/// Writes a tree of these records, which must be in strictly ascending key order.
///
/// # Errors
/// As [`fold`].
pub async fn build(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    records: impl Stream<Item = Result<Record, TreeError>> + Send + Unpin,
) -> Result<Folded, TreeError> {
    fold(store, pool, format, None, records.map(|record| record.map(Change::from))).await
}

/// As [`fold`], with other limits.
pub(crate) async fn fold_within(
    limits: Limits,
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    base: TreeId,
    changes: impl Stream<Item = Result<Change, TreeError>> + Send + Unpin,
) -> Result<Folded, TreeError> {
    let metarange = open_tree(&**store, base).await?;
    let mut jobs =
        FoldJobs::new(store, pool, format, (&metarange, Bounds::default()), limits, changes).await?;
    let most_kept = store.most_kept_bytes();
    let log = (base.is_some() && most_kept > 0).then(|| Arc::new(ChangeLog::new(most_kept)));
    jobs.log.clone_from(&log);
    let mut assembly = Assembly::new(store, pool, format, (base, metarange), limits);
    assembly.add_all(&mut jobs).await?;
    let folded = assembly.finish(jobs.opened()).await?.expect("changes of one tree do not conflict");
    if let (Some(base), Some(tree), Some(log)) = (base, folded.tree, log)
        && base != tree
        && let Some(changes) = log.finish()
    {
        store.keep_changes([base, tree], changes);
    }
    Ok(folded)
}
