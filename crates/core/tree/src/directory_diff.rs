//! The diff of two trees, by directory.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Code, Error};
use bytes::Bytes;
use futures::future::BoxFuture;
use prost::Message;

use crate::diff::{compare, content_differs};
use crate::intervals::Interval;
use crate::run::{Bounds, Recorder, Run};
use crate::scan::{Look, LookAtChanges, Scan};
use crate::three_way::{BASE, DEST, Outcome, SOURCE, Sides, in_order, keeps_dest, takes_source, three_way};
use crate::{
    Changed, Difference, DifferenceKind, DirectoryQuery, Pool, PrefixChanges, RangeDescriptor, RangeStore,
    Record, RollUp, TreeError, TreeId, key_after, prefix_end,
};

/// Iterates over the differences of two trees in key order, rolled up by a delimiter.
///
/// Ranges that both trees share are not read. Neither are ranges that lie under one common prefix and overlap
/// no key of the other tree: their records are counted from the metarange. A common prefix is returned as
/// soon as it is known to be complete. Read-ahead is bounded as in [`Diff`](crate::Diff).
pub struct DirectoryDiff {
    scan: ItemScan,
    rolled: RollUp,
    /// An item that is complete but not yet returned.
    ready: Option<Changed>,
    is_empty: bool,
}

/// A scan for items, which may be parts of common prefixes.
enum ItemScan {
    /// A scan of all differences.
    Plain(Scan<2, LookForItems>),
    /// A scan of the changes that a merge makes.
    Merge(Scan<3, LookForItems>),
}

impl DirectoryDiff {
    /// Creates a diff from `left` to `right`. Nothing is read yet.
    pub fn new(
        store: Arc<dyn RangeStore>,
        pool: &Pool,
        left: TreeId,
        right: TreeId,
        query: &DirectoryQuery,
    ) -> Self {
        let look = LookForItems::of(query);
        let scan = Scan::of_two(store, pool, [left, right], look);
        Self::of_scan(ItemScan::Plain(scan), left == right, query)
    }

    /// Creates a diff of the changes and conflicts that merging `source` into `dest` causes in `dest`.
    /// Changes since `base` that only `dest` made, or that both made identically, are omitted. Nothing is
    /// read yet.
    pub fn of_merge(
        store: Arc<dyn RangeStore>,
        pool: &Pool,
        base: TreeId,
        dest: TreeId,
        source: TreeId,
        query: &DirectoryQuery,
    ) -> Self {
        if base == dest {
            return Self::new(store, pool, dest, source, query);
        }
        let look = LookForItems::of(query);
        let scan = Scan::new(store, pool, in_order(base, dest, source), look);
        Self::of_scan(ItemScan::Merge(scan), source == base || source == dest, query)
    }

    fn of_scan(mut scan: ItemScan, is_empty: bool, query: &DirectoryQuery) -> Self {
        let rolled = RollUp::new(query);
        let start = rolled.start();
        let is_empty = is_empty || start.is_none();
        let bounds = Bounds { from: start, until: prefix_end(&query.prefix) };
        scan.restart(bounds);
        Self { scan, rolled, ready: None, is_empty }
    }

    /// Restricts the diff to the paths within `bounds`, which must be among those that its query selects.
    #[must_use]
    pub fn between(mut self, bounds: Bounds) -> Self {
        self.scan.restart(bounds);
        self
    }

    /// Offloads large parts of the diff to other processes.
    #[must_use]
    pub fn in_parts(mut self, parts: &Arc<dyn DiffParts>) -> Self {
        match &mut self.scan {
            ItemScan::Plain(scan) => scan.ask_elsewhere(parts.at_once(), |look| look.ask(parts)),
            ItemScan::Merge(scan) => scan.ask_elsewhere(parts.at_once(), |look| look.ask(parts)),
        }
        self
    }

    /// Announces that the caller takes at most this many items, which limits read-ahead. This is only a hint.
    pub fn expect(&mut self, items: usize) {
        match &mut self.scan {
            ItemScan::Plain(scan) => scan.expect(items),
            ItemScan::Merge(scan) => scan.expect(items),
        }
    }

