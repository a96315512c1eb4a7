//! What makes up the cost of folding or joining a view's layers.

use std::sync::Arc;

use async_stream::try_stream;
use braid_kv::Snapshot;
use braid_tree::{Bounds, RangeDescriptor, Ranges, TreeError, count_between};
use braid_types::Error;
use bytes::Bytes;
use futures::future::{ok, try_join_all};
use futures::stream::BoxStream;
use futures::{FutureExt, StreamExt, TryStreamExt};

use super::{View, scan_rows, staged_changes};
use crate::record::staged;

impl View {
    /// Returns the number of entries and deletions that a listing of a prefix goes through, or any number above `most` if there
    /// are more. Trees are counted by their descriptors.
    pub(crate) async fn stored_under(
        &self,
        snapshot: &Arc<dyn Snapshot>,
        prefix: &[u8],
        most: u64,
    ) -> Result<u64, Error> {
        let mut count = 0;
        for piece in self.stack.pieces_under(prefix) {
            let deltas = piece.deltas().map(|(tree, shift)| (Some(tree), shift.bounds()));
            let trees: Vec<_> =
                deltas.chain(piece.tree().map(|(tree, shift)| (tree, shift.bounds()))).collect();
            for (tree, Bounds { from, until }) in trees {
                count +=
                    count_between(&*self.ranges, tree, &from.unwrap_or_default(), until.as_deref()).await?;
            }
            let Some(left) = most.checked_sub(count) else { break };
            let mut scans = Vec::new();
            for (token, shift) in piece.staged() {
                let Bounds { from, until } = shift.bounds();
                let range = staged::range_between(&token, &from.unwrap_or_default(), until.as_deref());
                let rows = scan_rows(snapshot, range).take(left as usize + 1);
                scans.push(rows.try_fold(0, |rows: u64, _| ok(rows + 1)).boxed());
            }
            count += try_join_all(scans).await?.iter().sum::<u64>();
        }
        Ok(count)
    }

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
