//! A concurrent scan of the intervals in which trees differ.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::vec;

use bytes::Bytes;
use futures::future::{self, BoxFuture, FutureExt, try_join_all};

use crate::fetch_ahead::{Backlog, Fetches};
use crate::intervals::{ChangedIntervals, Gaps, Interval};
use crate::limits::Limits;
use crate::opener::Opener;
use crate::run::{Bounds, Opened, Run};
use crate::window::Window;
use crate::{Difference, KeptChanges, Metarange, Pool, RangeStore, TreeError, TreeId, open_tree};

/// After this many results of one interval, the next intervals are begun and polled, so that they are read while the caller works.
const RESULTS_BETWEEN_POLLS: usize = 256;

/// For each interval that its caller has reached, a scan fetches the ranges of this many more. So a long scan soon has all of
/// them under way, and a short one wastes little.
const FETCHED_PER_REACHED: usize = 16;

/// A search over the intervals of `K` trees.
pub(crate) trait Look<const K: usize>: Clone + Send + 'static {
    /// One result.
    type Found: Send + 'static;

    /// Where it gains from knowing the gaps of ranges.
    const GAPS: Gaps = Gaps::OfChanged;

    /// Returns the results for an interval if they are known without reading it.
    fn unread(&self, interval: &Interval<K>) -> Option<Vec<Self::Found>>;

    /// Gets the results for an interval in another way, if applicable, such as from another process. If that yields
    /// nothing, the interval is searched as usual.
    fn elsewhere(&self, interval: &Interval<K>) -> Option<BoxFuture<'static, Option<Vec<Self::Found>>>> {
        let _ = interval;
        None
    }

    /// Returns the results among the records, in key order.
    fn look(&self, runs: [Run; K]) -> Result<Vec<Self::Found>, TreeError>;
}

/// Iterates over the results in key order. Ranges are fetched and searched ahead, within [`Limits`]. The scan
/// starts with one small unit, so that first results arrive early and a caller that needs only a few does not
/// read the whole trees.
pub(crate) struct Scan<const K: usize, L: Look<K>> {
    store: Arc<dyn RangeStore>,
    pool: Pool,
    trees: [TreeId; K],
    limits: Limits,
    bounds: Bounds,
    look: L,
    metaranges: Option<[Arc<Metarange>; K]>,
    ahead: Option<Ahead<K, L::Found>>,
    /// If set, it has all results, and nothing is read.
    kept: Option<KeptScan<L, L::Found>>,
    ready: vec::IntoIter<L::Found>,
    /// The number of results that the caller has announced.
    wanted: Option<usize>,
    /// The number of results taken since the work in progress was last polled.
    taken: usize,
}

/// The results of an interval, or of its beginning.
struct Searched<T> {
    found: Vec<T>,
    rest: Option<Rest<T>>,
}