    #[cfg(test)]
    pub(crate) fn within(mut self, limits: crate::limits::Limits) -> Self {
        match &mut self.scan {
            ItemScan::Plain(scan) => scan.set_limits(limits),
            ItemScan::Merge(scan) => scan.set_limits(limits),
        }
        self
    }

    /// Returns the next item. Do not call again after an error.
    pub async fn next(&mut self) -> Result<Option<Changed>, TreeError> {
        if self.is_empty {
            return Ok(None);
        }
        loop {
            if let Some(ready) = self.ready.take() {
                return Ok(Some(ready));
            }
            if self.scan.has_nothing_ready() && self.is_complete().await? {
                return Ok(self.rolled.finish());
            }
            let Some(found) = self.scan.next().await? else {
                return Ok(self.rolled.finish());
            };
            let [prefix, path] = self.rolled.merge(found);
            self.ready = path;
            if prefix.is_some() {
                return Ok(prefix);
            }
        }
    }

    /// Returns whether there is a common prefix and no more paths can follow under it.
    async fn is_complete(&mut self) -> Result<bool, TreeError> {
        let Some(prefix) = self.rolled.open() else {
            return Ok(false);
        };
        let next = self.scan.next_key_bound().await?;
        Ok(next.is_none_or(|next| !next.starts_with(prefix)))
    }
}

impl ItemScan {
    fn restart(&mut self, bounds: Bounds) {
        match self {
            Self::Plain(scan) => scan.restart(bounds),
            Self::Merge(scan) => scan.restart(bounds),
        }
    }

    fn has_nothing_ready(&self) -> bool {
        match self {
            Self::Plain(scan) => scan.ready().is_empty(),
            Self::Merge(scan) => scan.ready().is_empty(),
        }
    }

    async fn next(&mut self) -> Result<Option<Changed>, TreeError> {
        match self {
            Self::Plain(scan) => scan.next().await,
            Self::Merge(scan) => scan.next().await,
        }
    }

    async fn next_key_bound(&mut self) -> Result<Option<Bytes>, TreeError> {
        match self {
            Self::Plain(scan) => scan.next_key_bound().await,
            Self::Merge(scan) => scan.next_key_bound().await,
        }
    }
}

// The search for diff items in one interval of the trees.

/// Finds items. A common prefix may be found in several parts.
#[derive(Clone)]
struct LookForItems {
    query: Arc<DirectoryQuery>,
    parts: Option<Arc<dyn DiffParts>>,
}

impl LookForItems {
    fn of(query: &DirectoryQuery) -> Self {
        Self { query: Arc::new(query.clone()), parts: None }
    }

    /// Lets other processes find items too.
    fn ask(&mut self, parts: &Arc<dyn DiffParts>) {
        self.parts = Some(Arc::clone(parts));
    }

    /// Returns the common prefix that contains all paths of a range, if there is one.
    fn only_prefix(&self, first: &Bytes, last: &Bytes) -> Option<Bytes> {
        self.query.common_prefix(first).filter(|prefix| last.starts_with(prefix))
    }

    /// Counts paths from the descriptor if only one side has any, and they form one range under one common
    /// prefix.
    fn count_range(
        &self,
        bounds: &Bounds,
        left: &[RangeDescriptor],
        right: &[RangeDescriptor],
    ) -> Option<Vec<Changed>> {
        let (range, kind) = match (left, right) {
            ([range], []) => (range, DifferenceKind::Removed),
            ([], [range]) => (range, DifferenceKind::Added),
            _ => return None,
        };
        let prefix = self.only_prefix(&range.min_key, &range.max_key)?;
        if !bounds.hold(range) {
            return None;
        }
        Some(vec![Changed::CommonPrefix(PrefixChanges::of(prefix, kind, range.count))])
    }
}

impl Look<2> for LookForItems {
    type Found = Changed;

