//! Where the sides of a merge have changes, as far as their metaranges tell.

use braid_tree::{RangeDescriptor, RangeStore, Side, TreeId, prefix_end, unshared_ranges};
use braid_types::{RangeId, Result};
use bytes::Bytes;
use futures::future::try_join_all;
use futures::try_join;

/// The most ranges that are loaded at once before a search, and the most bytes of their records.
const PRELOADED_RANGES: usize = 64;
const PRELOADED_BYTES: u64 = 64 << 20;

/// The first and the last key of a range, or of several.
pub(crate) type Span = (Bytes, Bytes);

/// The ranges that only the base has, and those that only a side has.
pub(crate) struct ChangedRanges {
    pub(super) of_source: [Vec<Span>; 2],
    pub(super) of_destination: [Vec<Span>; 2],
    /// The size of the records in the ranges of `of_source`, in bytes.
    pub(super) source_bytes: u64,
    /// The ranges where both sides have changes: those of base and source, and those of the destination. Empty if they are too many to preload.
    contested: [Vec<RangeId>; 2],
}

fn spans(trees: &[Vec<RangeDescriptor>; 2]) -> [Vec<Span>; 2] {
    trees
        .each_ref()
        .map(|ranges| ranges.iter().map(|range| (range.min_key.clone(), range.max_key.clone())).collect())
}

/// Returns whether a range overlaps the changes of a side.
fn is_contested(range: &RangeDescriptor, changes: &[Vec<Span>; 2]) -> bool {
    changes.iter().any(|spans| meets(spans, &range.min_key, &range.max_key))
}

/// Sorts spans, and joins those that overlap.
pub(super) fn joined(mut spans: Vec<Span>) -> Vec<Span> {
    spans.sort();
    spans.dedup_by(|next, last| {
        let overlaps = next.0 <= last.1;
        if overlaps && next.1 > last.1 {
            last.1 = next.1.clone();
        }
        overlaps
    });
    spans
}

/// Returns whether ordered spans have a key from `first` to `last`.
pub(super) fn meets(spans: &[Span], first: &[u8], last: &[u8]) -> bool {
    spans.get(spans.partition_point(|span| &span.1[..] < first)).is_some_and(|span| &span.0[..] <= last)
}

pub(super) fn end_of(directory: impl AsRef<[u8]>) -> Bytes {
    prefix_end(directory.as_ref()).expect("it ends in a character")
}

impl ChangedRanges {
    /// The trees are the base, the destination and the source.
    pub(super) async fn new(ranges: &dyn RangeStore, trees: [TreeId; 3]) -> Result<Self> {
        let [base, destination, source] = trees;
        let [ours, theirs] = [destination, source].map(|side| unshared_ranges(ranges, base, side));
        let (ours, theirs) = try_join!(ours, theirs)?;
        let (of_source, of_destination) = (spans(&theirs), spans(&ours));
        let source_bytes = theirs.iter().flatten().map(|range| range.size).fold(0, u64::saturating_add);
        let mut contested: [Vec<_>; 2] = [
            theirs.iter().flatten().filter(|range| is_contested(range, &of_destination)).collect(),
            ours[1].iter().filter(|range| is_contested(range, &of_source)).collect(),
        ];
        let sizes = contested.iter().flatten().map(|range| range.size);
        if sizes.clone().count() > PRELOADED_RANGES || sizes.fold(0, u64::saturating_add) > PRELOADED_BYTES {
            contested = Default::default();
        }
        let contested = contested.map(|ranges| ranges.iter().map(|range| range.id).collect());
        Ok(Self { of_source, of_destination, source_bytes, contested })
    }

    /// Returns the ranges that only the base has, and those that only this side has.
    pub(super) fn of(&self, side: Side) -> &[Vec<Span>; 2] {
        match side {
            Side::Source => &self.of_source,
            Side::Dest => &self.of_destination,
        }
    }

    /// Loads the contested ranges, which the merge reads whole anyway. A search would read the destination's in parts, one request
    /// after the other. Those of base and source are opened, so that the cache keeps the blocks that a search decodes for the merge.
    pub(super) async fn preload(&self, ranges: &dyn RangeStore) -> Result<()> {
        let [compared, probed] = &self.contested;
        let compared = try_join_all(compared.iter().map(|id| ranges.range(id)));
        let probed = try_join_all(probed.iter().map(|id| ranges.prefetch(id)));
        try_join!(compared, probed)?;
        Ok(())
    }
}

/// Returns the directories around a path, the outermost first.
pub(super) fn directories_of(path: &Bytes) -> impl DoubleEndedIterator<Item = Bytes> {
    (0..path.len()).filter(|slash| path[*slash] == b'/').map(|slash| path.slice(..=slash))
}
