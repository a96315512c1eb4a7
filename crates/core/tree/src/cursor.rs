//! Ordered scans.

use std::ops::Range;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;

use braid_boxed::boxed;
use braid_sstable::{DataBlock, Table, TableIndex};
use bytes::Bytes;
use futures::future::{self, BoxFuture, FutureExt, MaybeDone};

use crate::jumps::{self, Landing};
use crate::open_range::{OpenRange, Stepped};
use crate::pages::Leaf;
use crate::range_file::{index_described, open_described, read_blocks};
use crate::read_ahead::{ReadAhead, records_a_block};
use crate::{
    ListQuery, Metarange, RangeDescriptor, RangeStore, Record, TreeError, TreeId, key_after, open_tree,
};

/// Iterates over records in key order.
#[boxed]
pub trait Cursor: Send {
    /// Moves, forwards or backwards, to just before the first record at or after `key`. Reads only what the
    /// following `next` needs.
    async fn seek(&mut self, key: &[u8]) -> Result<(), TreeError>;

    /// Returns the next record, or `None` at the end and from then on until a seek.
    async fn next(&mut self) -> Result<Option<Record>, TreeError>;

    /// Passes following records to `take` as key and stored value, without a copy, until it returns false; that record stays the
    /// next. May stop earlier, and does so before any read, any error and the end, which are left to [`next`](Self::next).
    fn take_ready(&mut self, take: &mut dyn FnMut(&[u8], &[u8]) -> bool);

    /// Announces which records the caller will consume, so that reads can be sized to fit. This is only a
    /// hint, and it replaces the previous one.
    fn expect(&mut self, wanted: Wanted) {
        let _ = wanted;
    }
}

/// A hint about the records that a reader will consume from a [`Cursor`]. The default means unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Wanted {
    /// No record at or after this key is needed, so the cursor may end there.
    pub end: Option<Bytes>,
    /// Minimum number of records consumed after each seek, if that many exist.
    pub first: u64,
    /// Maximum number of records consumed.
    pub most: Option<u64>,
    /// The listing that reads them. It seeks past each common prefix.
    pub listing: Option<ListQuery>,
}

impl Wanted {
    /// Returns the hint for one record before `end`.
    pub fn one_before(end: Option<Bytes>) -> Self {
        Self { end, first: 1, most: Some(1), listing: None }
    }
}

/// A cursor over the records of a tree. It reads the blocks whose records it returns, and reads further ahead
/// the longer it runs without a seek: one block, then 64 KiB, then four times as much each time, then whole
/// ranges, fetching the next while the current one is consumed. It holds at most two ranges in memory, and
/// for a listing of large directories one block of each of the next few.
pub struct TreeCursor {
    store: Arc<dyn RangeStore>,
    tree: TreeId,
    leaf: Option<Leaf>,
    /// Index in the leaf of the range that the cursor is in or before.
    place: usize,
    /// If that range is not open, the cursor resumes at the first key at or after this one.
    from: Option<Bytes>,
    /// The exclusive upper bound.
    until: Option<Bytes>,
    open: Option<OpenRange>,
    ahead: ReadAhead,
    listing: Option<ListQuery>,
    /// Ranges that were opened for the listing's next seeks.
    landings: Vec<Landing>,
    /// Number of ranges that were entered since the last hint.
    entered: usize,
    /// The value of `entered` up to which the ranges of a listing were prefetched across pages.
    prefetched: usize,
    /// The read in flight.
    fetch: Option<Fetch>,
    /// The corruption error that the cursor hit.
    failed: Option<TreeError>,
}

/// A read request.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Want {
    Leaf,
    Index(usize),
    Whole(usize),
    Blocks(usize, Range<usize>),
}

/// The result of a read.
enum Fetched {
    Leaf(Leaf),
    Index(Arc<TableIndex>),
    Whole(Table),
    Blocks(Range<usize>, Vec<DataBlock>),
    /// The current range, and those of the next seeks.
    Landings(Landing, Vec<Landing>),
}

/// A read in flight.
struct Fetch {
    want: Want,
    read: MaybeDone<BoxFuture<'static, Result<Fetched, TreeError>>>,
}

impl TreeCursor {
    /// Creates a cursor before the first record. Nothing is read yet.
    pub fn new(store: Arc<dyn RangeStore>, tree: TreeId) -> Self {
        Self {
            store,
            tree,
            leaf: None,
            place: 0,
            from: None,
            until: None,
            open: None,
            ahead: ReadAhead::default(),
            listing: None,
            landings: Vec::new(),
            entered: 0,
            prefetched: 0,
            fetch: None,
            failed: None,
        }
    }

