//! Parts of a diff that other processes compute.

use std::sync::Arc;

use braid_boxed::boxed;
use futures::future::BoxFuture;

use super::DirectoryDiff;
use crate::intervals::Interval;
use crate::run::Bounds;
use crate::{Changed, DirectoryQuery, Pool, RangeStore, TreeError, TreeId, key_after};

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
pub(super) fn ask<const K: usize>(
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
