//! Where an interval ends early, so that ranges which need no reading are not tied to those which do.
//!
//! Such ranges are those that two of three trees share, and those in a [gap](crate::gaps) of the other trees.

use std::ops::ControlFlow;

use bytes::Bytes;
use futures::future::try_join_all;

use super::{Heads, same_ranges};
use crate::descriptor::Child;
use crate::gaps::{Span, key_after_gap};
use crate::range_file::open_described;
use crate::run::Opened;
use crate::three_way::{BASE, DEST, SOURCE};
use crate::{Fetches, Passes, RangeDescriptor, RangeStore, TreeError};

/// The pairs of trees whose equal ranges decide a merge. The last one gives it the source's ranges.
const PAIRS: [[usize; 2]; 3] = [[BASE, SOURCE], [DEST, SOURCE], [DEST, BASE]];

/// An interval that ids decide is worth keeping apart if a tree has more ranges than this in it.
const FEW_RANGES: usize = 2;

/// For each range that was read for its gaps, this many later ones are fetched ahead, up to a limit.
const FETCHED_PER_READ: usize = 4;
const MOST_FETCHED: usize = 32;

/// Where ranges are read to find their gaps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Gaps {
    /// Where both sides of a merge have changes. Ids decide all else.
    OfContested,
    /// Also where only the last tree has changes, for a caller that would read those.
    OfChanged,
}

/// Decides where intervals end early.
pub(super) struct Splitter {
    gaps: Gaps,
    /// The ranges that were last searched for a gap. They are mostly asked again.
    open: Vec<Opened>,
    read: usize,
    fetches: Fetches,
}

impl Splitter {
    pub(super) fn new(gaps: Gaps) -> Self {
        Self { gaps, open: Vec::new(), read: 0, fetches: Fetches::default() }
    }

    /// Returns whether ids decide an interval with these ranges, also with those that start at `key`, so that nobody reads it.
    pub(super) fn stays_unread<const K: usize>(
        &self,
        heads: &Heads<K>,
        ranges: &[Vec<RangeDescriptor>; K],
        key: &Bytes,
    ) -> bool {
        let next = |tree: usize| heads.starting_at(tree, key).first().map(Child::file);
        let stays = |&[one, other]: &[usize; 2]| {
            (self.gaps == Gaps::OfContested || [one, other] != [DEST, BASE])
                && next(one) == next(other)
                && same_ranges(&ranges[one], &ranges[other])
        };
        K == 3 && PAIRS.iter().any(stays)
    }

    /// Returns whether an interval with these ranges ends before `key`, where the next range starts. No page may start there.
    /// The ends of gaps are noted in `heads`.
    pub(super) async fn splits<const K: usize>(
        &mut self,
        store: &dyn RangeStore,
        heads: &mut Heads<K>,
        ranges: &[Vec<RangeDescriptor>; K],
        key: &Bytes,
    ) -> Result<bool, TreeError> {
        let (span, spanning) = match self.by_descriptors(heads, ranges, key) {
            ControlFlow::Break(splits) => return Ok(splits),
            ControlFlow::Continue(undecided) => undecided,
        };
        self.open_all(store, heads, ranges, spanning).await?;
        let mut has_gap = false;
        for (tree, range) in spanning.into_iter().enumerate() {
            if let Some(opened) = range.and_then(|range| self.opened(range))
                && let Some(key) = key_after_gap(opened, &span)?
            {
                heads.after_gaps[tree] = Some((opened.range.id.into(), key));
                has_gap = true;
            }
        }
        Ok(has_gap)
    }

