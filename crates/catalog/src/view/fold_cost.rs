//! The ranges that make up the cost of folding a view's layers.

use std::sync::Arc;

use async_stream::try_stream;
use braid_kv::Snapshot;
use braid_tree::{Bounds, RangeDescriptor, Ranges, TreeError};
use bytes::Bytes;
use futures::TryStreamExt;
use futures::stream::BoxStream;

use super::{View, staged_changes};

impl View {
    /// Returns the ranges that a fold rewrites because staged entries or deltas fall into them. They are not read.
    pub(crate) fn touched_ranges<'a>(
        &'a self,
        snapshot: &'a Arc<dyn Snapshot>,
    ) -> BoxStream<'a, Result<RangeDescriptor, TreeError>> {
        Box::pin(try_stream! {
            for piece in self.stack.pieces() {
                let tree = piece.unmoved_tree();
                let (mut changes, mut passed) = (staged_changes(snapshot, &self.ranges, &piece), None::<Bytes>);
                while let Some(change) = changes.try_next().await? {
                    if passed.as_ref().is_some_and(|passed| change.key <= *passed) {
                        continue;
                    }
                    let rest = Bounds { from: Some(change.key), until: piece.end() };
                    let mut rest = Ranges::open(&*self.ranges, tree, rest).await?;
                    let Some(range) = rest.next(&*self.ranges).await? else { break };
                    passed = Some(range.max_key.clone());
                    yield range;
                }
            }
        })
    }

    /// Returns the ranges of moved directories and of deltas, whose entries a fold copies. Each is given by its first visible
    /// path and its number of entries. They are not read.
    pub(crate) fn copied_ranges(&self) -> BoxStream<'_, Result<(Bytes, u64), TreeError>> {
        Box::pin(try_stream! {
            for piece in self.stack.pieces() {
                let trees: Vec<_> = piece.deltas().map(|(tree, shift)| (Some(tree), shift)).collect();
                for (tree, shift) in trees.into_iter().chain(piece.moved_tree()) {
                    let mut ranges = Ranges::open(&*self.ranges, tree, shift.bounds()).await?;
                    while let Some(range) = ranges.next(&*self.ranges).await? {
                        let first = if shift.has(&range.min_key) { shift.up(range.min_key) } else { piece.start() };
                        yield (first, range.count);
                    }
                }
            }
        })
    }
}
