//! Distributed computation of trees and diffs: workers compute parts, and this process combines them.
//!
//! Every part is computed from ranges and sealed layers, which never change, so any process can
//! compute it, any number of times. This process computes the parts that no worker does.

mod cuts;
pub(crate) mod diff;
pub(crate) mod job_part;
mod task;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_tree::{
    Bounds, Folded, Merge, MergeResult, Part, PartJob, Pool, RangeStore, TreeError, TreeFormat, TreeId,
    diff_part, encode_items,
};
use braid_types::{Code, Error, Result, limits};
use bytes::Bytes;
use futures::{FutureExt, StreamExt};
use tokio::sync::Mutex;

use crate::context::Context;
use crate::model::choices::Choices;
use crate::operation::parts::cuts::fold_cuts;
use crate::ports::part_workers::PartWorkers;
use crate::record::{BranchRecord, RepositoryRecord};
use crate::view::sealed_rows::Renewal;
use crate::view::{Changes, FoldPlan, View};
pub(crate) use diff::DiffTrees;
use task::{PartTask, TreeWork, Work};

/// Computes a part of a tree or of a diff for another process.
///
/// # Errors
/// [`Code::UnsupportedFormat`] if that process runs another version of Braid; store errors.
#[boxed]
pub async fn compute_part(context: &Context, task: Bytes) -> Result<Bytes> {
    let task = PartTask::decode(task)?;
    let ranges = context.parts.storage.ranges(&task.namespace).await?;
    let format = context.format_of_version(task.format_version, &task.namespace)?;
    match task.work {
        Work::Tree(work) => {
            let memory = context.merge_memory();
            if matches!(work, TreeWork::Merge { .. }) {
                memory.admit(0, u64::MAX).await?;
            }
            Ok(compute_part_here(context, &ranges, &format, work, task.bounds).await?.encode()?)
        }
        Work::Diff { base, left, right, query } => {
            let trees = [base, left, right];
            Ok(encode_items(diff_part(ranges, context.pool(), trees, &query, task.bounds).await?))
        }
    }
}

/// Folds a branch's sealed layers on workers; `None` if the fold is too small for that.
pub(crate) async fn fold_in_parts(
    context: &Context,
    repository: &RepositoryRecord,
    key: Bytes,
    branch: &BranchRecord,
    fold: &LayerFold,
) -> Result<Option<Folded>> {
    let Some(workers) = find_able_workers(context) else { return Ok(None) };
    let (view, rows, base) = (&fold.plan.view, &fold.rows, fold.base);
    let Some(cuts) = fold_cuts(context, branch, view, rows, workers.parts()).await? else { return Ok(None) };
    // Workers read at this snapshot too.
    rows.pin();
    let work = TreeWork::Fold { key, branch: branch.encode(), timestamp: rows.timestamp(), base };
    match compute_in_parts(context, workers, &view.ranges, repository, (base, work), cuts).await? {
        MergeResult::Merged(folded) => Ok(Some(folded)),
        MergeResult::Conflicts(_) => unreachable!("changes of one tree do not conflict"),
    }
}

/// Merges on workers; `None` if the merge is too small for that. `choices` are those of the merge.
pub(crate) async fn merge_in_parts(
    context: &Context,
    ranges: &Arc<dyn RangeStore>,
    repository: &RepositoryRecord,
    merge: &Merge,
    choices: &Choices,
) -> Result<Option<MergeResult>> {
    let Some(workers) = find_able_workers(context) else { return Ok(None) };
    let (parts, least_bytes) = (workers.parts(), context.settings.part_bytes);
    let cuts = braid_tree::merge_cuts(ranges, context.pool(), merge, parts, least_bytes).await?;
    if cuts.is_empty() {
        return Ok(None);
    }
    let Merge { base, dest, source, strategy, .. } = *merge;
    let work = TreeWork::Merge { base, dest, source, strategy, choices: choices.clone() };
    compute_in_parts(context, workers, ranges, repository, (dest, work), cuts).await.map(Some)
}

/// Returns the workers, if there are enough to split the work.
fn find_able_workers(context: &Context) -> Option<&Arc<dyn PartWorkers>> {
    context.part_workers().filter(|workers| workers.parts() > 1)
}