    /// Decides if descriptors are enough. If not, returns the span of the next two ranges, and each tree's range that encloses it.
    fn by_descriptors<'r, const K: usize>(
        &self,
        heads: &Heads<K>,
        ranges: &'r [Vec<RangeDescriptor>; K],
        key: &Bytes,
    ) -> ControlFlow<bool, (Span, [Option<&'r RangeDescriptor>; K])> {
        let pairs = if K == 3 { &PAIRS[..] } else { &[] };
        let starting: [&[Child]; K] = std::array::from_fn(|tree| heads.starting_at(tree, key));
        let next = |tree: usize, index: usize| starting[tree].get(index).map(Child::file);
        let has_agreed = |[one, other]: [usize; 2]| same_ranges(&ranges[one], &ranges[other]);
        let mut agreed = pairs.iter().filter(|pair| has_agreed(**pair)).peekable();
        if ranges.iter().any(|own| own.len() > FEW_RANGES)
            && agreed.peek().is_some()
            && agreed.all(|&[one, other]| next(one, 0) != next(other, 0))
        {
            return ControlFlow::Break(true);
        }
        let Some(end) = starting.iter().filter_map(|rest| Some(rest.get(1)?.max_key())).min() else {
            return ControlFlow::Break(false);
        };
        let spanning = ranges.each_ref().map(|own| own.last().filter(|range| range.max_key > end));
        let will_agree = |[one, other]: [usize; 2]| match (spanning[one], spanning[other]) {
            (Some(one), Some(other)) => one.id == other.id,
            _ => (0..2).all(|index| next(one, index).is_some() && next(one, index) == next(other, index)),
        };
        match pairs.iter().copied().find(|pair| will_agree(*pair)) {
            Some([DEST, BASE]) if self.gaps == Gaps::OfChanged => {}
            Some(pair) => return ControlFlow::Break(!has_agreed(pair)),
            None if K == 2 && self.gaps == Gaps::OfContested => return ControlFlow::Break(false),
            None => {}
        }
        ControlFlow::Continue(((key.clone(), end.clone()), spanning))
    }

    fn opened(&self, range: &RangeDescriptor) -> Option<&Opened> {
        self.open.iter().find(|opened| opened.range.id == range.id)
    }

    /// Opens the spanning ranges. The interval's other ranges and later spanning ones are fetched in the same round trip.
    async fn open_all<const K: usize>(
        &mut self,
        store: &dyn RangeStore,
        heads: &Heads<K>,
        ranges: &[Vec<RangeDescriptor>; K],
        spanning: [Option<&RangeDescriptor>; K],
    ) -> Result<(), TreeError> {
        let mut missing: Vec<&RangeDescriptor> = Vec::new();
        for range in spanning.into_iter().flatten() {
            if self.opened(range).is_none() && !missing.contains(&range) {
                missing.push(range);
            }
        }
        if missing.is_empty() {
            return Ok(());
        }
        self.open.retain(|opened| spanning.contains(&Some(&opened.range)));
        let later = heads.spanning_ahead((FETCHED_PER_READ * self.read).min(MOST_FETCHED));
        let mut fetches = Fetches::default();
        for range in ranges.iter().filter_map(|own| own.last()).chain(later) {
            fetches.add(store, range, Passes::One);
        }
        (self.fetches, self.read) = (fetches, self.read + 1);
        let mut reads = Vec::new();
        for range in &missing {
            reads.push(open_described(store, range));
        }
        let tables = try_join_all(reads).await?;
        self.open
            .extend(missing.into_iter().cloned().zip(tables).map(|(range, table)| Opened { range, table }));
        Ok(())
    }
}

impl<const K: usize> Heads<K> {
    /// Returns a tree's head and what follows it in the same file, if it starts at `key`.
    fn starting_at(&self, tree: usize, key: &Bytes) -> &[Child] {
        if self.start(tree) == Some(key) { self.walks[tree].rest() } else { &[] }
    }

    /// Returns the next ranges of the last two trees that enclose two of the other, at most `most` of each.
    fn spanning_ahead(&self, most: usize) -> Vec<&RangeDescriptor> {
        let mut found = Vec::new();
        for [tree, other] in [[K - 2, K - 1], [K - 1, K - 2]] {
            let others = self.walks[other].rest();
            let is_spanning = |child: &&Child| {
                let second = others.partition_point(|other| other.min_key() <= child.min_key()) + 1;
                others.get(second).is_some_and(|second| second.max_key() < child.max_key())
                    && (K == 2 || !self.walks[DEST].lists(child))
            };
            let rest = self.walks[tree].rest().iter().take_while(|child| self.bounds.reach(child));
            found.extend(rest.filter(is_spanning).filter_map(Child::range).take(most));
        }
        found
    }
}