    fn elsewhere(&self, interval: &Interval<2>) -> Option<BoxFuture<'static, Option<Vec<Changed>>>> {
        ask(&**self.parts.as_ref()?, interval)
    }

    fn unread(&self, interval: &Interval<2>) -> Option<Vec<Changed>> {
        self.count_range(&interval.bounds, &interval.ranges[0], &interval.ranges[1])
    }

    fn look(&self, [left, right]: [Run; 2]) -> Result<Vec<Changed>, TreeError> {
        let (mut recorder, mut found) = (Recorder::default(), Vec::new());
        compare(left, right, content_differs, |kind, left, right| {
            let key = if kind == DifferenceKind::Added { right } else { left }.key();
            let key = key.expect("the run stands at the difference");
            match found.last_mut() {
                Some(Changed::CommonPrefix(last)) if key.starts_with(&last.prefix) => {
                    last.count_path(kind, false);
                }
                _ => found.push(self.query.item(recorder.difference(kind, left, right)?)),
            }
            Ok(())
        })?;
        Ok(found)
    }
}

impl LookAtChanges for LookForItems {
    fn look_at(&self, change: Difference) -> Option<Changed> {
        (!change.is_relocation()).then(|| self.query.item(change))
    }
}

impl Look<3> for LookForItems {
    type Found = Changed;

    fn elsewhere(&self, interval: &Interval<3>) -> Option<BoxFuture<'static, Option<Vec<Changed>>>> {
        ask(&**self.parts.as_ref()?, interval)
    }

    fn unread(&self, interval: &Interval<3>) -> Option<Vec<Changed>> {
        if keeps_dest(interval) {
            return Some(Vec::new());
        }
        let (dest, source) = (&interval.ranges[DEST], &interval.ranges[SOURCE]);
        takes_source(interval).then(|| self.count_range(&interval.bounds, dest, source)).flatten()
    }

    fn look(&self, runs: [Run; 3]) -> Result<Vec<Changed>, TreeError> {
        if runs[DEST].begins_as(&runs[BASE]) {
            let [dest, _, source] = runs;
            return Look::<2>::look(self, [dest, source]);
        }
        let (mut recorder, mut found) = (Recorder::default(), Vec::new());
        three_way(runs, |outcome, sides| {
            let key = sides.any().key().expect("the run stands at the path");
            match found.last_mut() {
                _ if outcome == Outcome::Relocate => {}
                Some(Changed::CommonPrefix(last)) if key.starts_with(&last.prefix) => {
                    last.count_path(sides.kind(), outcome == Outcome::Conflict);
                }
                _ => found.push(self.query.item(recorder.merge_difference(outcome, sides)?)),
            }
            Ok(())
        })?;
        Ok(found)
    }
}

impl Recorder {
    /// Returns a merge's change at the current path of its three sides, as a difference from the destination
    /// to the source.
    fn merge_difference(&mut self, outcome: Outcome, sides: &Sides<'_>) -> Result<Difference, TreeError> {
        let key = self.key(sides.any());
        let mut record = |side| sides.get(side).map(|run| self.record(&key, run)).transpose();
        let (left, right) = (record(DEST)?, record(SOURCE)?);
        Ok(Difference { key, kind: sides.kind(), conflict: outcome == Outcome::Conflict, left, right })
    }
}

// Parts of a diff that other processes compute.

/// Computes parts of one diff in other processes.
pub trait DiffParts: Send + Sync + 'static {
    /// Returns the number of parts computed concurrently.
    fn at_once(&self) -> usize;

    /// Returns the size, in bytes of records, below which a local comparison is faster.
    fn least_bytes(&self) -> u64;

    /// Returns the result of [`diff_part`], or `None` if the caller must compute the items itself.
    fn items(&self, bounds: Bounds) -> BoxFuture<'static, Option<Vec<Changed>>>;
}

/// Returns the items of a [merge diff](DirectoryDiff::of_merge) for the paths within `bounds`. The first and
/// the last common prefix may extend beyond the bounds.
///
/// # Errors
/// Errors of the store.
#[boxed]
pub async fn diff_part(
    store: Arc<dyn RangeStore>,
    pool: &Pool,
    [base, dest, source]: [TreeId; 3],
    query: &DirectoryQuery,
    bounds: Bounds,
) -> Result<Vec<Changed>, TreeError> {
    let mut diff = DirectoryDiff::of_merge(store, pool, base, dest, source, query);
    diff.scan.restart(bounds);
    let mut items = Vec::new();
    while let Some(item) = diff.next().await? {
        items.push(item);
    }
    Ok(items)
}

