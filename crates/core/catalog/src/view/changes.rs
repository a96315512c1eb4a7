//! The changes that layers make in one interval, as streams in path order.

use std::cmp::Ordering;
use std::pin::Pin;
use std::sync::Arc;

use async_stream::try_stream;
use braid_kv::Snapshot;
use braid_tree::{Bounds, Change, Cursor, RangeStore, Record, TreeCursor, TreeError};
use futures::{Stream, StreamExt, stream};

use super::composed::Composed;
use super::overlay::TreePiece;
use super::path_interval::PathInterval;
use super::{Layers, View};

/// Changes in order of paths.
pub(crate) type Changes = Pin<Box<dyn Stream<Item = Result<Change, TreeError>> + Send>>;

/// Returns the entries of an interval's staged layers and deltas. Some may be no-ops.
pub(crate) fn staged_changes(
    snapshot: &Arc<dyn Snapshot>,
    ranges: &Arc<dyn RangeStore>,
    piece: &PathInterval,
) -> Changes {
    let mut layers = Layers::new(snapshot, ranges, piece);
    Box::pin(try_stream! {
        while let Some((key, value)) = layers.next().await? {
            yield Change { key, value };
        }
    })
}

/// Returns the changes from the tree below all layers to the visible entries of an interval. Both are read.
pub(super) fn compared_changes(view: View, snapshot: Arc<dyn Snapshot>, piece: PathInterval) -> Changes {
    Box::pin(try_stream! {
        let mut compared = Compared::new(&view, &snapshot, piece).await?;
        while let Some(change) = compared.next().await? {
            yield change;
        }
    })
}

impl View {
    /// Returns the changes that its layers make within `bounds`. Some may be no-ops.
    pub fn changes_within(&self, snapshot: &Arc<dyn Snapshot>, bounds: &Bounds) -> Changes {
        let pieces = self.stack.pieces().into_iter().filter_map(|piece| piece.within(bounds));
        let streams = pieces.map(|piece| match piece.lies_on(self.stack.base) {
            true => staged_changes(snapshot, &self.ranges, &piece),
            false => compared_changes(self.clone(), Arc::clone(snapshot), piece),
        });
        stream::iter(streams.collect::<Vec<_>>()).flatten().boxed()
    }
}

/// Compares an interval with the same paths in the tree below all layers.
struct Compared {
    base: TreePiece,
    seen: Composed,
    next_base: Option<Record>,
    next_seen: Option<Record>,
}

impl Compared {
    async fn new(view: &View, snapshot: &Arc<dyn Snapshot>, piece: PathInterval) -> Result<Self, TreeError> {
        let start = piece.start();
        let tree = TreeCursor::new(Arc::clone(&view.ranges), view.stack.base);
        let mut base = TreePiece::new(view.stack.base, tree, piece.as_on_top());
        base.expect(&braid_tree::Wanted::default());
        base.seek(&start).await?;
        let mut seen = Composed::new(Arc::clone(snapshot), Arc::clone(&view.ranges), [piece]);
        seen.seek(&start).await?;
        let (next_base, next_seen) = (base.next().await?, seen.next().await?);
        Ok(Self { base, seen, next_base, next_seen })
    }

    async fn next(&mut self) -> Result<Option<Change>, TreeError> {
        loop {
            let order = match (&self.next_base, &self.next_seen) {
                (None, None) => return Ok(None),
                (Some(_), None) => Ordering::Less,
                (None, Some(_)) => Ordering::Greater,
                (Some(base), Some(seen)) => base.key.cmp(&seen.key),
            };
            let base = if order.is_le() { self.take_base().await? } else { None };
            let seen = if order.is_ge() { self.take_seen().await? } else { None };
            match (base, seen) {
                (Some(base), Some(seen)) if base.value == seen.value => {}
                (_, Some(seen)) => return Ok(Some(seen.into())),
                (Some(base), None) => return Ok(Some(Change::delete(base.key))),
                (None, None) => unreachable!("one of them was there"),
            }
        }
    }

    async fn take_base(&mut self) -> Result<Option<Record>, TreeError> {
        let next = self.base.next().await?;
        Ok(std::mem::replace(&mut self.next_base, next))
    }

    async fn take_seen(&mut self) -> Result<Option<Record>, TreeError> {
        let next = self.seen.next().await?;
        Ok(std::mem::replace(&mut self.next_seen, next))
    }
}
