//! Prefetching for consecutive merges.

use braid_boxed::boxed;
use futures::{TryFutureExt, future};

use crate::intervals::{ChangedIntervals, Gaps};
use crate::limits::Limits;
use crate::run::Bounds;
use crate::{Pool, RangeDescriptor, RangeStore, TreeError, TreeId, open_tree};

/// Maximum number of differing intervals to prefetch.
const PLACES: usize = 8;
/// Maximum size of the records in the prefetched ranges, in bytes.
const RECORD_BYTES: u64 = 12 << 20;

/// Prefetches the ranges that a merge of `tree` into a tree like `beside` will read first: those that
/// `beside` does not have. This has an effect only if the store has a cache.
///
/// # Errors
/// Errors of the store.
#[boxed]
pub async fn warm(
    store: &dyn RangeStore,
    pool: &Pool,
    tree: TreeId,
    beside: TreeId,
) -> Result<(), TreeError> {
    if tree == beside {
        return Ok(());
    }
    let trees = future::try_join(open_tree(store, tree), open_tree(store, beside)).await?;
    let mut intervals = ChangedIntervals::new(
        [trees.0, trees.1],
        Bounds::default(),
        Limits::of_fold(pool).ramp(),
        Gaps::OfContested,
    );
    let mut wanted: Vec<RangeDescriptor> = Vec::new();
    for _ in 0..PLACES {
        let Some(interval) = intervals.next(store).await? else { break };
        let [own, known] = interval.ranges;
        let is_known = |range: &RangeDescriptor| known.iter().any(|known| known.id == range.id);
        wanted.extend(own.into_iter().filter(|range| !is_known(range)));
    }
    let mut bytes = 0;
    wanted.retain(|range| {
        bytes = range.size.saturating_add(bytes);
        bytes <= RECORD_BYTES
    });
    future::try_join_all(wanted.iter().map(|range| store.range(&range.id).map_ok(drop))).await.map(drop)
}
