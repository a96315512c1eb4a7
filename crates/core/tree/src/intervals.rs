//! The key intervals in which trees differ.
//!
//! The ranges of several trees are traversed together in key order. Overlapping ranges form an *interval* of
//! keys whose ends no range crosses. A range that all trees share needs no comparison and forms no interval.
//! An interval with many ranges is split, to bound the data compared at a time. A range that crosses the
//! split belongs to both intervals. An interval is also split around ranges that need no reading. Only for that
//! is a range read; all else comes from the metaranges.
//!
//! Only the differences of the last two trees matter. A third, the destination of a merge, is read only where those differ, and an
//! interval may lack ranges that those two share.

use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use braid_types::MetarangeId;
use bytes::Bytes;
use futures::future::try_join_all;

use crate::descriptor::Child;
use crate::gaps::{Span, key_after_gap};
use crate::pages::{PAGES_AT_ONCE, PageReader, Walk};
use crate::range_file::open_described;
use crate::run::{Bounds, Opened};
use crate::three_way::{BASE, DEST, SOURCE};
use crate::{Fetches, FileId, Metarange, Passes, RangeDescriptor, RangeStore, TreeError, key_after};

/// Factor by which an interval may exceed the target size in order to end where a range of the first tree
/// starts.
const MAX_OVERSHOOT: u64 = 4;

/// Number of ranges of one tree in an interval that will not be read. Only their descriptors take memory.
const MAX_UNREAD_RANGES: usize = 4096;

/// The most pages of each tree that are read ahead: at first, and once those have not been enough.
const FIRST_PAGES_AHEAD: usize = PAGES_AT_ONCE / 2;
const LATER_PAGES_AHEAD: usize = 4 * PAGES_AT_ONCE;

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
    /// The ranges of each tree.
    pub(crate) ranges: [Vec<RangeDescriptor>; K],
    /// Their indices in the whole trees.
    pub(crate) indices: [Range<usize>; K],
    /// For each tree, whether no range follows them.
    pub(crate) has_last: [bool; K],
}

impl<const K: usize> Interval<K> {
    /// Returns whether the interval covers all keys of its ranges.
    pub(crate) fn is_whole(&self) -> bool {
        self.bounds == Bounds::default()
    }

    /// Returns whether two trees have the same ranges here.
    pub(crate) fn same(&self, left: usize, right: usize) -> bool {
        same_ranges(&self.ranges[left], &self.ranges[right])
    }

    /// Returns its lowest possible key.
    pub(crate) fn first_key(&self) -> Bytes {
        let first = self.ranges.iter().flatten().map(|range| &range.min_key).min();
        first.max(self.bounds.from.as_ref()).cloned().unwrap_or_default()
    }

    /// Returns the bytes of the records of all its ranges.
    pub(crate) fn size(&self) -> u64 {
        self.ranges.iter().flatten().map(|range| range.size).sum()
    }
}

fn same_ranges(left: &[RangeDescriptor], right: &[RangeDescriptor]) -> bool {
    left.len() == right.len() && left.iter().zip(right).all(|(left, right)| left.id == right.id)
}

/// A lazy iterator over the intervals in which trees may differ, in key order. Pages that they share are not read.
pub(crate) struct ChangedIntervals<const K: usize> {
    heads: Heads<K>,
    reader: PageReader,
    ramp: Ramp,
    splitter: Splitter,
}

/// For each tree, the first range or page that is not yet consumed.
#[derive(Clone)]
struct Heads<const K: usize> {
    walks: [Walk; K],
    /// The keys that are left. They have a start only if it may be inside a range.
    bounds: Bounds,
    /// For each tree, the range in whose gap an interval has last ended, and its first key after that gap. Until then it is in no
    /// interval.
    after_gaps: [Option<(FileId, Bytes)>; K],
}

impl<const K: usize> ChangedIntervals<K> {
    /// Creates an iterator over the intervals within `bounds`. Once an interval has the ramp's size, it ends
    /// before a range, preferably a nearby range of the first tree.
    pub(crate) fn new(trees: [Arc<Metarange>; K], bounds: Bounds, ramp: Ramp, gaps: Gaps) -> Self {
        let is_empty = bounds.until.is_some() && bounds.from >= bounds.until;
        let walks = trees.map(|top| {
            let mut walk = Walk::new(if is_empty { Arc::default() } else { top });
            walk.pass_before(bounds.from.as_deref().unwrap_or_default());
            walk
        });
        let heads = Heads { walks, bounds, after_gaps: std::array::from_fn(|_| None) };
        Self { heads, reader: PageReader::default(), ramp, splitter: Splitter::new(gaps) }
    }