/// The rest of an interval: its first key, and a search that runs only if it is awaited.
type Rest<T> = (Bytes, BoxFuture<'static, Result<Vec<T>, TreeError>>);

/// The work in progress.
struct Ahead<const K: usize, T> {
    intervals: ChangedIntervals<K>,
    opener: Opener,
    window: Window<Result<Searched<T>, TreeError>>,
    /// The searches that wait for room in the window.
    backlog: Backlog<BoxFuture<'static, Result<Searched<T>, TreeError>>>,
    /// What is left of the last interval that has left the window.
    rest: Option<Rest<T>>,
    /// The intervals in the window and the backlog: their first keys, and the bytes of their records.
    begun: VecDeque<(Bytes, u64)>,
    /// The number of intervals that have left the window.
    reached: usize,
    /// The number of their results.
    found: usize,
    /// The bytes of the records of those intervals.
    searched: u64,
}

impl<L: LookAtChanges> Scan<2, L> {
    /// As [`new`](Self::new), but uses the changes between the trees if the store has kept them.
    pub(crate) fn of_two(store: Arc<dyn RangeStore>, pool: &Pool, trees: [TreeId; 2], look: L) -> Self {
        let changes = trees[0].zip(trees[1]).and_then(|trees| store.kept_changes(trees.into()));
        let kept = changes.map(|changes| KeptScan::new(changes, &Bounds::default()));
        Self { kept, ..Self::new(store, pool, trees, look) }
    }
}

impl<const K: usize, L: Look<K>> Scan<K, L> {
    /// Creates a scan of whole trees. Nothing is read yet.
    pub(crate) fn new(store: Arc<dyn RangeStore>, pool: &Pool, trees: [TreeId; K], look: L) -> Self {
        Self {
            store,
            pool: pool.clone(),
            trees,
            limits: Limits::of_scan(pool),
            bounds: Bounds::default(),
            look,
            metaranges: None,
            ahead: None,
            kept: None,
            ready: Vec::new().into_iter(),
            wanted: None,
            taken: 0,
        }
    }

    /// Announces that the caller takes at most this many results, so that no more is read ahead than they are likely
    /// to need. This is only a hint.
    pub(crate) fn expect(&mut self, results: usize) {
        self.wanted = Some(results);
    }

    /// Lets other processes search too, `at_once` intervals at a time.
    pub(crate) fn ask_elsewhere(&mut self, at_once: usize, ask: impl FnOnce(&mut L)) {
        self.limits.units = self.limits.units.max(at_once);
        ask(&mut self.look);
    }

    #[cfg(test)]
    pub(crate) fn set_limits(&mut self, limits: Limits) {
        self.limits = limits;
    }

    pub(crate) fn bounds(&self) -> &Bounds {
        &self.bounds
    }

    /// Restarts the scan with new bounds.
    pub(crate) fn restart(&mut self, bounds: Bounds) {
        if let Some(kept) = &mut self.kept {
            kept.restart(&bounds);
        }
        self.bounds = bounds;
        self.ahead = None;
        self.ready = Vec::new().into_iter();
    }

    /// Takes the next result if it is ready.
    pub(crate) fn take_ready(&mut self) -> Option<L::Found> {
        self.ready.next()
    }

    /// Returns the results that are ready.
    pub(crate) fn ready(&self) -> &[L::Found] {
        self.ready.as_slice()
    }

    /// Returns the next result. Do not call again after an error.
    pub(crate) async fn next(&mut self) -> Result<Option<L::Found>, TreeError> {
        if let Some(kept) = &mut self.kept {
            if self.ready.as_slice().is_empty() {
                self.ready = kept.next_batch(&self.look).into_iter();
            }
            return Ok(self.ready.next());
        }
        if self.taken >= RESULTS_BETWEEN_POLLS && self.wanted.is_none() {
            self.taken = 0;
            self.go_ahead().await?.window.alongside(future::ready(())).await;
        }
        loop {
            if let Some(found) = self.ready.next() {
                self.taken += 1;
                return Ok(Some(found));
            }
            self.taken = 0;
            if let Some(ahead) = &mut self.ahead
                && let Some((_, search)) = &mut ahead.rest
            {
                self.ready = search.await?.into_iter();
                (ahead.found, ahead.rest) = (ahead.found + self.ready.len(), None);
                continue;
            }
            let ahead = self.go_ahead().await?;
            let Some(searched) = ahead.window.next().await else {
                return Ok(None);
            };
            let (_, bytes) = ahead.begun.pop_front().expect("the window had an interval");
            let Searched { found, rest } = searched?;
            ahead.rest = rest;
            ahead.reached += 1;
            (ahead.found, ahead.searched) = (ahead.found + found.len(), ahead.searched + bytes);
            self.ready = found.into_iter();
        }
    }

    /// Returns a lower bound on the keys of results after the ready ones; `None` if there are no more.
    pub(crate) async fn next_key_bound(&mut self) -> Result<Option<Bytes>, TreeError> {
        if let Some(kept) = &self.kept {
            return Ok(kept.next_key());
        }
        let ahead = self.go_ahead().await?;
        Ok(ahead
            .rest
            .as_ref()
            .map(|(start, _)| start)
            .or(ahead.begun.front().map(|(start, _)| start))
            .cloned())
    }

    /// Starts as much work as the limits allow.
    async fn go_ahead(&mut self) -> Result<&mut Ahead<K, L::Found>, TreeError> {
        if self.metaranges.is_none() {
            let opened = try_join_all(self.trees.map(|tree| open_tree(&*self.store, tree))).await?;
            self.metaranges = opened.try_into().ok();
        }
        let metaranges = self.metaranges.as_ref().expect("each tree was opened");
        let ahead = self.ahead.get_or_insert_with(|| Ahead {
            intervals: ChangedIntervals::new(
                metaranges.clone(),
                self.bounds.clone(),
                self.limits.ramp(),
                L::GAPS,
            ),
            opener: Opener::new(Arc::clone(&self.store)),
            window: Window::growing(self.limits.units),
            backlog: Backlog::new(),
            rest: None,
            begun: VecDeque::new(),
            reached: 0,
            found: 0,
            searched: 0,
        });
        self.wanted.take_if(|wanted| ahead.found >= *wanted);
        ahead.fill_window();
        while ahead.has_room()
            && ahead.rest.is_none()
            && self.wanted.is_none_or(|wanted| ahead.falls_short_of(wanted))
            && let Some(interval) = ahead.intervals.next(&*self.store).await?
        {
            let first = self.wanted.filter(|_| ahead.searched == 0 && ahead.begun.is_empty());
            ahead.begin(&*self.store, (&self.look, &self.pool), interval, first);
        }
        Ok(ahead)
    }
}

impl<const K: usize, T: Send + 'static> Ahead<K, T> {
    /// Returns whether another interval may be searched, or have its ranges fetched.
    fn has_room(&self) -> bool {
        self.window.has_room()
            || (self.backlog.runs_ahead() && self.backlog.len() < FETCHED_PER_REACHED * self.reached)
    }

    fn fill_window(&mut self) {
        while self.window.has_room()
            && let Some(work) = self.backlog.pop()
        {
            self.window.begin(work);
        }
    }

    /// Returns whether the work in progress yields fewer results than wanted, if they stay as dense as so far.
    fn falls_short_of(&self, wanted: usize) -> bool {
        let begun: u64 = self.begun.iter().map(|(_, bytes)| bytes).sum();
        begun == 0 || self.found as f64 * (1.0 + begun as f64 / self.searched.max(1) as f64) < wanted as f64
    }

    /// Begins the search of an interval. With `first`, it pauses after that many records: a page of a dense diff needs few of a range's.
    fn begin(
        &mut self,
        store: &dyn RangeStore,
        (look, pool): (&impl Look<K, Found = T>, &Pool),
        interval: Interval<K>,
        first: Option<usize>,
    ) {
        let (start, bytes) = (interval.first_key(), interval.size());
        let work = match look.unread(&interval) {
            Some(found) if found.is_empty() => return,
            Some(found) => future::ok(Searched { found, rest: None }).boxed(),
            None => {
                let opening = self.opener.open(interval.ranges.each_ref().map(Vec::as_slice));
                let elsewhere = look.elsewhere(&interval);
                let fetches = match elsewhere {
                    Some(_) => Fetches::default(),
                    None => self.backlog.fetch(store, interval.ranges.iter().flatten()),
                };
                let (look, pool, bounds) = (look.clone(), pool.clone(), interval.bounds);
                async move {
                    if let Some(elsewhere) = elsewhere
                        && let Some(found) = elsewhere.await
                    {
                        return Ok(Searched { found, rest: None });
                    }
                    let opened = opening.await?;
                    drop(fetches);
                    pool.clone().run(move || search((look, pool), opened, bounds, first)).await
                }
                .boxed()
            }
        };
        self.backlog.push(work, 0);
        self.begun.push_back((start, bytes));
        self.fill_window();
    }
}

