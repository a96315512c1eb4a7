//! What a merge reads. This is worked out once, for all of its searches, its memory and its fetching ahead.
//!
//! It reads the *contested* ranges, where both sides have changes, and those that a search asks for. Two steps narrow that down:
//!
//! 1. Such a range that spans several of another tree is read first, and split at its gaps. What lies in those is not contested by it.
//! 2. Ranges that both sides have added are *agreed*. So are those that both have dropped, unless a file may have moved out of them.

use std::collections::HashMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Diff, Fetches, Passes, Pool, RangeDescriptor, RangeStore, Side, Span, Spanning, key_after};
use braid_types::{RangeId, Result};
use bytes::Bytes;
use futures::{StreamExt, TryFutureExt, TryStreamExt, stream};

use super::{ChangedRanges, end_of, first_met, joined, meets, span_of, stretches};
use crate::context::merge_memory::{MergeMemory, record_bytes};
use crate::model::table::list_possible_logs;
use crate::ports::table_merge::Trees;
use crate::ports::table_store::TABLE_ENTRIES;

/// Number of ranges that are split concurrently.
const SPLIT_AT_ONCE: usize = 4;

/// The spans of the parts of ranges.
type PartSpans = HashMap<RangeId, Vec<Span>>;

/// The source's ranges that the searches need, beyond those that are contested or have entries of the Iceberg catalog.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Searches {
    /// All ranges that the source has changed.
    pub(crate) all: bool,
    /// The ranges in which the source may have replaced objects.
    pub(crate) replaced: bool,
    /// The ranges that the source has added in a gap, if they begin or end with a file that a table would have.
    pub(crate) new_tables: bool,
}

/// The changed ranges of a merge, and which of them it reads.
pub(crate) struct Reading {
    pub(crate) changed: ChangedRanges,
    pub(crate) searches: Searches,
    /// What it would read without knowing of gaps and agreements, in order.
    by_descriptors: Vec<Span>,
    /// The stretches of agreed ranges, in order. No other changed range meets one.
    agreed: Vec<Span>,
    /// Whether both sides are known to have only deleted paths.
    pub(crate) only_deletes: bool,
}

/// Returns whether a table would have such a file.
pub(crate) fn is_of_table(key: &Bytes) -> bool {
    key.ends_with(b".parquet") || list_possible_logs(&String::from_utf8_lossy(key)).next().is_some()
}

fn is_of_catalog((first, last): &Span) -> bool {
    last >= TABLE_ENTRIES && *first <= end_of(TABLE_ENTRIES)
}

/// Returns the spans of a range among those of its list.
fn spans_of<'s>(range: &RangeDescriptor, spans: &'s [Span]) -> &'s [Span] {
    let rest = &spans[spans.partition_point(|span| span.0 < range.min_key)..];
    &rest[..rest.partition_point(|span| span.1 <= range.max_key)]
}

#[boxed]
impl Reading {
    /// Works out what to read, and waits for the memory to merge the trees.
    pub(crate) async fn new(
        changed: ChangedRanges,
        searches: Searches,
        trees: Trees,
        ranges: &Arc<dyn RangeStore>,
        pool: &Pool,
        memory: &MergeMemory,
    ) -> Result<Self> {
        let mut reading =
            Self { changed, searches, by_descriptors: Vec::new(), agreed: Vec::new(), only_deletes: false };
        let read = reading.changed.of_source.iter().flatten().filter(|span| reading.is_read(span));
        reading.by_descriptors = joined(read.cloned().collect());
        let mut reading = reading.split(&**ranges, pool, memory).await?;
        let (added, dropped) = (reading.changed.added_by_both(), reading.changed.dropped_by_both());
        if added.is_empty() && !dropped.is_empty() {
            reading.agree_on(&dropped);
            memory.admit(reading.changed.count(), reading.bytes()).await?;
            if !reading.changed.has_write(trees, ranges, pool).await? {
                return Ok(Self { only_deletes: true, ..reading });
            }
        }
        reading.agree_on(&added);
        memory.admit(reading.changed.count(), reading.bytes()).await?;
        Ok(reading)
    }

