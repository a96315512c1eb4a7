//! Storage usage under a prefix.

use std::ops::Range;

use braid_boxed::boxed;
use braid_sstable::{DataBlock, TableIndex};
use futures::stream::{self, StreamExt, TryStreamExt};

use crate::descriptor::{Child, Totals};
use crate::pages::{Walk, open_page};
use crate::range_file::{index_described, read_blocks};
use crate::value::entry_size;
use crate::{RangeDescriptor, RangeStore, TreeError, TreeId, open_tree, prefix_end};

/// Number of ranges read concurrently.
const RANGES_AT_ONCE: usize = 8;

/// Approximate number of bytes of a range read at a time.
const READ_BYTES: u64 = 1 << 20;

/// Totals for the paths under a prefix.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Usage {
    /// Number of paths.
    pub entries: u64,
    /// Total size of their objects in bytes, counted once per path.
    pub data_bytes: u64,
}

impl Usage {
    /// Returns the sum of both. The byte count saturates at 64 bits.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self {
            entries: self.entries + other.entries,
            data_bytes: self.data_bytes.saturating_add(other.data_bytes),
        }
    }
}

/// Sums the paths of a tree that start with `prefix`, as [`usage_between`] does.
///
/// # Errors
/// As [`usage_between`].
#[boxed]
pub async fn usage(store: &dyn RangeStore, tree: TreeId, prefix: &[u8]) -> Result<Usage, TreeError> {
    usage_between(store, tree, prefix, prefix_end(prefix).as_deref()).await
}

/// Sums the paths of a tree from `from` (inclusive) to `until` (exclusive), if given.
///
/// Inner ranges and pages are counted from their descriptors. It reads only the blocks at both ends of the one or two
/// edge ranges, and ranges whose descriptors have no data size, which are those written by lakeFS.
///
/// # Errors
/// [`TreeError::Corrupt`], also if a record that must be read is not an entry; errors of the store.
#[boxed]
pub async fn usage_between(
    store: &dyn RangeStore,
    tree: TreeId,
    from: &[u8],
    until: Option<&[u8]>,
) -> Result<Usage, TreeError> {
    let described =
        |totals: Totals| totals.data_bytes.map(|data_bytes| Usage { entries: totals.count, data_bytes });
    sum_up(store, tree, KeyInterval { from, until }, described).await
}

/// Counts the paths of a tree from `from` (inclusive) to `until` (exclusive), if given. Reads at most the
/// blocks at both ends, even for trees written by lakeFS.
///
/// # Errors
/// As [`usage_between`].
#[boxed]
pub async fn count_between(
    store: &dyn RangeStore,
    tree: TreeId,
    from: &[u8],
    until: Option<&[u8]>,
) -> Result<u64, TreeError> {
    let described = |totals: Totals| Some(Usage { entries: totals.count, data_bytes: 0 });
    Ok(sum_up(store, tree, KeyInterval { from, until }, described).await?.entries)
}

/// Sums an interval. Ranges entirely inside it are read only if they are not `described`.
async fn sum_up(
    store: &dyn RangeStore,
    tree: TreeId,
    stretch: KeyInterval<'_>,
    described: fn(Totals) -> Option<Usage>,
) -> Result<Usage, TreeError> {
    let mut walk = Walk::new(open_tree(store, tree).await?);
    let (mut total, mut unknown) = (Usage::default(), Vec::new());
    walk.pass_before(stretch.from);
    while let Some(head) = walk.head().filter(|head| !stretch.ends_before(head.min_key())) {
        match (described(head.totals()), head) {
            (Some(usage), _) if stretch.holds(head) => total = total.plus(usage),
            (_, Child::Range(range)) => unknown.push(range.clone()),
            (_, Child::Page(page)) => {
                walk.enter(open_page(store, page).await?);
                walk.pass_before(stretch.from);
                continue;
            }
        }
        walk.pass(1);
    }
    // Collected up front, because the future of a stream that creates them lazily is not `Send` for callers.
    let reads: Vec<_> = unknown.iter().map(|range| usage_in(store, range, stretch)).collect();
    let read = stream::iter(reads).buffer_unordered(RANGES_AT_ONCE);
    read.try_fold(total, async |sum, usage| Ok(sum.plus(usage))).await
}

/// A half-open interval of paths.
#[derive(Clone, Copy)]
struct KeyInterval<'a> {
    from: &'a [u8],
    until: Option<&'a [u8]>,
}

impl KeyInterval<'_> {
    fn ends_before(&self, key: &[u8]) -> bool {
        self.until.is_some_and(|until| key >= until)
    }

    fn holds(&self, child: &Child) -> bool {
        child.min_key() >= self.from && !self.ends_before(child.max_key())
    }
}

/// Reads and sums the part of a range within the interval.
async fn usage_in(
    store: &dyn RangeStore,
    range: &RangeDescriptor,
    stretch: KeyInterval<'_>,
) -> Result<Usage, TreeError> {
    let index = index_described(store, range).await?;
    let mut next = index.find(stretch.from).ok_or_else(|| TreeError::ends_early(range.id))?;
    let last = stretch.until.and_then(|until| index.find(until));
    let end = last.map_or(index.blocks(), |last| last + 1);
    let mut sum = Usage::default();
    while next < end {
        let stop = (next + 1..end).find(|&stop| span_len(&index, next..stop) >= READ_BYTES).unwrap_or(end);
        for block in read_blocks(store, &range.id, &index, next..stop).await? {
            sum = sum.plus(usage_of(range, &block, stretch)?);
        }
        next = stop;
    }
    Ok(sum)
}

fn span_len(index: &TableIndex, blocks: Range<usize>) -> u64 {
    let span = index.span(blocks);
    span.end - span.start
}

/// Sums the records of a block that are within the interval.
fn usage_of(
    range: &RangeDescriptor,
    block: &DataBlock,
    stretch: KeyInterval<'_>,
) -> Result<Usage, TreeError> {
    let corrupted = |corruption| TreeError::corruption(range.id, &corruption);
    let mut records = block.cursor();
    records.seek(stretch.from).map_err(corrupted)?;
    let mut sum = Usage::default();
    while let Some((key, value)) = records.next().map_err(corrupted)? {
        if stretch.ends_before(key) {
            break;
        }
        let data_bytes = entry_size(value).ok_or_else(|| {
            TreeError::corrupt(range.id, format!("'{}' is not a valid entry", key.escape_ascii()))
        })?;
        sum = sum.plus(Usage { entries: 1, data_bytes });
    }
    Ok(sum)
}