    /// Returns the record with this key. Nearby keys that are looked up in ascending order are read as in a
    /// scan.
    pub async fn find(&mut self, key: &Bytes) -> Result<Option<Record>, TreeError> {
        self.open_leaf_of(key).await?;
        if self.metarange().covering(key).is_none() {
            return Ok(None);
        }
        self.go(key.clone(), true)?;
        let found = self.next().await?;
        Ok(found.filter(|record| record.key == key))
    }

    /// Returns the first range that does not end before `key`, without reading it. Seek before reading on.
    pub(crate) async fn range_from(&mut self, key: &Bytes) -> Result<Option<&RangeDescriptor>, TreeError> {
        self.open_leaf_of(key).await?;
        let leaf = self.metarange();
        Ok(leaf.range(leaf.position(key)))
    }

    async fn open_leaf_of(&mut self, key: &Bytes) -> Result<(), TreeError> {
        while !self.leaf.as_ref().is_some_and(|leaf| leaf.has(key)) {
            self.leave_leaf(key.clone());
            self.fetch().await?;
        }
        Ok(())
    }

    /// Moves to just before the first record at or after `key`. Read-ahead is not reset if that record is in
    /// memory, or if `is_scan` is set and the record is near.
    fn go(&mut self, key: Bytes, is_scan: bool) -> Result<(), TreeError> {
        self.failed = None;
        let Some(leaf) = self.leaf.as_ref().filter(|leaf| leaf.has(&key)) else {
            self.leave_leaf(key);
            return Ok(());
        };
        let place = leaf.file.position(&key);
        let is_inside = leaf.file.range(place).is_some_and(|range| range.min_key < key);
        let from = is_inside.then_some(key);
        if let (Some(open), true) = (&mut self.open, place == self.place) {
            if let Err(error) = open.seek(from) {
                return Err(self.failed.insert(error).clone());
            }
            let at_hand = open.at_hand();
            let is_close = is_scan && (at_hand.end..=at_hand.end + at_hand.len()).contains(&open.at());
            if !at_hand.contains(&open.at()) && !is_close {
                self.ahead.jump();
            }
            return Ok(());
        }
        (self.place, self.from, self.open) = (place, from, None);
        self.ahead.jump();
        Ok(())
    }

    /// Forgets all that belongs to the current leaf, so that the next read opens the leaf of `key`.
    fn leave_leaf(&mut self, key: Bytes) {
        (self.leaf, self.open, self.fetch, self.from) = (None, None, None, Some(key));
        self.landings.clear();
    }

    /// Returns the next record if that needs no read; `None` at the end.
    #[inline]
    fn step(&mut self) -> Result<Option<Step>, TreeError> {
        if let Some(failed) = &self.failed {
            return Err(failed.clone());
        }
        let Some(open) = &mut self.open else {
            return self.step_between_ranges();
        };
        let block = open.at();
        match open.step() {
            Ok(Stepped::Record(record)) if self.until.as_ref().is_some_and(|until| record.key >= *until) => {
                Ok(None)
            }
            Ok(Stepped::Record(record)) => {
                self.ahead.took();
                Ok(Some(Step::Record { record, is_new_block: open.at() != block }))
            }
            Ok(Stepped::Unread) => Ok(Some(Step::Fetch)),
            Ok(Stepped::End) => {
                (self.place, self.from, self.open) = (self.place + 1, None, None);
                self.step_between_ranges()
            }
            Err(error) => Err(self.failed.insert(error).clone()),
        }
    }

    fn step_between_ranges(&mut self) -> Result<Option<Step>, TreeError> {
        if let Some(Leaf { file, through: Some(last), .. }) = &self.leaf
            && file.range(self.place).is_none()
            && self.until.as_ref().is_none_or(|until| last < until)
        {
            self.leave_leaf(key_after(last));
        }
        let is_at_end = self.leaf.is_some() && self.range_before_end(self.place).is_none();
        Ok((!is_at_end).then_some(Step::Fetch))
    }