    /// Splits the ranges that it would read at their gaps, and then those that reach into a gap at its ends.
    async fn split(self, store: &dyn RangeStore, pool: &Pool, memory: &MergeMemory) -> Result<Self> {
        let mut parts = self.parts(self.with_gaps(), store, pool, memory).await?;
        parts.retain(|_, parts| parts.len() > 1);
        if parts.is_empty() {
            return Ok(self);
        }
        let edges = self.parts(self.at_edges(&parts), store, pool, memory).await?;
        parts.extend(edges);
        let ChangedRanges { theirs, ours, .. } = self.changed;
        let changed = ChangedRanges::of(theirs, ours, |range, spans| match parts.get(&range.id) {
            Some(parts) => spans.extend_from_slice(parts),
            None => spans.push(span_of(range)),
        });
        Ok(Self { changed, ..self })
    }

    async fn parts(
        &self,
        ranges: Vec<Spanning>,
        store: &dyn RangeStore,
        pool: &Pool,
        memory: &MergeMemory,
    ) -> Result<PartSpans> {
        if ranges.is_empty() {
            return Ok(PartSpans::new());
        }
        let bytes = record_bytes(ranges.iter().map(Spanning::range));
        memory.admit(self.changed.count(), bytes).await?;
        let (mut fetches, mut splits) = (Fetches::default(), Vec::new());
        for spanning in ranges {
            let id = spanning.range().id;
            fetches.add(store, spanning.range(), Passes::Several);
            splits.push(spanning.split(store, pool).map_ok(move |parts| (id, parts)));
        }
        Ok(stream::iter(splits).buffer_unordered(SPLIT_AT_ONCE).try_collect().await?)
    }
}

impl Reading {
    /// Returns the ranges that it would read and that may have gaps.
    fn with_gaps(&self) -> Vec<Spanning> {
        let ChangedRanges { theirs, ours, .. } = &self.changed;
        let lists: Vec<_> = theirs.iter().chain(ours).map(Vec::as_slice).collect();
        self.select(|range| Spanning::of(range, &lists))
    }

    /// Returns the other ranges that it would read and in which a gap begins or ends.
    fn at_edges(&self, split: &PartSpans) -> Vec<Spanning> {
        let gaps = split.values().flat_map(|parts| parts.windows(2));
        let mut starts: Vec<_> = gaps.flat_map(|two| [key_after(&two[0].1), two[1].0.clone()]).collect();
        starts.sort();
        self.select(|range| Spanning::at(range, &starts).filter(|_| !split.contains_key(&range.id)))
    }

    fn select(&self, spanning: impl Fn(&RangeDescriptor) -> Option<Spanning>) -> Vec<Spanning> {
        let mut found: Vec<_> = self.ranges().filter_map(|(range, _)| spanning(range)).collect();
        found.sort_by(|one, other| one.range().min_key.cmp(&other.range().min_key));
        found
    }

    fn agree_on(&mut self, spans: &[Span]) {
        self.agreed = Vec::new();
        if !spans.is_empty() {
            let all = self.changed.of_source.iter().chain(&self.changed.of_destination).flatten();
            let others = all.filter(|(first, last)| !meets(spans, first, last)).cloned().collect();
            self.agreed = stretches(spans, &joined(others));
        }
    }

    /// Returns the stretch in which both sides have made the same changes, if a span is in one.
    pub(crate) fn agreement(&self, (first, last): &Span) -> Option<&Span> {
        first_met(&self.agreed, first, last)
    }

    /// Returns whether the other side may have changed a span of this side in another way.
    pub(crate) fn is_contested(&self, side: Side, span: &Span) -> bool {
        self.changed.meets(side.other(), span) && self.agreement(span).is_none()
    }

    /// Returns whether the searches get the source's changes in one of its spans.
    pub(crate) fn is_read(&self, span: &Span) -> bool {
        let Searches { all, replaced, new_tables } = self.searches;
        let has_new_table = || {
            new_tables
                && (is_of_table(&span.0) || is_of_table(&span.1))
                && self.changed.of_source[1].binary_search(span).is_ok()
        };
        all || self.is_contested(Side::Source, span)
            || (replaced || is_of_catalog(span)) && self.changed.is_replaced(span)
            || self.is_read_by_descriptors(span) && (is_of_catalog(span) || has_new_table())
    }

    fn is_read_by_descriptors(&self, (first, last): &Span) -> bool {
        first_met(&self.by_descriptors, first, last).is_some_and(|read| read.0 <= first && *last <= read.1)
    }

