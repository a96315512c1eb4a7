//! Tests of the intervals in which trees differ.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use futures::executor::block_on;
use proptest::prelude::*;

use super::support::*;
use super::three::threes;
use crate::intervals::{ChangedIntervals, Gaps, Interval, Ramp};
use crate::run::Bounds;
use crate::{Metarange, RangeDescriptor, open_tree};

/// Trees as maps and as metaranges.
struct Trees<const K: usize> {
    models: [Model; K],
    metaranges: [Arc<Metarange>; K],
    stored: Stored,
    tops: [Arc<Metarange>; K],
}

/// The keys in an interval, each with its tree.
type Keys = BTreeSet<(Bytes, usize)>;

impl<const K: usize> Trees<K> {
    fn new(formats: &[crate::TreeFormat], models: [Model; K]) -> Self {
        let stored = Stored::new();
        let trees = std::array::from_fn(|k| stored.build(&formats[k % formats.len()], &models[k]));
        let tops = trees.map(|tree| block_on(open_tree(&*stored.store, tree)).unwrap());
        Self { models, metaranges: trees.map(|tree| stored.flat(tree)), stored, tops }
    }

    fn intervals(&self, bounds: &Bounds, most: u64) -> Vec<Interval<K>> {
        let mut intervals =
            ChangedIntervals::new(self.tops.clone(), bounds.clone(), Ramp::new(1, most), Gaps::OfChanged);
        std::iter::from_fn(|| block_on(intervals.next(&*self.stored.store)).unwrap()).collect()
    }

    /// Keeps the keys at which the last two trees differ.
    fn changed(&self, mut keys: Keys) -> Keys {
        keys.retain(|(key, _)| self.models[K - 2].get(key) != self.models[K - 1].get(key));
        keys
    }

    fn keys_in(&self, tree: usize, bounds: &Bounds, range: &RangeDescriptor) -> Vec<Bytes> {
        let is_in = |key: &&Bytes| {
            (&range.min_key..=&range.max_key).contains(key)
                && bounds.from.as_ref().is_none_or(|from| *key >= from)
                && bounds.until.as_ref().is_none_or(|until| *key < until)
        };
        self.models[tree].keys().filter(is_in).cloned().collect()
    }

    fn keys(&self, interval: &Interval<K>) -> Keys {
        let mut keys = Keys::new();
        for (tree, ranges) in interval.ranges.iter().enumerate() {
            assert_eq!(ranges[..], self.metaranges[tree].ranges()[interval.indices[tree].clone()]);
            for range in ranges {
                let found = self.keys_in(tree, &interval.bounds, range);
                keys.extend(found.into_iter().map(|key| (key, tree)));
            }
        }
        keys
    }

    /// Returns the keys within `bounds` from ranges that not all trees share.
    fn unshared(&self, bounds: &Bounds) -> Keys {
        let is_shared =
            |range: &RangeDescriptor| self.metaranges.iter().all(|tree| tree.ranges().contains(range));
        let mut keys = Keys::new();
        for (number, tree) in self.metaranges.iter().enumerate() {
            for range in tree.ranges().iter().filter(|range| !is_shared(range)) {
                keys.extend(self.keys_in(number, bounds, range).into_iter().map(|key| (key, number)));
            }
        }
        keys
    }

    /// Returns the size of the ranges that start in the interval, except the last one.
    fn surplus(&self, interval: &Interval<K>) -> u64 {
        let from = interval.first_key();
        let mut sizes: Vec<_> = (0..K)
            .flat_map(|k| &interval.ranges[k])
            .filter(|range| range.min_key > from)
            .map(|range| (range.min_key.clone(), range.size))
            .collect();
        sizes.sort();
        sizes.dedup();
        sizes.pop();
        sizes.into_iter().map(|(_, size)| size).sum()
    }

    fn check(&self, bounds: &Bounds, most: u64) {
        let intervals = self.intervals(bounds, most);
        let keys: Vec<_> = intervals.iter().map(|interval| self.keys(interval)).collect();
        let all: Keys = keys.iter().flatten().cloned().collect();
        let unshared = self.unshared(bounds);
        assert!(if K == 2 { all == unshared } else { all.is_subset(&unshared) }, "{all:?} {unshared:?}");
        assert_eq!(self.changed(all), self.changed(unshared));
        for pair in keys.iter().filter(|keys| !keys.is_empty()).collect::<Vec<_>>().windows(2) {
            assert!(pair[0].last().unwrap().0 < pair[1].first().unwrap().0, "{keys:?}");
        }
        for pair in intervals.windows(2) {
            let is_repeated =
                (0..K).any(|k| pair[0].ranges[k].iter().any(|range| pair[1].ranges[k].contains(range)));
            assert!(
                !is_repeated || !pair.iter().any(Interval::is_whole),
                "a whole interval shares a range: {pair:?}"
            );
        }
        for interval in &intervals {
            let is_unread = K == 3 && (interval.same(1, 2) || interval.same(0, 2));
            assert!(is_unread || self.surplus(interval) < 4 * most, "{interval:?} has more than it should");
        }
    }

    /// Checks that a whole interval has all changed keys in its span.
    fn check_whole(&self) {
        for interval in self.intervals(&Bounds::default(), 2000).into_iter().filter(Interval::is_whole) {
            let keys = self.keys(&interval);
            let (first, last) = (keys.first().unwrap().0.clone(), keys.last().unwrap().0.clone());
            let in_span = (0..K).flat_map(|tree| {
                self.models[tree].range(first.clone()..=last.clone()).map(move |(key, _)| (key.clone(), tree))
            });
            assert_eq!(self.changed(keys), self.changed(in_span.collect()));
        }
    }
}

fn bounds() -> impl Strategy<Value = Bounds> {
    (prop::option::of(keys()), prop::option::of(keys())).prop_map(|(from, until)| Bounds { from, until })
}

proptest! {
    #[test]
    fn intervals_are_where_two_trees_differ(
        formats in prop::collection::vec(formats(), 1..3), left in models(), edits in edits(), bounds in bounds(), most in 1_u64..5000,
    ) {
        let right = applied(&left, &edits);
        Trees::new(&formats, [left, right]).check(&bounds, most);
    }

    #[test]
    fn intervals_are_where_three_trees_differ(
        formats in prop::collection::vec(formats(), 1..4), three in threes(), bounds in bounds(), most in 1_u64..5000,
    ) {
        let trees = Trees::new(&formats, [three.dest, three.base, three.source]);
        trees.check(&bounds, most);
        trees.check_whole();
    }
}

#[test]
fn sizes_grow_up_to_the_largest() {
    let mut ramp = Ramp::new(3, 20);
    let sizes: Vec<_> = (0..5).map(|_| (ramp.size(), ramp.step()).0).collect();
    assert_eq!(sizes, [3, 6, 12, 20, 20]);
}
