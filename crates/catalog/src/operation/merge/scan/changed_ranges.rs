//! Where the sides of a merge have changes, as far as their metaranges tell.

use braid_tree::{Fetches, Passes, RangeDescriptor, RangeStore, Side, TreeId, prefix_end};
use braid_types::Result;
use bytes::Bytes;

use crate::context::merge_memory::{MergeMemory, UnsharedRanges, record_bytes};

/// The first and the last key of a range, or of several.
pub(crate) type Span = (Bytes, Bytes);

/// The ranges that only the base has, and those that only a side has.
pub(crate) struct ChangedRanges {
    pub(crate) of_source: [Vec<Span>; 2],
    pub(crate) of_destination: [Vec<Span>; 2],
    /// The descriptors of `of_source`.
    theirs: [Vec<RangeDescriptor>; 2],
    /// The descriptors of the ranges that only the destination has.
    ours: Vec<RangeDescriptor>,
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
pub(crate) fn joined(mut spans: Vec<Span>) -> Vec<Span> {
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
pub(crate) fn meets(spans: &[Span], first: &[u8], last: &[u8]) -> bool {
    spans.get(spans.partition_point(|span| &span.1[..] < first)).is_some_and(|span| &span.0[..] <= last)
}

pub(crate) fn end_of(directory: impl AsRef<[u8]>) -> Bytes {
    prefix_end(directory.as_ref()).expect("it ends in a character")
}

impl ChangedRanges {
    /// The trees are the base, the destination and the source. Waits for the memory to merge them.
    pub(crate) async fn new(
        ranges: &dyn RangeStore,
        trees: [TreeId; 3],
        memory: &MergeMemory,
    ) -> Result<Self> {
        let sides = memory.unshared(ranges, trees[0], &trees[1..]).await?;
        let [ours, theirs]: [UnsharedRanges; 2] = sides.try_into().expect("there are two sides");
        let (of_source, of_destination) = (spans(&theirs), spans(&ours));
        let [_, ours] = ours;
        let changed = Self { of_source, of_destination, theirs, ours };
        memory.admit(changed.count(), changed.read_bytes()).await?;
        Ok(changed)
    }

    pub(crate) fn count(&self) -> usize {
        self.of_source.iter().chain(&self.of_destination).map(Vec::len).sum()
    }

    /// Returns the size of the records that the merge may read, unless it follows moves.
    pub(crate) fn read_bytes(&self) -> u64 {
        let theirs = self.theirs.iter().flatten().zip(self.of_source.iter().flatten());
        let theirs = theirs
            .filter(|(range, span)| is_contested(range, &self.of_destination) || self.is_replaced(span));
        let ours = self.ours.iter().filter(|range| is_contested(range, &self.of_source));
        record_bytes(theirs.map(|(range, _)| range).chain(ours))
    }

    /// Returns the approximate size of the records that the diffs of both sides read.
    pub(crate) fn all_bytes(&self) -> u64 {
        record_bytes(&self.ours).saturating_mul(2).saturating_add(self.source_bytes())
    }

    /// Returns the size of the records in the ranges of `of_source`, in bytes.
    pub(crate) fn source_bytes(&self) -> u64 {
        record_bytes(self.theirs.iter().flatten())
    }

    /// Returns the ranges that only the base has, and those that only this side has.
    pub(crate) fn of(&self, side: Side) -> &[Vec<Span>; 2] {
        match side {
            Side::Source => &self.of_source,
            Side::Dest => &self.of_destination,
        }
    }

    /// Returns whether both the base and the source have changed ranges in a span. Elsewhere the source only adds or removes paths.
    pub(crate) fn is_replaced(&self, (first, last): &Span) -> bool {
        self.of_source.iter().all(|spans| meets(spans, first, last))
    }

    /// Fetches the ranges that the passes of a merge read whole: those in which the source's changes are searched, and those
    /// where both sides have changes.
    pub(crate) fn fetch_ahead(&self, store: &dyn RangeStore, is_searched: impl Fn(&Span) -> bool) -> Fetches {
        let mut wanted = Vec::new();
        for (range, span) in self.theirs.iter().flatten().zip(self.of_source.iter().flatten()) {
            if is_contested(range, &self.of_destination) {
                wanted.push((range, Passes::Several));
            } else if is_searched(span) {
                wanted.push((range, Passes::One));
            }
        }
        let ours = self.ours.iter().filter(|range| is_contested(range, &self.of_source));
        wanted.extend(ours.map(|range| (range, Passes::One)));
        wanted.sort_by(|(one, _), (other, _)| one.min_key.cmp(&other.min_key));
        let mut fetches = Fetches::default();
        for (range, passes) in wanted {
            fetches.add(store, range, passes);
        }
        fetches
    }
}

/// Returns the directories around a path, the outermost first.
pub(crate) fn directories_of(path: &Bytes) -> impl DoubleEndedIterator<Item = Bytes> {
    (0..path.len()).filter(|slash| path[*slash] == b'/').map(|slash| path.slice(..=slash))
}