/// Requests the items of an interval from another process, if the interval is large.
fn ask<const K: usize>(
    parts: &dyn DiffParts,
    interval: &Interval<K>,
) -> Option<BoxFuture<'static, Option<Vec<Changed>>>> {
    let ranges = || interval.ranges.iter().flatten();
    if interval.size() < parts.least_bytes() {
        return None;
    }
    let first = ranges().map(|range| &range.min_key).min();
    let last = ranges().map(|range| &range.max_key).max();
    let Bounds { from, until } = interval.bounds.clone();
    Some(parts.items(Bounds {
        from: from.or_else(|| first.cloned()),
        until: until.or_else(|| last.map(|last| key_after(last))),
    }))
}

// Serialization of diff items for other processes.

#[derive(Clone, PartialEq, Message)]
struct StoredItems {
    #[prost(message, repeated, tag = "1")]
    items: Vec<StoredItem>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredItem {
    #[prost(oneof = "Kind", tags = "1, 2")]
    kind: Option<Kind>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum Kind {
    #[prost(message, tag = "1")]
    Path(StoredDifference),
    #[prost(message, tag = "2")]
    CommonPrefix(StoredPrefix),
}

/// The sides that are present distinguish added, removed and changed paths.
#[derive(Clone, PartialEq, Message)]
struct StoredDifference {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bool, tag = "2")]
    conflict: bool,
    #[prost(bytes = "bytes", optional, tag = "3")]
    left: Option<Bytes>,
    #[prost(bytes = "bytes", optional, tag = "4")]
    right: Option<Bytes>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredPrefix {
    #[prost(bytes = "bytes", tag = "1")]
    prefix: Bytes,
    #[prost(uint64, tag = "2")]
    added: u64,
    #[prost(uint64, tag = "3")]
    removed: u64,
    #[prost(uint64, tag = "4")]
    changed: u64,
    #[prost(uint64, tag = "5")]
    conflicts: u64,
}

/// Encodes items as bytes.
pub fn encode_items(items: Vec<Changed>) -> Bytes {
    let items = items.into_iter().map(|item| StoredItem { kind: Some(item.into()) }).collect();
    StoredItems { items }.encode_to_vec().into()
}

/// Decodes the output of [`encode_items`].
///
/// # Errors
/// [`Code::Corrupt`] if the bytes are invalid.
pub fn decode_items(bytes: Bytes) -> Result<Vec<Changed>, TreeError> {
    let stored = StoredItems::decode(bytes).map_err(|error| damaged(&error.to_string()))?;
    let item = |item: StoredItem| match item.kind {
        Some(Kind::Path(path)) => Ok(Changed::Path(path.try_into()?)),
        Some(Kind::CommonPrefix(StoredPrefix { prefix, added, removed, changed, conflicts })) => {
            Ok(Changed::CommonPrefix(PrefixChanges { prefix, added, removed, changed, conflicts }))
        }
        None => Err(damaged("an item is of an unknown kind")),
    };
    stored.items.into_iter().map(item).collect()
}

impl From<Changed> for Kind {
    fn from(item: Changed) -> Self {
        let value = |record: Option<Record>| record.map(|record| record.value.as_bytes().clone());
        match item {
            Changed::Path(Difference { key, conflict, left, right, .. }) => {
                Self::Path(StoredDifference { key, conflict, left: value(left), right: value(right) })
            }
            Changed::CommonPrefix(PrefixChanges { prefix, added, removed, changed, conflicts }) => {
                Self::CommonPrefix(StoredPrefix { prefix, added, removed, changed, conflicts })
            }
        }
    }
}

impl TryFrom<StoredDifference> for Difference {
    type Error = TreeError;

    fn try_from(stored: StoredDifference) -> Result<Self, TreeError> {
        let StoredDifference { key, conflict, left, right } = stored;
        let record =
            |value: Option<Bytes>| value.map(|value| Record::from_stored(key.clone(), value)).transpose();
        let (left, right) = (record(left)?, record(right)?);
        let kind = DifferenceKind::of(left.is_some(), right.is_some());
        Ok(Self { key, kind, conflict, left, right })
    }
}

fn damaged(what: &str) -> TreeError {
    Error::new(Code::Corrupt, "diff", format!("a part of a diff is damaged: {what}")).into()
}
