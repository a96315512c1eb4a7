//! How the layers of a view become a tree: a splice, then a fold.
//!
//! The splice drops the ranges of large intervals that layers hide, and takes those of grafts, by their descriptors. The fold
//! applies what is left: staged entries, deltas, and the entries of moved directories, whose ranges cannot be reused. Small
//! intervals are left to the fold altogether, which saves writing the tree in between.

use std::sync::Arc;

use braid_kv::Snapshot;
use braid_tree::{Bounds, Pool, RangeStore, Ranges, TreeError, TreeFormat, TreeId, splice};
use futures::{StreamExt, stream};

use super::changes::compared_changes;
use super::moved::moved_changes;
use super::{Changes, Layers, PathInterval, View, staged_changes};

/// Maximum number of ranges that a small interval overlaps in one tree.
const FEW_RANGES: usize = 4;

/// The intervals of a view, and how each gets into the tree. Cheap to clone.
#[derive(Clone)]
pub(crate) struct FoldPlan {
    pub(crate) view: View,
    pieces: Arc<[(PathInterval, Method)]>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Method {
    /// Its layers lie on the view's base, so their entries are the changes.
    Staged,
    /// Its visible entries are compared with those of the base.
    Compared,
    /// The splice replaces it with its [unmoved tree](PathInterval::unmoved_tree).
    Spliced,
}

impl FoldPlan {
    /// Plans the fold of a view. Reads no ranges, and without structural layers nothing at all.
    pub(crate) async fn new(view: View) -> Result<Self, TreeError> {
        let mut pieces = Vec::new();
        for piece in view.stack.pieces() {
            let method = method(&view, &piece).await?;
            pieces.push((piece, method));
        }
        Ok(Self { view, pieces: pieces.into() })
    }

    /// Writes the tree to which the [changes](Self::changes) apply.
    pub(crate) async fn splice(&self, pool: &Pool, format: &TreeFormat) -> Result<TreeId, TreeError> {
        let spliced = self.pieces.iter().filter(|(_, method)| *method == Method::Spliced);
        let parts: Vec<_> = spliced.map(|(piece, _)| (piece.bounds(), piece.unmoved_tree())).collect();
        if parts.is_empty() {
            return Ok(self.view.stack.base);
        }
        Ok(splice(&self.view.ranges, pool, format, self.view.stack.base, &parts).await?.tree)
    }

    /// Returns the changes within `bounds` to the spliced tree. Some may be no-ops.
    pub(crate) fn changes(&self, snapshot: &Arc<dyn Snapshot>, pool: &Pool, bounds: &Bounds) -> Changes {
        let ranges = &self.view.ranges;
        let streams = self.pieces.iter().filter_map(|(piece, method)| {
            let piece = piece.within(bounds)?;
            Some(match (method, piece.moved_tree()) {
                (Method::Compared, _) => compared_changes(self.view.clone(), Arc::clone(snapshot), piece),
                (_, Some(moved)) => moved_changes(
                    Arc::clone(ranges),
                    pool.clone(),
                    moved,
                    Layers::new(snapshot, ranges, &piece),
                ),
                (_, None) => staged_changes(snapshot, ranges, &piece),
            })
        });
        stream::iter(streams.collect::<Vec<_>>()).flatten().boxed()
    }
}

async fn method(view: &View, piece: &PathInterval) -> Result<Method, TreeError> {
    if piece.lies_on(view.stack.base) {
        return Ok(Method::Staged);
    }
    for (tree, shift) in piece.tree().into_iter().chain([(view.stack.base, piece.as_on_top())]) {
        if has_many_ranges(&*view.ranges, tree, shift.bounds()).await? {
            return Ok(Method::Spliced);
        }
    }
    Ok(Method::Compared)
}

async fn has_many_ranges(store: &dyn RangeStore, tree: TreeId, bounds: Bounds) -> Result<bool, TreeError> {
    let mut ranges = Ranges::open(store, tree, bounds).await?;
    for _ in 0..=FEW_RANGES {
        if ranges.next(store).await?.is_none() {
            return Ok(false);
        }
    }
    Ok(true)
}
