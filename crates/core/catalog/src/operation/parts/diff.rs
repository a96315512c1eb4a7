//! Tree diffs whose large parts are computed by workers.

use std::sync::Arc;

use braid_tree::{
    Bounds, Changed, DiffParts, DirectoryDiff, DirectoryQuery, Pool, RangeStore, TreeId, decode_items,
};
use futures::FutureExt;
use futures::future::BoxFuture;

use super::task::{PartTask, Work};
use crate::context::Context;
use crate::operation::parts::find_able_workers;
use crate::ports::part_workers::PartWorkers;
use crate::record::RepositoryRecord;

/// Ratio of the minimum size of a tree part to that of a diff part. Diff parts are smaller because the caller
/// waits for their first items.
const TREE_OF_DIFF: u64 = 16;

/// The trees of a diff.
#[derive(Clone)]
pub(crate) struct DiffTrees {
    pub(crate) ranges: Arc<dyn RangeStore>,
    pool: Pool,
    /// The merge base for a three-dot diff; otherwise the left tree.
    pub(crate) base: TreeId,
    pub(crate) left: TreeId,
    pub(crate) right: TreeId,
    repository: RepositoryRecord,
    workers: Option<Arc<dyn PartWorkers>>,
    least_bytes: u64,
}

/// Prepares a diff of the base, left and right trees.
pub(crate) async fn diff_trees(
    context: &Context,
    repository: &RepositoryRecord,
    [base, left, right]: [TreeId; 3],
) -> braid_types::Result<DiffTrees> {
    Ok(DiffTrees {
        ranges: context.ranges(repository).await?,
        pool: context.pool().clone(),
        base,
        left,
        right,
        repository: repository.clone(),
        workers: find_able_workers(context).cloned(),
        least_bytes: context.settings.part_bytes / TREE_OF_DIFF,
    })
}

impl DiffTrees {
    /// Reads the trees from a store that workers do not have.
    pub(crate) fn read_only_here(&mut self, ranges: Arc<dyn RangeStore>) {
        self.ranges = ranges;
        self.workers = None;
    }

    /// Returns the diff of the trees.
    pub(crate) fn diff(&self, query: &DirectoryQuery) -> DirectoryDiff {
        let Self { ranges, pool, base, left, right, .. } = self;
        let (base, left, right) = (*base, *left, *right);
        let diff = DirectoryDiff::of_merge(Arc::clone(ranges), pool, base, left, right, query);
        let Some(workers) = &self.workers else { return diff };
        let work = Work::Diff { base, left, right, query: query.clone() };
        let task = PartTask::new(&self.repository, work, Bounds::default());
        let parts = OnWorkers { workers: Arc::clone(workers), task, least_bytes: self.least_bytes };
        diff.in_parts(&(Arc::new(parts) as Arc<dyn DiffParts>))
    }
}

/// Delegates parts of a diff to workers.
struct OnWorkers {
    workers: Arc<dyn PartWorkers>,
    /// The whole diff.
    task: PartTask,
    least_bytes: u64,
}

impl DiffParts for OnWorkers {
    fn at_once(&self) -> usize {
        self.workers.parts()
    }

    fn least_bytes(&self) -> u64 {
        self.least_bytes
    }

    fn items(&self, bounds: Bounds) -> BoxFuture<'static, Option<Vec<Changed>>> {
        let workers = Arc::clone(&self.workers);
        let task = PartTask { bounds, ..self.task.clone() }.encode();
        async move { decode_items(workers.compute(task).await.ok()?).ok() }.boxed()
    }
}