    /// Returns the spans of a side, with one for each stretch of agreed ranges.
    pub(crate) fn outline(&self, side: Side) -> impl Iterator<Item = &Span> {
        let own = self.changed.of_side(side).iter().flatten();
        own.filter(|span| self.agreement(span).is_none()).chain(&self.agreed)
    }

    /// Returns the stretches of ranges that the source has dropped, and that stay unread only because they lie in a gap.
    pub(crate) fn dropped_in_gaps(&self) -> Vec<Span> {
        let [old, new] = &self.changed.of_source;
        let dropped = old.iter().filter(|span| self.is_read_by_descriptors(span) && !self.is_read(span));
        stretches(&dropped.cloned().collect::<Vec<_>>(), new)
    }

    /// Returns the bounds of the diffs that give the searches a side's changes. Of the destination's, they need the contested ones.
    pub(crate) fn runs(&self, side: Side) -> Vec<(Bytes, Bytes)> {
        self.changed.runs(side, |span| match side {
            Side::Source => self.is_read(span),
            Side::Dest => self.is_contested(side, span),
        })
    }

    /// Returns the ranges that are read whole, by the searches or to merge them.
    fn ranges(&self) -> impl Iterator<Item = (&RangeDescriptor, Passes)> {
        let changed = &self.changed;
        let theirs = changed.theirs.iter().zip(&changed.of_source).flat_map(move |(ranges, spans)| {
            ranges.iter().filter_map(move |range| {
                let own = spans_of(range, spans);
                match own.iter().any(|span| self.is_contested(Side::Source, span)) {
                    true => Some((range, Passes::Several)),
                    false => own.iter().any(|span| self.is_read(span)).then_some((range, Passes::One)),
                }
            })
        });
        let ours = changed.ours[1].iter().filter(move |range| {
            spans_of(range, &changed.of_destination[1]).iter().any(|span| self.is_contested(Side::Dest, span))
        });
        theirs.chain(ours.map(|range| (range, Passes::One)))
    }

    /// Returns the size of the records that the merge reads, unless it follows moves.
    pub(crate) fn bytes(&self) -> u64 {
        record_bytes(self.ranges().map(|(range, _)| range))
    }

    /// Fetches those ranges.
    pub(crate) fn fetch_ahead(&self, store: &dyn RangeStore) -> Fetches {
        let mut wanted: Vec<_> = self.ranges().collect();
        wanted.sort_by(|(one, _), (other, _)| one.min_key.cmp(&other.min_key));
        let mut fetches = Fetches::default();
        for (range, passes) in wanted {
            fetches.add(store, range, passes);
        }
        fetches
    }
}

impl ChangedRanges {
    /// Returns the spans of the ranges that both sides have, where the base has nothing.
    fn added_by_both(&self) -> Vec<Span> {
        let ([old, new], ours) = (&self.of_source, &self.ours[1]);
        let shared = self.theirs[1].iter().filter(|range| {
            ours.get(ours.partition_point(|own| own.min_key < range.min_key))
                .is_some_and(|own| own.id == range.id)
        });
        let spans = shared.flat_map(|range| spans_of(range, new));
        spans.filter(|(first, last)| !meets(old, first, last)).cloned().collect()
    }

    /// Returns the spans of the base in which neither side has anything.
    fn dropped_by_both(&self) -> Vec<Span> {
        let ([old, theirs], [lost, ours]) = (&self.of_source, &self.of_destination);
        let is_dropped = |(first, last): &&Span| {
            meets(lost, first, last) && !meets(theirs, first, last) && !meets(ours, first, last)
        };
        old.iter().filter(is_dropped).cloned().collect()
    }

    /// Returns whether a side has added or replaced an object.
    #[boxed]
    async fn has_write(&self, trees: Trees, ranges: &Arc<dyn RangeStore>, pool: &Pool) -> Result<bool> {
        for side in [Side::Source, Side::Dest] {
            for (from, until) in self.runs(side, |(first, last)| meets(&self.of_side(side)[1], first, last)) {
                let diff = Diff::with_relocations(Arc::clone(ranges), pool, trees.base, trees.of(side));
                let mut diff = diff.between(from, Some(until));
                while let Some(change) = diff.next().await? {
                    if change.right.is_some() {
                        return Ok(true);
                    }
                }
            }
        }
        Ok(false)
    }
}
