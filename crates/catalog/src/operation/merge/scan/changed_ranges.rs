//! Where the sides of a merge have changes, as far as their metaranges tell.

use braid_tree::{Fetches, Passes, RangeDescriptor, RangeStore, Side, key_after, prefix_end};
use braid_types::Result;
use bytes::Bytes;

use crate::context::merge_memory::{MergeMemory, UnsharedRanges, record_bytes};
use crate::ports::table_merge::Trees;

/// The first and the last key of a range, or of several.
pub(crate) type Span = (Bytes, Bytes);

/// The ranges that only the base has, and those that only a side has.
pub(crate) struct ChangedRanges {
    pub(crate) of_source: [Vec<Span>; 2],
    pub(crate) of_destination: [Vec<Span>; 2],
    /// Both kinds together, for the source and for the destination.
    joined: [Vec<Span>; 2],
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
    /// Waits for the memory to merge the trees.
    pub(crate) async fn new(ranges: &dyn RangeStore, trees: Trees, memory: &MergeMemory) -> Result<Self> {
        let sides = memory.unshared(ranges, trees.base, &[trees.destination, trees.source]).await?;
        let [ours, theirs]: [UnsharedRanges; 2] = sides.try_into().expect("there are two sides");
        let (of_source, of_destination) = (spans(&theirs), spans(&ours));
        let [_, ours] = ours;
        let joined = [&of_source, &of_destination].map(|spans| joined(spans.concat()));
        let changed = Self { of_source, of_destination, joined, theirs, ours };
        memory.admit(changed.count(), changed.read_bytes()).await?;
        Ok(changed)
    }

    pub(crate) fn count(&self) -> usize {
        self.of_source.iter().chain(&self.of_destination).map(Vec::len).sum()
    }

    /// Returns the size of the records that the merge may read, unless it follows moves.
    pub(crate) fn read_bytes(&self) -> u64 {
        let theirs = self.theirs.iter().flatten().zip(self.of_source.iter().flatten());
        let theirs = theirs.filter(|(_, span)| self.meets(Side::Dest, span) || self.is_replaced(span));
        let ours =
            self.ours.iter().filter(|range| meets(self.spans(Side::Source), &range.min_key, &range.max_key));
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

    /// Returns where a side has changes, in order.
    pub(crate) fn spans(&self, side: Side) -> &[Span] {
        &self.joined[usize::from(side == Side::Dest)]
    }

    pub(crate) fn meets(&self, side: Side, (first, last): &Span) -> bool {
        meets(self.spans(side), first, last)
    }

    /// Returns the bounds of the diffs that read some ranges of a side. One goes on over unchanged ranges, and so reads ahead.
    pub(crate) fn runs(&self, side: Side, is_read: impl Fn(&Span) -> bool) -> Vec<(Bytes, Bytes)> {
        let (read, skipped) = self.of(side).concat().into_iter().partition(is_read);
        let (read, skipped) = (joined(read), joined(skipped));
        let runs = read.chunk_by(|left, right| !meets(&skipped, &left.1, &right.0));
        runs.map(|run| (run[0].0.clone(), key_after(&run[run.len() - 1].1))).collect()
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
            if self.meets(Side::Dest, span) {
                wanted.push((range, Passes::Several));
            } else if is_searched(span) {
                wanted.push((range, Passes::One));
            }
        }
        let ours =
            self.ours.iter().filter(|range| meets(self.spans(Side::Source), &range.min_key, &range.max_key));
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
