//! The diff of two trees, by directory.

mod look;
mod parts;
mod stored;

use std::sync::Arc;

use bytes::Bytes;

use crate::run::Bounds;
use crate::scan::Scan;
use crate::three_way::in_order;
use crate::{Changed, DirectoryQuery, Pool, RangeStore, RollUp, TreeError, TreeId, prefix_end};
use look::LookForItems;
pub use parts::{DiffParts, diff_part};
pub use stored::{decode_items, encode_items};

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
