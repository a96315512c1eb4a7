//! Where the sides of a merge have changes, as far as their metaranges and the gaps of their ranges tell.

mod reading;

pub(crate) use braid_tree::Span;
use braid_tree::{RangeDescriptor, RangeStore, Side, key_after, prefix_end};
use braid_types::Result;
use bytes::Bytes;

pub(crate) use self::reading::{Reading, Searches, is_of_table};
use crate::context::merge_memory::{MergeMemory, UnsharedRanges, record_bytes};
use crate::ports::table_merge::Trees;

/// The ranges that only the base has, and those that only a side has.
pub(crate) struct ChangedRanges {
    /// Their spans, in order. A range that was split at its gaps has several.
    pub(crate) of_source: [Vec<Span>; 2],
    pub(crate) of_destination: [Vec<Span>; 2],
    /// Both kinds together, for the source and for the destination.
    joined: [Vec<Span>; 2],
    /// Their descriptors, for the source and for the destination.
    theirs: UnsharedRanges,
    ours: UnsharedRanges,
}

fn span_of(range: &RangeDescriptor) -> Span {
    (range.min_key.clone(), range.max_key.clone())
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

/// Joins ordered spans unless one of the `others` lies between them.
fn stretches(spans: &[Span], others: &[Span]) -> Vec<Span> {
    let stretches = spans.chunk_by(|left, right| !meets(others, &left.1, &right.0));
    stretches.map(|stretch| (stretch[0].0.clone(), stretch[stretch.len() - 1].1.clone())).collect()
}

/// Returns the first of some ordered spans that has a key from `first` to `last`.
fn first_met<'s>(spans: &'s [Span], first: &[u8], last: &[u8]) -> Option<&'s Span> {
    spans.get(spans.partition_point(|span| &span.1[..] < first)).filter(|span| &span.0[..] <= last)
}

/// Returns whether ordered spans have a key from `first` to `last`.
pub(crate) fn meets(spans: &[Span], first: &[u8], last: &[u8]) -> bool {
    first_met(spans, first, last).is_some()
}

pub(crate) fn end_of(directory: impl AsRef<[u8]>) -> Bytes {
    prefix_end(directory.as_ref()).expect("it ends in a character")
}

impl ChangedRanges {
    /// Compares the metaranges. No range is read.
    pub(crate) async fn new(ranges: &dyn RangeStore, trees: Trees, memory: &MergeMemory) -> Result<Self> {
        let sides = memory.unshared(ranges, trees.base, &[trees.destination, trees.source]).await?;
        let [ours, theirs]: [UnsharedRanges; 2] = sides.try_into().expect("there are two sides");
        Ok(Self::of(theirs, ours, |range, spans| spans.push(span_of(range))))
    }

    fn of(
        theirs: UnsharedRanges,
        ours: UnsharedRanges,
        add: impl Fn(&RangeDescriptor, &mut Vec<Span>),
    ) -> Self {
        let spans = |ranges: &Vec<RangeDescriptor>| {
            let mut spans = Vec::with_capacity(ranges.len());
            ranges.iter().for_each(|range| add(range, &mut spans));
            spans
        };
        let (of_source, of_destination) = (theirs.each_ref().map(spans), ours.each_ref().map(spans));
        let joined = [&of_source, &of_destination].map(|spans| joined(spans.concat()));
        Self { of_source, of_destination, joined, theirs, ours }
    }

    pub(crate) fn count(&self) -> usize {
        self.of_source.iter().chain(&self.of_destination).map(Vec::len).sum()
    }

    /// Returns the approximate size of the records that the diffs of both sides read.
    pub(crate) fn all_bytes(&self) -> u64 {
        record_bytes(&self.ours[1]).saturating_mul(2).saturating_add(self.source_bytes())
    }

    /// Returns the size of the records in the ranges of `of_source`, in bytes.
    pub(crate) fn source_bytes(&self) -> u64 {
        record_bytes(self.theirs.iter().flatten())
    }

    /// Returns the spans of the ranges that only the base has, and of those that only this side has.
    pub(crate) fn of_side(&self, side: Side) -> &[Vec<Span>; 2] {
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
    fn runs(&self, side: Side, is_read: impl Fn(&Span) -> bool) -> Vec<(Bytes, Bytes)> {
        let (read, skipped) = self.of_side(side).concat().into_iter().partition(is_read);
        let runs = stretches(&joined(read), &joined(skipped));
        runs.into_iter().map(|(first, last)| (first, key_after(&last))).collect()
    }

    /// Returns whether both the base and the source have changed ranges in a span. Elsewhere the source only adds or removes paths.
    fn is_replaced(&self, (first, last): &Span) -> bool {
        self.of_source.iter().all(|spans| meets(spans, first, last))
    }
}

/// Returns the directories around a path, the outermost first.
pub(crate) fn directories_of(path: &Bytes) -> impl DoubleEndedIterator<Item = Bytes> {
    (0..path.len()).filter(|slash| path[*slash] == b'/').map(|slash| path.slice(..=slash))
}