async fn compute_in_parts(
    context: &Context,
    workers: &Arc<dyn PartWorkers>,
    ranges: &Arc<dyn RangeStore>,
    repository: &RepositoryRecord,
    (base, work): (TreeId, TreeWork),
    cuts: Vec<Bytes>,
) -> Result<MergeResult> {
    let format = context.tree_format(repository)?;
    let turns = Arc::default();
    let parts = between(cuts).map(|bounds| {
        let task = PartTask::new(repository, Work::Tree(work.clone()), bounds.clone()).encode();
        compute_part_anywhere(
            context,
            (Arc::clone(workers), task),
            Arc::clone(ranges),
            format,
            (work.clone(), bounds),
            Arc::clone(&turns),
        )
    });
    Ok(braid_tree::assemble(ranges, context.pool(), &format, base, parts.collect()).await?)
}

/// Computes a part, on a worker if possible.
fn compute_part_anywhere(
    context: &Context,
    (workers, task): (Arc<dyn PartWorkers>, Bytes),
    ranges: Arc<dyn RangeStore>,
    format: TreeFormat,
    (work, bounds): (TreeWork, Bounds),
    turns: Arc<Mutex<()>>,
) -> PartJob {
    let context = context.clone();
    async move {
        if let Ok(part) = workers.compute(task).await
            && let Ok(part) = Part::decode(part, &format)
        {
            return Ok(part);
        }
        // A merge has reserved memory for one part at a time.
        let _turn = if matches!(work, TreeWork::Merge { .. }) { Some(turns.lock().await) } else { None };
        compute_part_here(&context, &ranges, &format, work, bounds).await
    }
    .boxed()
}

async fn compute_part_here(
    context: &Context,
    ranges: &Arc<dyn RangeStore>,
    format: &TreeFormat,
    work: TreeWork,
    bounds: Bounds,
) -> Result<Part, TreeError> {
    match work {
        TreeWork::Fold { key, branch, timestamp, base } => {
            let branch = BranchRecord::decode(&branch)?;
            let rows = Renewal::new(&context.parts.kv, key, &branch)
                .rows_at(timestamp)
                .await
                .map_err(Error::from)?;
            let plan = FoldPlan::new(View::sealed(&branch, Arc::clone(ranges))).await?;
            // The splice is repeated, because its files may still be on their way from the node to the store.
            if plan.splice(context.pool(), format).await? != base {
                let message = "a part's task was planned by another version of Braid";
                return Err(Error::new(Code::UnsupportedFormat, "task", message).into());
            }
            let changes = LayerFold { plan, base, rows }.changes(context.pool(), &bounds);
            Box::pin(braid_tree::fold_part(ranges, context.pool(), format, (base, bounds), changes)).await
        }
        TreeWork::Merge { base, dest, source, strategy, choices } => {
            let merge = Merge { base, dest, source, strategy, choices: choices.of_keys() };
            braid_tree::merge_part(ranges, &context.merge_pool, format, &merge, bounds).await
        }
    }
}

/// Returns whether a part's task is a diff.
#[cfg(test)]
pub(crate) fn is_diff(task: &Bytes) -> bool {
    PartTask::decode(task.clone()).is_ok_and(|task| matches!(task.work, Work::Diff { .. }))
}

/// A fold of layers whose splice is done.
pub(crate) struct LayerFold {
    pub(crate) plan: FoldPlan,
    /// The spliced tree.
    pub(crate) base: TreeId,
    /// The rows of the staged layers.
    pub(crate) rows: Arc<dyn Snapshot>,
}

impl LayerFold {
    /// Returns the changes to its base within bounds.
    pub(crate) fn changes(&self, pool: &Pool, bounds: &Bounds) -> Changes {
        let checked = self.plan.changes(&self.rows, pool, bounds).map(|change| {
            let change = change?;
            // A move checks only a few of its paths.
            check_moved_path(&change.key)?;
            Ok(change)
        });
        checked.boxed()
    }
}

/// Rejects a path that exceeds the length limit for moved paths.
pub(crate) fn check_moved_path(path: &[u8]) -> Result<()> {
    let most = limits::MOVED_PATH_BYTES;
    if path.len() <= most {
        return Ok(());
    }
    let shown = String::from_utf8_lossy(&path[..60]).into_owned();
    let message =
        format!("path '{shown}…' would have {} bytes; the limit after a move is {most}", path.len());
    Err(Error::new(Code::InvalidPath, shown, message))
}

/// Splits the whole key space into bounds at these keys.
fn between(cuts: Vec<Bytes>) -> impl Iterator<Item = Bounds> {
    let froms = std::iter::once(None).chain(cuts.clone().into_iter().map(Some));
    let untils = cuts.into_iter().map(Some).chain([None]);
    froms.zip(untils).map(|(from, until)| Bounds { from, until })
}
