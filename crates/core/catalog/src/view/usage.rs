//! Usage under a prefix, summed interval by interval.

use std::sync::Arc;

use braid_kv::Snapshot;
use braid_policy::{Coverage, PathFilter};
use braid_tree::{Bounds, Change, Pending, Usage, Wanted, count_between, prefix_end, usage_between};
use braid_types::{PathPrefix, Result};
use futures::{StreamExt, TryStreamExt};

use super::path_interval::PathInterval;
use super::{View, staged_changes};
use crate::model::restriction::visible_only;

/// The quantity to compute for the paths under a prefix.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Measure {
    /// Their number alone.
    Count,
    /// Their number and their bytes.
    Usage,
}

impl View {
    /// Returns the usage under a prefix.
    pub(crate) async fn usage(&self, snapshot: &Arc<dyn Snapshot>, prefix: &[u8]) -> Result<Usage> {
        self.sum_up(snapshot, prefix, Measure::Usage).await
    }

    /// Returns the usage of those paths under a prefix that are in `visible`. Whole prefixes are summed at once.
    pub(crate) async fn visible_usage(
        &self,
        snapshot: &Arc<dyn Snapshot>,
        prefix: &PathPrefix,
        visible: &PathFilter,
    ) -> Result<Usage> {
        if visible.coverage(prefix.as_str()) == Coverage::All {
            return self.usage(snapshot, prefix.as_bytes()).await;
        }
        let (mut cursor, mut scan) = (visible_only(self.cursor(snapshot), visible), visible.scan());
        cursor.expect(Wanted { end: prefix_end(prefix.as_bytes()), ..Wanted::default() });
        cursor.seek(prefix.as_bytes()).await?;
        let mut sum = Usage::default();
        while let Some(record) = cursor.next().await? {
            let Some(region) = scan.test(&record.key).region else {
                sum = sum.plus(Usage { entries: 1, data_bytes: record.entry_view()?.size });
                continue;
            };
            sum = sum.plus(Box::pin(self.usage(snapshot, region)).await?);
            let Some(end) = prefix_end(region) else { break };
            cursor.seek(&end).await?;
        }
        Ok(sum)
    }

    /// Counts the visible paths under a prefix.
    pub async fn count(&self, snapshot: &Arc<dyn Snapshot>, prefix: &[u8]) -> Result<u64> {
        Ok(self.sum_up(snapshot, prefix, Measure::Count).await?.entries)
    }

    /// Counts the visible paths of an interval.
    pub(crate) async fn count_in(&self, snapshot: &Arc<dyn Snapshot>, piece: &PathInterval) -> Result<u64> {
        Ok(self.usage_of(snapshot, piece, Measure::Count).await?.entries)
    }

    async fn sum_up(&self, snapshot: &Arc<dyn Snapshot>, prefix: &[u8], measure: Measure) -> Result<Usage> {
        let bounds = Bounds::under(prefix);
        let mut sum = Usage::default();
        for piece in self.stack.pieces() {
            if let Some(part) = piece.within(&bounds) {
                sum = sum.plus(self.usage_of(snapshot, &part, measure).await?);
            }
        }
        Ok(sum)
    }

    async fn usage_of(
        &self,
        snapshot: &Arc<dyn Snapshot>,
        piece: &PathInterval,
        measure: Measure,
    ) -> Result<Usage> {
        let (tree, shift) = piece.tree().unwrap_or_else(|| (None, piece.as_on_top()));
        let Bounds { from, until } = shift.bounds();
        let (ranges, from, until) = (&*self.ranges, from.unwrap_or_default(), until.as_deref());
        let below = match measure {
            Measure::Usage => usage_between(ranges, tree, &from, until).await?,
            Measure::Count => {
                Usage { entries: count_between(ranges, tree, &from, until).await?, data_bytes: 0 }
            }
        };
        let staged = staged_changes(snapshot, &self.ranges, piece)
            .map_ok(move |change| Change { key: shift.down(&change.key), ..change })
            .boxed();
        let mut pending = Pending::new(Arc::clone(&self.ranges), tree, staged);
        let (mut gained, mut lost) = (Usage::default(), Usage::default());
        while let Some(change) = pending.next().await? {
            for (record, side) in [(&change.left, &mut lost), (&change.right, &mut gained)] {
                if let Some(record) = record {
                    *side = side.plus(Usage { entries: 1, data_bytes: record.entry()?.size });
                }
            }
        }
        let all = below.plus(gained);
        Ok(Usage {
            entries: all.entries.saturating_sub(lost.entries),
            data_bytes: all.data_bytes.saturating_sub(lost.data_bytes),
        })
    }
}
