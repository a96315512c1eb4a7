//! A concurrent scan of the intervals in which trees differ.

use std::collections::VecDeque;
use std::sync::Arc;
use std::vec;

use bytes::Bytes;
use futures::future::{self, BoxFuture, FutureExt, try_join_all};

use crate::intervals::{ChangedIntervals, Interval};
use crate::limits::Limits;
use crate::opener::Opener;
use crate::run::{Bounds, Run};
use crate::window::Window;
use crate::{Metarange, Pool, RangeStore, TreeError, TreeId, open_tree};

/// A search over the intervals of `K` trees.
pub(crate) trait Look<const K: usize>: Clone + Send + 'static {
    /// One result.
    type Found: Send + 'static;

    /// Returns the results for an interval if they are known without reading it.
    fn unread(&self, intervals: &ChangedIntervals<K>, interval: &Interval<K>) -> Option<Vec<Self::Found>>;

    /// Requests the results for an interval from another process, if applicable. That process may leave the
    /// work to this one.
    fn elsewhere(
        &self,
        intervals: &ChangedIntervals<K>,
        interval: &Interval<K>,
    ) -> Option<BoxFuture<'static, Option<Vec<Self::Found>>>> {
        let _ = (intervals, interval);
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
    ready: vec::IntoIter<L::Found>,
    /// The number of results that the caller has announced.
    wanted: Option<usize>,
}

/// The work in progress.
struct Ahead<const K: usize, T> {
    intervals: ChangedIntervals<K>,
    opener: Opener,
    window: Window<Result<Vec<T>, TreeError>>,
    /// The intervals in the window: their first keys, and the bytes of their records.
    begun: VecDeque<(Bytes, u64)>,
    /// The number of results in the intervals that have left the window.
    found: usize,
    /// The bytes of the records of those intervals.
    searched: u64,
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
            ready: Vec::new().into_iter(),
            wanted: None,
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
        loop {
            if let Some(found) = self.ready.next() {
                return Ok(Some(found));
            }
            let ahead = self.go_ahead().await?;
            let Some(found) = ahead.window.next().await else {
                return Ok(None);
            };
            let ((_, bytes), found) = (ahead.begun.pop_front().expect("the window had an interval"), found?);
            (ahead.found, ahead.searched) = (ahead.found + found.len(), ahead.searched + bytes);
            self.ready = found.into_iter();
        }
    }

    /// Returns a lower bound on the keys of results after the ready ones; `None` if there are no more.
    pub(crate) async fn next_key_bound(&mut self) -> Result<Option<&Bytes>, TreeError> {
        Ok(self.go_ahead().await?.begun.front().map(|(start, _)| start))
    }

    /// Starts as much work as the limits allow.
    async fn go_ahead(&mut self) -> Result<&mut Ahead<K, L::Found>, TreeError> {
        if self.metaranges.is_none() {
            let opened = try_join_all(self.trees.map(|tree| open_tree(&*self.store, tree))).await?;
            self.metaranges = opened.try_into().ok();
        }
        let metaranges = self.metaranges.as_ref().expect("each tree was opened");
        let ahead = self.ahead.get_or_insert_with(|| Ahead {
            intervals: ChangedIntervals::new(metaranges.clone(), self.bounds.clone(), self.limits.ramp()),
            opener: Opener::new(Arc::clone(&self.store)),
            window: Window::growing(self.limits.units),
            begun: VecDeque::new(),
            found: 0,
            searched: 0,
        });
        self.wanted.take_if(|wanted| ahead.found >= *wanted);
        while ahead.window.has_room()
            && self.wanted.is_none_or(|wanted| ahead.falls_short_of(wanted))
            && let Some(start) = ahead.intervals.first_key()
        {
            let interval = ahead.intervals.next().expect("there is an interval where there is a key");
            ahead.begin(&self.look, &self.pool, start, interval);
        }
        Ok(ahead)
    }
}

impl<const K: usize, T: Send + 'static> Ahead<K, T> {
    /// Returns whether the work in progress yields fewer results than wanted, if they stay as dense as so far.
    fn falls_short_of(&self, wanted: usize) -> bool {
        let begun: u64 = self.begun.iter().map(|(_, bytes)| bytes).sum();
        begun == 0 || self.found as f64 * (1.0 + begun as f64 / self.searched.max(1) as f64) < wanted as f64
    }

    fn begin(&mut self, look: &impl Look<K, Found = T>, pool: &Pool, start: Bytes, interval: Interval<K>) {
        let ranges = (0..K).flat_map(|tree| self.intervals.ranges(&interval, tree));
        let bytes = ranges.map(|range| range.size).sum();
        let work = match look.unread(&self.intervals, &interval) {
            Some(found) if found.is_empty() => return,
            Some(found) => future::ok(found).boxed(),
            None => {
                let ranges = std::array::from_fn(|tree| self.intervals.ranges(&interval, tree));
                let opening = self.opener.open::<K>(ranges);
                let elsewhere = look.elsewhere(&self.intervals, &interval);
                let (look, pool, bounds) = (look.clone(), pool.clone(), interval.bounds);
                async move {
                    if let Some(elsewhere) = elsewhere
                        && let Some(found) = elsewhere.await
                    {
                        return Ok(found);
                    }
                    let opened = opening.await?;
                    pool.run(move || look.look(opened.map(|ranges| Run::new(ranges, bounds.clone())))).await
                }
                .boxed()
            }
        };
        self.window.begin(work);
        self.begun.push_back((start, bytes));
    }
}