    /// Returns the next interval. If the future is dropped, no interval is lost.
    pub(crate) async fn next(&mut self, store: &dyn RangeStore) -> Result<Option<Interval<K>>, TreeError> {
        loop {
            while self.heads.pass_unchanged() {}
            let start = self.heads.lowest().map(|(_, start)| start).max(self.heads.bounds.from.as_ref());
            let Some(tree) = start.and_then(|start| self.heads.page_at(start)) else {
                return self.gather(store).await;
            };
            self.heads.enter(tree, store, &mut self.reader).await?;
        }
    }

    /// Consumes the lowest range and those that overlap with it, up to the size of an interval.
    async fn gather(&mut self, store: &dyn RangeStore) -> Result<Option<Interval<K>>, TreeError> {
        let mut heads = self.heads.clone();
        let mut ranges: [Vec<RangeDescriptor>; K] = std::array::from_fn(|_| Vec::new());
        let mut at_last_range: [Option<Walk>; K] = std::array::from_fn(|_| None);
        let (mut size, mut last_start, mut last, mut cut) = (0, Bytes::new(), None::<Bytes>, None);
        let mut is_unread = false;
        while let Some((tree, start)) = heads.lowest().map(|(tree, start)| (tree, start.clone()))
            && last.as_ref().is_none_or(|last| start <= last)
        {
            let Some(range) = heads.head(tree).and_then(Child::range).cloned() else {
                heads.enter(tree, store, &mut self.reader).await?;
                continue;
            };
            // Trees that share a range must have it in the same intervals, or those would seem to differ.
            let may_end = last.is_some()
                && heads.bounds.from.as_ref().is_none_or(|from| start > from)
                && !ranges.iter().any(|own| own.last().is_some_and(|known| known.id == range.id));
            let wanted =
                if tree == 0 { self.ramp.size() } else { self.ramp.size().saturating_mul(MAX_OVERSHOOT) };
            let mut ends = may_end && !is_unread && size >= wanted;
            if may_end && start > last_start {
                // Two trees have no unread ranges, so they need no further page to tell that the interval is full.
                if let Some(tree) = heads.page_at(&start).filter(|_| K > 2 || !ends) {
                    heads.enter(tree, store, &mut self.reader).await?;
                    continue;
                }
                is_unread = self.splitter.stays_unread(&heads, &ranges, &start);
                let is_full = match is_unread {
                    true => ranges.iter().any(|own| own.len() >= MAX_UNREAD_RANGES),
                    false => size >= wanted,
                };
                ends = is_full || self.splitter.splits(store, &mut heads, &ranges, &start).await?;
            }
            if ends {
                cut = Some(start);
                break;
            }
            last_start = start;
            size += range.size;
            last = last.max(Some(range.max_key.clone()));
            ranges[tree].push(range);
            at_last_range[tree] = Some(heads.walks[tree].clone());
            heads.walks[tree].pass(1);
        }
        let Some(last) = last else { return Ok(None) };
        let end = heads.bounds.until.clone().filter(|until| last >= until);
        // A range that starts at the last split may have been in the interval before it too, so this one is not whole.
        let is_inside = |from: &Bytes| ranges.iter().flatten().any(|range| range.min_key <= from);
        let interval = Interval {
            bounds: Bounds { from: heads.bounds.from.take().filter(is_inside), until: cut.clone().or(end) },
            ranges,
            indices: std::array::from_fn(|k| self.heads.walks[k].passed()..heads.walks[k].passed()),
            has_last: heads.walks.each_ref().map(|walk| walk.head().is_none()),
        };
        // In each tree, only the last range can extend past the split.
        for (walk, before) in heads.walks.iter_mut().zip(at_last_range) {
            if let (Some(cut), Some(before)) = (&cut, before) {
                *walk = before;
                walk.pass_before(cut);
            }
        }
        let is_in_gap = (0..K).filter_map(|tree| heads.head(tree)).any(|head| *head.min_key() <= last);
        heads.bounds.from = cut.or_else(|| is_in_gap.then(|| key_after(&last)));
        self.heads = heads;
        self.ramp.step();
        Ok(Some(interval))
    }
}

impl<const K: usize> Heads<K> {
    fn head(&self, tree: usize) -> Option<&Child> {
        self.start(tree).and(self.walks[tree].head())
    }

    /// Returns the first key of a tree's head, or that after its gap, if it is not beyond the bounds.
    fn start(&self, tree: usize) -> Option<&Bytes> {
        let head = self.walks[tree].head()?;
        let start = match &self.after_gaps[tree] {
            Some((file, key)) if *file == head.file() => key,
            _ => head.min_key(),
        };
        self.bounds.until.as_ref().is_none_or(|until| start < until).then_some(start)
    }