    /// Reads what the next step needs, and starts reading ahead for later steps.
    async fn fetch(&mut self) -> Result<(), TreeError> {
        let want = self.wanted_now();
        let is_under_way = self.fetch.as_ref().is_some_and(|fetch| fetch.want.begins_as(&want));
        if !is_under_way {
            self.fetch = Some(self.start(want));
        }
        let fetch = self.fetch.as_mut().expect("it was started if it was not under way");
        (&mut fetch.read).await;
        let fetched = Pin::new(&mut fetch.read).take_output().expect("it was awaited to its end");
        self.fetch = None;
        if let Err(error) = self.receive(fetched?) {
            return Err(self.failed.insert(error).clone());
        }
        self.fetch = self.wanted_next().map(|want| self.start(want));
        Ok(())
    }

    fn receive(&mut self, fetched: Fetched) -> Result<(), TreeError> {
        match fetched {
            Fetched::Leaf(leaf) => {
                self.leaf = Some(leaf);
                if let Some(key) = self.from.take() {
                    self.go(key, false)?;
                }
            }
            Fetched::Index(index) => self.enter(|range| OpenRange::indexed(range, index))?,
            Fetched::Landings(Landing { index, first_block, blocks, .. }, ahead) => {
                self.landings = ahead;
                self.enter(|range| {
                    let mut open = OpenRange::indexed(range, index);
                    open.load(first_block, blocks);
                    open
                })?;
            }
            Fetched::Whole(table) => {
                self.enter(|range| OpenRange::whole(range, table))?;
                self.ahead.grow();
            }
            Fetched::Blocks(blocks, read) => {
                let open = self.open.as_mut().expect("blocks are read of a range that is open");
                open.load(blocks.start, read);
                self.ahead.grow();
            }
        }
        Ok(())
    }

    fn enter(&mut self, open: impl FnOnce(&RangeDescriptor) -> OpenRange) -> Result<(), TreeError> {
        let mut open = open(self.range(self.place));
        open.seek(self.from.take())?;
        (self.open, self.entered) = (Some(open), self.entered + 1);
        Ok(())
    }

    fn wanted_now(&self) -> Want {
        match &self.open {
            _ if self.leaf.is_none() => Want::Leaf,
            None => self.wanted_to_enter(self.place, self.from.is_some()),
            Some(open) => self.wanted_blocks(open, open.at()),
        }
    }

    /// Returns the read that follows the buffered data, if it is time to start it.
    fn wanted_next(&self) -> Option<Want> {
        let open = self.open.as_ref()?;
        let at_hand = open.at_hand();
        let blocks = at_hand.end.saturating_sub(open.at()) as u64;
        if blocks == 0 || !self.ahead.runs_ahead(blocks * records_a_block(open.index())) {
            return None;
        }
        if at_hand.end < self.last_block(open) {
            return Some(self.wanted_blocks(open, at_hand.end));
        }
        self.range_before_end(self.place + 1)?;
        Some(self.wanted_to_enter(self.place + 1, false))
    }

    fn wanted_to_enter(&self, place: usize, is_inside: bool) -> Want {
        let range = self.range(place);
        let is_all = !is_inside && self.until.as_ref().is_none_or(|until| range.max_key < *until);
        match is_all && self.ahead.takes_whole(range.count) {
            true => Want::Whole(place),
            false => Want::Index(place),
        }
    }

    fn wanted_blocks(&self, open: &OpenRange, start: usize) -> Want {
        let limit = self.last_block(open).max(start + 1);
        Want::Blocks(self.place, start..self.ahead.end(open.index(), start, limit))
    }

    /// Returns the index after the last block that the cursor may enter before its upper bound.
    fn last_block(&self, open: &OpenRange) -> usize {
        let last = self.until.as_ref().and_then(|until| open.index().find(until));
        last.map_or(open.index().blocks(), |last| last + 1)
    }

    fn range_before_end(&self, place: usize) -> Option<&RangeDescriptor> {
        let range = self.metarange().range(place)?;
        self.until.as_ref().is_none_or(|until| range.min_key < *until).then_some(range)
    }

    /// Returns where a listing will seek after the current range. The more ranges a page has taken, the more it is likely to take.
    fn jumps_after(&self, place: usize) -> Vec<jumps::Target> {
        let Some(query) = self.listing.as_ref().filter(|_| place == self.place) else { return Vec::new() };
        let targets = jumps::targets(self.metarange(), place, query, self.entered);
        targets.take_while(|(next, _)| self.range_before_end(*next).is_some()).collect()
    }

    fn metarange(&self) -> &Arc<Metarange> {
        &self.leaf.as_ref().expect("the leaf is read first").file
    }

    fn range(&self, place: usize) -> &RangeDescriptor {
        self.metarange().range(place).expect("only ranges of the leaf are entered")
    }