/// Searches ranges within bounds, up to the first key that follows `first` records of one tree.
fn search<const K: usize, L: Look<K>>(
    (look, pool): (L, Pool),
    opened: [Vec<Opened>; K],
    bounds: Bounds,
    first: Option<usize>,
) -> Result<Searched<L::Found>, TreeError> {
    let runs =
        |opened: [Vec<Opened>; K], bounds: &Bounds| opened.map(|ranges| Run::new(ranges, bounds.clone()));
    let mut cuts = Vec::new();
    if let Some(records) = first {
        for mut run in runs(opened.clone(), &bounds) {
            let mut left = records.max(1);
            while run.advance()? && left > 0 {
                left -= 1;
            }
            cuts.extend(run.key().map(Bytes::copy_from_slice));
        }
    }
    let Some(cut) = cuts.into_iter().min() else {
        return Ok(Searched { found: look.look(runs(opened, &bounds))?, rest: None });
    };
    let found = look.look(runs(opened.clone(), &Bounds { from: bounds.from, until: Some(cut.clone()) }))?;
    let after = Bounds { from: Some(cut.clone()), until: bounds.until };
    let rest = async move { pool.run(move || look.look(runs(opened, &after))).await };
    Ok(Searched { found, rest: Some((cut, rest.boxed())) })
}

// The results of a scan of two trees, from the changes that were kept of the fold between them.

/// Number of results that are made at a time. A caller may take only a few.
const BATCH: usize = 128;

/// A search that needs nothing but the two records of each path.
pub(crate) trait LookAtChanges: Look<2> {
    /// Returns what [`look`](Look::look) finds at a path whose stored records differ.
    fn look_at(&self, change: Difference) -> Option<Self::Found>;
}

/// A position in kept changes. `L` is a search that finds `T`.
struct KeptScan<L, T> {
    changes: Arc<KeptChanges>,
    /// The indices of the changes that are left.
    rest: Range<usize>,
    look_at: fn(&L, Difference) -> Option<T>,
}

impl<L: LookAtChanges> KeptScan<L, L::Found> {
    fn new(changes: Arc<KeptChanges>, bounds: &Bounds) -> Self {
        Self { rest: changes.within(bounds), changes, look_at: L::look_at }
    }
}

impl<L, T> KeptScan<L, T> {
    fn restart(&mut self, bounds: &Bounds) {
        self.rest = self.changes.within(bounds);
    }

    /// Returns the next results; none at the end.
    fn next_batch(&mut self, look: &L) -> Vec<T> {
        let Self { changes, rest, look_at } = self;
        let mut found = Vec::with_capacity(rest.len().min(BATCH));
        found.extend(rest.filter_map(|index| look_at(look, changes.difference(index))).take(BATCH));
        found
    }

    /// Returns the key of the first change that is left.
    fn next_key(&self) -> Option<Bytes> {
        self.rest.clone().next().map(|index| self.changes.key(index))
    }
}
