//! Folds and merges split into independent parts, which other processes can compute.
//!
//! [`fold_part`] and [`merge_part`] compute the keys within given bounds and write their ranges. [`assemble`]
//! joins the parts into the same tree that [`fold()`](crate::fold()) or [`merge()`](crate::merge()) would
//! produce from all keys. The result does not depend on where the keys were split, or on how often a part was
//! computed. There is one exception: a range of another format that directly follows new keys is kept or rewritten depending on
//! the split. The records are the same either way.

mod cuts;
mod stored;

use std::sync::Arc;

use braid_boxed::boxed;
use futures::{FutureExt, Stream, StreamExt, stream};

pub use cuts::merge_cuts;

use crate::fold::{Assembly, FoldJobs, Part, PartJob};
use crate::limits::Limits;
use crate::merge::MergeJobs;
use crate::run::Bounds;
use crate::window::Window;
use crate::{
    Change, LISTED_CONFLICTS, Merge, MergeResult, Pool, RangeStore, TreeError, TreeFormat, TreeId, open_tree,
};

/// Applies changes to the part of a tree within `bounds`. The changes must be within `bounds` and in strictly
/// ascending key order.
///
/// # Errors
/// As [`fold()`](crate::fold()).
pub async fn fold_part(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    (base, bounds): (TreeId, Bounds),
    changes: impl Stream<Item = Result<Change, TreeError>> + Send + Unpin,
) -> Result<Part, TreeError> {
    fold_part_within(Limits::of_fold(pool), store, pool, format, (base, bounds), changes).await
}

/// As [`fold_part`], with other limits.
pub(crate) async fn fold_part_within(
    limits: Limits,
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    (base, bounds): (TreeId, Bounds),
    changes: impl Stream<Item = Result<Change, TreeError>> + Send + Unpin,
) -> Result<Part, TreeError> {
    let base = open_tree(&**store, base).await?;
    let mut jobs = FoldJobs::new(store, pool, format, (&base, bounds), limits, changes).await?;
    let mut part = compute(limits, store, &mut jobs).await?;
    part.cost.ranges_read += jobs.opened();
    Ok(part)
}

/// Merges the keys within `bounds`.
///
/// # Errors
/// As [`merge()`](crate::merge()).
#[boxed]
pub async fn merge_part(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    merge: &Merge,
    bounds: Bounds,
) -> Result<Part, TreeError> {
    merge_part_within(Limits::of_fold(pool), store, pool, format, (merge, bounds)).await
}

/// As [`merge_part`], with other limits.
pub(crate) async fn merge_part_within(
    limits: Limits,
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    (merge, bounds): (&Merge, Bounds),
) -> Result<Part, TreeError> {
    let trees = merge.open(&**store).await?;
    let mut jobs = MergeJobs::new(store, pool, format, (trees, bounds), limits, merge);
    let mut part = compute(limits, store, &mut jobs).await?;
    part.cost.ranges_read += jobs.opened();
    Ok(part)
}

/// Joins parts into a tree that replaces `base`, which for a merge is the destination. The parts must be in
/// key order and together cover all keys. They are awaited concurrently.
///
/// # Errors
/// Errors of the parts and of the store.
#[boxed]
pub async fn assemble(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    base: TreeId,
    parts: Vec<PartJob>,
) -> Result<MergeResult, TreeError> {
    let metarange = open_tree(&**store, base).await?;
    let limits = Limits { units: parts.len().max(1), ..Limits::of_fold(pool) };
    let mut assembly = Assembly::new(store, pool, format, (base, metarange), limits);
    assembly.add_all(stream::iter(parts.into_iter().map(Ok))).await?;
    assembly.finish(0).await.map(MergeResult::from)
}

/// Computes a part and writes its ranges.
async fn compute(
    limits: Limits,
    store: &Arc<dyn RangeStore>,
    mut jobs: impl Stream<Item = Result<PartJob, TreeError>> + Send + Unpin,
) -> Result<Part, TreeError> {
    let (mut all, mut are_more) = (Part::default(), true);
    let mut window = Window::new(limits.units);
    let mut conflicts = 0;
    while (are_more || !window.is_empty()) && conflicts < LISTED_CONFLICTS {
        if are_more && window.has_room() {
            match window.alongside(jobs.next()).await {
                Some(job) => window.begin(write(Arc::clone(store), job?)),
                None => are_more = false,
            }
        } else if let Some(part) = window.next().await {
            let part = part?;
            conflicts += part.segments.iter().map(|segment| segment.conflicts.len()).sum::<usize>();
            all.extend(part);
        }
    }
    Ok(all)
}

fn write(store: Arc<dyn RangeStore>, job: PartJob) -> PartJob {
    async move {
        let mut part = job.await?;
        part.write(&*store).await?;
        Ok(part)
    }
    .boxed()
}