    /// Starts a read, which makes progress when it is polled.
    fn start(&mut self, want: Want) -> Fetch {
        let store = Arc::clone(&self.store);
        let described = |cursor: &Self, place: usize| cursor.range(place).clone();
        let read = match want.clone() {
            Want::Leaf => self.open_leaf(),
            Want::Index(place)
                if place == self.place && self.landings.first().is_some_and(|next| next.place == place) =>
            {
                let (now, ahead) = (self.landings.remove(0), std::mem::take(&mut self.landings));
                future::ok(Fetched::Landings(now, ahead)).boxed()
            }
            Want::Index(place) => {
                let (range, ahead) = (described(self, place), self.jumps_after(place));
                if ahead.is_empty() {
                    async move { index_described(&*store, &range).await.map(Fetched::Index) }.boxed()
                } else {
                    let metarange = Arc::clone(self.metarange());
                    let now = (place, self.from.clone().unwrap_or(range.min_key));
                    let open = async move {
                        let (now, ahead) = jumps::open(&*store, &metarange, now, ahead).await?;
                        Ok(Fetched::Landings(now, ahead))
                    };
                    open.boxed()
                }
            }
            Want::Whole(place) => {
                let range = described(self, place);
                async move { open_described(&*store, &range).await.map(Fetched::Whole) }.boxed()
            }
            Want::Blocks(_, blocks) => {
                let open = self.open.as_ref().expect("blocks are read of a range that is open");
                let (id, index) = open.source();
                let read = async move {
                    let read = read_blocks(&*store, &id, &index, blocks.clone()).await?;
                    Ok(Fetched::Blocks(blocks, read))
                };
                read.boxed()
            }
        };
        Fetch { want, read: future::maybe_done(read) }
    }

    fn open_leaf(&mut self) -> BoxFuture<'static, Result<Fetched, TreeError>> {
        let (store, tree, key) = (Arc::clone(&self.store), self.tree, self.from.clone().unwrap_or_default());
        let most = jumps::AHEAD.min(2 * self.entered);
        let listing = self.listing.clone().filter(|_| most > 0 && self.entered >= self.prefetched);
        if listing.is_some() {
            self.prefetched = self.entered + most;
        }
        Box::pin(async move {
            let top = open_tree(&*store, tree).await?;
            let leaf =
                Leaf::open(&*store, Arc::clone(&top), std::slice::from_ref(&key)).await?.swap_remove(0);
            if let Some(query) = listing {
                jumps::prefetch(&*store, top, (&leaf, key), &query, most).await;
            }
            Ok(Fetched::Leaf(leaf))
        })
    }

    /// Polls the read in flight without waiting for it.
    async fn poll_fetch(&mut self) {
        let Some(fetch) = &mut self.fetch else {
            return;
        };
        future::poll_fn(|context| {
            // The result is retained, and is picked up when the read is awaited.
            let _ = fetch.read.poll_unpin(context);
            Poll::Ready(())
        })
        .await;
    }
}

enum Step {
    Record { record: Record, is_new_block: bool },
    Fetch,
}

impl Want {
    /// Returns whether both reads start with the same block, or are equal.
    fn begins_as(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Blocks(place, blocks), Self::Blocks(other_place, others)) => {
                place == other_place && blocks.start == others.start
            }
            _ => self == other,
        }
    }
}

#[boxed]
impl Cursor for TreeCursor {
    async fn seek(&mut self, key: &[u8]) -> Result<(), TreeError> {
        self.go(Bytes::copy_from_slice(key), false)
    }

    async fn next(&mut self) -> Result<Option<Record>, TreeError> {
        loop {
            match self.step()? {
                None => return Ok(None),
                Some(Step::Fetch) => self.fetch().await?,
                Some(Step::Record { record, is_new_block }) => {
                    if is_new_block {
                        self.poll_fetch().await;
                    }
                    return Ok(Some(record));
                }
            }
        }
    }

    fn take_ready(&mut self, take: &mut dyn FnMut(&[u8], &[u8]) -> bool) {
        let (None, Some(open)) = (&self.failed, &mut self.open) else { return };
        open.take_from_block(|key, value| {
            let is_taken = self.until.as_deref().is_none_or(|until| key < until) && take(key, value);
            if is_taken {
                self.ahead.took();
            }
            is_taken
        });
    }

    fn expect(&mut self, wanted: Wanted) {
        self.ahead.expect(&wanted);
        (self.until, self.listing, self.entered, self.prefetched) = (wanted.end, wanted.listing, 0, 0);
    }
}