    /// Returns the tree whose head has the lowest start, and that start.
    fn lowest(&self) -> Option<(usize, &Bytes)> {
        (0..K).filter_map(|k| Some((k, self.start(k)?))).min_by_key(|(_, start)| *start)
    }

    /// Passes one range or page that needs no comparison, and returns whether there was one.
    ///
    /// What a bound cuts is passed only if all trees have it. The work on the other side of the bound then passes it too.
    fn pass_unchanged(&mut self) -> bool {
        let (left, right) = (self.head(K - 2), self.head(K - 1));
        let shared = left.filter(|left| right.is_some_and(|right| left.file() == right.file()));
        let is_before_both =
            |head: &Child| (K - 2..K).filter_map(|k| self.start(k)).all(|next| head.max_key() < next);
        let trees = match (shared, self.head(0)) {
            (Some(shared), Some(first)) if first.file() == shared.file() => 0..K,
            (_, Some(first)) if is_before_both(first) && self.bounds.enclose(first) => 0..1,
            (Some(page @ Child::Page(_)), _) if self.bounds.enclose(page) => K - 2..K,
            _ => return false,
        };
        if trees.len() == K {
            self.bounds.from = None;
        }
        self.walks[trees].iter_mut().for_each(|walk| walk.pass(1));
        true
    }

    /// Returns a tree whose head is a page that starts at `start` or before. The highest comes first, as it may list the others.
    fn page_at(&self, start: &Bytes) -> Option<usize> {
        let heads =
            (0..K).filter_map(|k| Some((self.head(k).filter(|head| head.min_key() <= start)?.level(), k)));
        heads.max().filter(|(level, _)| *level > 0).map(|(_, tree)| tree)
    }

    async fn enter(
        &mut self,
        tree: usize,
        store: &dyn RangeStore,
        reader: &mut PageReader,
    ) -> Result<(), TreeError> {
        let page = self.walks[tree].head().and_then(Child::page).expect("the head is a page");
        let most = if reader.batches() == 0 { FIRST_PAGES_AHEAD } else { LATER_PAGES_AHEAD };
        let opened = reader.open(store, page, || self.pages_ahead(most)).await?;
        self.walks[tree].enter(opened);
        self.walks[tree].pass_before(self.bounds.from.as_deref().unwrap_or_default());
        Ok(())
    }

    /// Returns the next pages that will probably be entered, at most `most` of each tree.
    fn pages_ahead(&self, most: usize) -> Vec<MetarangeId> {
        let pages = |tree: usize| {
            self.walks[tree].rest().iter().take_while(|next| next.level() > 0 && self.bounds.reach(next))
        };
        let own =
            |tree, other: usize| pages(tree).filter(move |page| !self.walks[other].lists(page)).take(most);
        let changed: Vec<_> = own(K - 2, K - 1).chain(own(K - 1, K - 2)).collect();
        let is_met = |page: &&Child| {
            changed.iter().any(|other| other.min_key() <= page.max_key() && page.min_key() <= other.max_key())
        };
        let beside = (0..K - 2).flat_map(pages).filter(is_met).take(most);
        beside.chain(changed.iter().copied()).filter_map(|page| Some(page.page()?.id)).collect()
    }
}

// Where an interval ends early, so that ranges which need no reading are not tied to those which do.
//
// Such ranges are those that two of three trees share, and those in a gap of the other trees.

/// The pairs of trees whose equal ranges decide a merge. The last one gives it the source's ranges.
const PAIRS: [[usize; 2]; 3] = [[BASE, SOURCE], [DEST, SOURCE], [DEST, BASE]];

/// An interval that ids decide is worth keeping apart if a tree has more ranges than this in it.
const FEW_RANGES: usize = 2;

/// For each range that was read for its gaps, this many later ones are fetched ahead, up to a limit.
const FETCHED_PER_READ: usize = 4;
const MAX_FETCHED: usize = 32;

/// Where ranges are read to find their gaps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Gaps {
    /// Where both sides of a merge have changes. Ids decide all else.
    OfContested,
    /// Also where only the last tree has changes, for a caller that would read those.
    OfChanged,
}

/// Decides where intervals end early.
struct Splitter {
    gaps: Gaps,
    /// The ranges that were last searched for a gap. They are mostly asked again.
    open: Vec<Opened>,
    read: usize,
    fetches: Fetches,
}

impl Splitter {
    fn new(gaps: Gaps) -> Self {
        Self { gaps, open: Vec::new(), read: 0, fetches: Fetches::default() }
    }

    /// Returns whether ids decide an interval with these ranges, also with those that start at `key`, so that nobody reads it.
    fn stays_unread<const K: usize>(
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
    async fn splits<const K: usize>(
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
        let later = heads.spanning_ahead((FETCHED_PER_READ * self.read).min(MAX_FETCHED));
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
