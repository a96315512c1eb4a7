//! The key intervals in which trees differ, computed from their metaranges alone.
//!
//! The ranges of several trees are traversed together in key order. Overlapping ranges form an *interval* of
//! keys whose ends no range crosses. A range that all trees share needs no comparison and forms no interval.
//! An interval with many ranges is split, to bound the data compared at a time. A range that crosses the
//! split belongs to both intervals.
//!
//! Only the differences of the last two trees matter. A third, the destination of a merge, is read only where those differ, and an
//! interval may lack ranges that those two share.

use std::ops::Range;
use std::sync::Arc;

use braid_types::MetarangeId;
use bytes::Bytes;

use crate::descriptor::Child;
use crate::pages::{PAGES_AT_ONCE, PageReader, Walk};
use crate::run::Bounds;
use crate::{Metarange, RangeDescriptor, RangeStore, TreeError};

/// Factor by which an interval may exceed the target size in order to end where a range of the first tree
/// starts.
const MAX_OVERSHOOT: u64 = 4;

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
        self.ranges[left].iter().map(|range| range.id).eq(self.ranges[right].iter().map(|range| range.id))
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

/// A lazy iterator over the intervals in which trees may differ, in key order. Pages that they share are not read.
pub(crate) struct ChangedIntervals<const K: usize> {
    heads: Heads<K>,
    reader: PageReader,
    ramp: Ramp,
}

/// For each tree, the first range or page that is not yet consumed.
#[derive(Clone)]
struct Heads<const K: usize> {
    walks: [Walk; K],
    /// The keys that are left. They have a start only if it may be inside a range.
    bounds: Bounds,
}

impl<const K: usize> ChangedIntervals<K> {
    /// Creates an iterator over the intervals within `bounds`. Once an interval has the ramp's size, it ends
    /// before a range, preferably a nearby range of the first tree.
    pub(crate) fn new(trees: [Arc<Metarange>; K], bounds: Bounds, ramp: Ramp) -> Self {
        let is_empty = bounds.until.is_some() && bounds.from >= bounds.until;
        let walks = trees.map(|top| {
            let mut walk = Walk::new(if is_empty { Arc::default() } else { top });
            walk.pass_before(bounds.from.as_deref().unwrap_or_default());
            walk
        });
        Self { heads: Heads { walks, bounds }, reader: PageReader::default(), ramp }
    }

    /// Returns the next interval. If the future is dropped, no interval is lost.
    pub(crate) async fn next(&mut self, store: &dyn RangeStore) -> Result<Option<Interval<K>>, TreeError> {
        loop {
            while self.heads.pass_unchanged() {}
            let Some(tree) = self.heads.page_at_start() else { return self.gather(store).await };
            self.heads.enter(tree, store, &mut self.reader).await?;
        }
    }

    /// Consumes the lowest range and those that overlap with it, up to the size of an interval.
    async fn gather(&mut self, store: &dyn RangeStore) -> Result<Option<Interval<K>>, TreeError> {
        let (mut heads, mut ranges) = (self.heads.clone(), std::array::from_fn(|_| Vec::new()));
        let mut at_last_range: [Option<Walk>; K] = std::array::from_fn(|_| None);
        let (mut size, mut last, mut cut) = (0, None::<Bytes>, None);
        while let Some((tree, head)) = heads.lowest()
            && last.as_ref().is_none_or(|last| head.min_key() <= last)
        {
            let Child::Range(range) = head else {
                heads.enter(tree, store, &mut self.reader).await?;
                continue;
            };
            let wanted =
                if tree == 0 { self.ramp.size() } else { self.ramp.size().saturating_mul(MAX_OVERSHOOT) };
            let goes_on = heads.bounds.from.as_ref().is_none_or(|from| range.min_key > from);
            if size >= wanted && last.is_some() && goes_on {
                cut = Some(range.min_key.clone());
                break;
            }
            size += range.size;
            last = last.max(Some(range.max_key.clone()));
            ranges[tree].push(range.clone());
            at_last_range[tree] = Some(heads.walks[tree].clone());
            heads.walks[tree].pass(1);
        }
        let Some(last) = last else { return Ok(None) };
        let end = heads.bounds.until.clone().filter(|until| last >= until);
        let interval = Interval {
            bounds: Bounds { from: heads.bounds.from.take(), until: cut.clone().or(end) },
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
        heads.bounds.from = cut;
        self.heads = heads;
        self.ramp.step();
        Ok(Some(interval))
    }
}

impl<const K: usize> Heads<K> {
    fn head(&self, tree: usize) -> Option<&Child> {
        self.walks[tree].head().filter(|head| self.bounds.reach(head))
    }

    /// Returns the head with the lowest first key, and its tree.
    fn lowest(&self) -> Option<(usize, &Child)> {
        (0..K).filter_map(|k| Some((k, self.head(k)?))).min_by_key(|(_, head)| head.min_key())
    }

    /// Passes one range or page that needs no comparison, and returns whether there was one.
    ///
    /// What a bound cuts is passed only if all trees have it. The work on the other side of the bound then passes it too.
    fn pass_unchanged(&mut self) -> bool {
        let (left, right) = (self.head(K - 2), self.head(K - 1));
        let shared = left.filter(|left| right.is_some_and(|right| left.file() == right.file()));
        let is_before_both =
            |head: &Child| [left, right].iter().flatten().all(|next| head.max_key() < next.min_key());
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

    /// Returns a tree whose head is a page that starts with the next key. The highest comes first, as it may list the others.
    fn page_at_start(&self) -> Option<usize> {
        let start = Some(self.lowest()?.1.min_key()).max(self.bounds.from.as_ref())?;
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
