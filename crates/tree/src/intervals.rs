//! The key intervals in which trees differ, computed from their metaranges alone.
//!
//! The ranges of several trees are traversed together in key order. Overlapping ranges form an *interval* of
//! keys whose ends no range crosses. A range that all trees share needs no comparison and forms no interval.
//! An interval with many ranges is split, to bound the data compared at a time. A range that crosses the
//! split belongs to both intervals.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use crate::run::Bounds;
use crate::{Metarange, RangeDescriptor};

/// Factor by which an interval may exceed the target size in order to end where a range of the first tree
/// starts.
const MAX_OVERSHOOT: u64 = 4;

/// Sizes of work units. The first units are small, so that first results arrive early.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ramp {
    next: u64,
    most: u64,
}

impl Ramp {
    /// Creates sizes that double from `first` bytes up to `most`.
    pub(crate) fn new(first: u64, most: u64) -> Self {
        Self { next: first.min(most), most }
    }

    /// Returns the size of the current unit.
    pub(crate) fn size(&self) -> u64 {
        self.next
    }

    /// Advances to the next unit.
    pub(crate) fn step(&mut self) {
        self.next = self.next.saturating_mul(2).min(self.most);
    }
}

/// A key interval of `K` trees, with each tree's ranges that may overlap it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Interval<const K: usize> {
    /// The interval's bounds, where it starts or ends inside a range. Without bounds, it covers all keys of
    /// its ranges.
    pub(crate) bounds: Bounds,
    /// For each tree, the indices of its ranges.
    pub(crate) ranges: [Range<usize>; K],
}

impl<const K: usize> Interval<K> {
    /// Returns whether the interval covers all keys of its ranges.
    pub(crate) fn is_whole(&self) -> bool {
        self.bounds == Bounds::default()
    }
}

/// A lazy iterator over the intervals in which trees may differ, in key order.
#[derive(Debug, Clone)]
pub(crate) struct ChangedIntervals<const K: usize> {
    trees: [Arc<Metarange>; K],
    /// For each tree, the first range not yet consumed.
    heads: [usize; K],
    /// The start of the next interval, if it may be inside a range.
    from: Option<Bytes>,
    until: Option<Bytes>,
    ramp: Ramp,
}

impl<const K: usize> ChangedIntervals<K> {
    /// Creates an iterator over the intervals within `bounds`. Once an interval has the ramp's size, it ends
    /// before a range, preferably a nearby range of the first tree.
    pub(crate) fn new(trees: [Arc<Metarange>; K], bounds: Bounds, ramp: Ramp) -> Self {
        let Bounds { from, until } = bounds;
        let is_empty = from.as_ref().is_some_and(|from| until.as_ref().is_some_and(|until| from >= until));
        let heads = std::array::from_fn(|k| match &from {
            _ if is_empty => trees[k].ranges().len(),
            Some(from) => trees[k].position(from),
            None => 0,
        });
        Self { trees, heads, from, until, ramp }
    }

    /// Returns the ranges of one tree in an interval.
    pub(crate) fn ranges(&self, interval: &Interval<K>, tree: usize) -> &[RangeDescriptor] {
        &self.trees[tree].ranges()[interval.ranges[tree].clone()]
    }

    /// Returns whether two trees have the same ranges in an interval.
    pub(crate) fn same(&self, interval: &Interval<K>, left: usize, right: usize) -> bool {
        same_ranges(self.ranges(interval, left), self.ranges(interval, right))
    }

    /// Returns the lowest possible key of the next interval; `None` if there is none.
    pub(crate) fn first_key(&mut self) -> Option<Bytes> {
        self.skip_equal();
        let (_, range) = self.lowest(&self.heads)?;
        Some(self.from.clone().unwrap_or_default().max(range.min_key.clone()))
    }

    /// Skips ranges that all trees share.
    fn skip_equal(&mut self) {
        while let Some(first) = self.head(0)
            && self.until.as_ref().is_none_or(|until| first.min_key < until)
            && (1..K).all(|k| self.head(k).is_some_and(|range| range.id == first.id))
        {
            self.heads = self.heads.map(|head| head + 1);
            self.from = None;
        }
    }

    fn head(&self, tree: usize) -> Option<&RangeDescriptor> {
        self.trees[tree].ranges().get(self.heads[tree])
    }

    /// Returns the tree whose range at its index in `at` has the lowest first key, and that range.
    fn lowest(&self, at: &[usize; K]) -> Option<(usize, &RangeDescriptor)> {
        let heads = (0..K).filter_map(|k| Some((k, self.trees[k].ranges().get(at[k])?)));
        let lowest = heads.min_by(|(_, left), (_, right)| left.min_key.cmp(&right.min_key));
        lowest.filter(|(_, range)| self.until.as_ref().is_none_or(|until| range.min_key < until))
    }

    /// Returns the next interval's end index in each tree, its greatest key, and the key at which it is
    /// split, if any.
    fn gather(&self) -> ([usize; K], Option<Bytes>, Option<Bytes>) {
        let (mut ends, mut size, mut last) = (self.heads, 0, None::<&Bytes>);
        while let Some((tree, range)) = self.lowest(&ends) {
            if last.is_some_and(|last| range.min_key > last) {
                break;
            }
            let wanted =
                if tree == 0 { self.ramp.size() } else { self.ramp.size().saturating_mul(MAX_OVERSHOOT) };
            let goes_on = self.from.as_ref().is_none_or(|from| range.min_key > from);
            if size >= wanted && last.is_some() && goes_on {
                return (ends, last.cloned(), Some(range.min_key.clone()));
            }
            ends[tree] += 1;
            size += range.size;
            last = last.max(Some(&range.max_key));
        }
        (ends, last.cloned(), None)
    }
}

/// Returns whether two trees, or parts of them, consist of the same ranges.
pub(crate) fn same_ranges(left: &[RangeDescriptor], right: &[RangeDescriptor]) -> bool {
    left.len() == right.len() && left.iter().zip(right).all(|(left, right)| left.id == right.id)
}

impl<const K: usize> Iterator for ChangedIntervals<K> {
    type Item = Interval<K>;

    fn next(&mut self) -> Option<Interval<K>> {
        self.skip_equal();
        let (ends, last, cut) = self.gather();
        let last = last?;
        self.ramp.step();
        let ranges: [Range<usize>; K] = std::array::from_fn(|k| self.heads[k]..ends[k]);
        let end = self.until.clone().filter(|until| last >= until);
        let bounds = Bounds { from: self.from.take(), until: cut.clone().or(end) };
        self.heads = match &cut {
            // In each tree, only the last range can extend past the split.
            Some(cut) => std::array::from_fn(|k| {
                let across = ranges[k].end.checked_sub(1).filter(|last| ranges[k].contains(last));
                match across {
                    Some(across) if self.trees[k].ranges()[across].max_key >= cut => across,
                    _ => ranges[k].end,
                }
            }),
            None => ends,
        };
        self.from = cut;
        Some(Interval { bounds, ranges })
    }
}
