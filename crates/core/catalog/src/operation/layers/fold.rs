//! Folding sealed layers into a tree.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_tree::{Bounds, RangeStore, TreeId};
use braid_types::{BranchName, Result};
use tokio::time::Instant;

use crate::context::Context;
use crate::operation::parts::{LayerFold, fold_in_parts};
use crate::record::{self, BranchRecord, RepositoryRecord};
use crate::view::sealed_rows::Renewal;
use crate::view::{FoldPlan, View};

/// The result of folding a branch's sealed layers.
#[derive(Debug, Clone, Copy)]
pub struct FoldedLayers {
    /// The tree that has the branch's base with the layers applied.
    pub tree: TreeId,
    /// Whether the fold itself showed that the content differs from the branch's base. If not, only a diff can tell.
    pub(crate) is_known_to_differ: bool,
}

/// Folds a branch's sealed layers into its base. `snapshot` must include the last seal. The fold may outlive it.
///
/// # Errors
/// [`braid_types::Code::InvalidPath`] names a path that moves made too long. [`braid_types::Code::SnapshotExpired`] means
/// that the branch has lost a layer.
#[boxed]
pub async fn fold_layers(
    context: &Context,
    ranges: &Arc<dyn RangeStore>,
    repository: &RepositoryRecord,
    name: &BranchName,
    branch: &BranchRecord,
    snapshot: &Arc<dyn Snapshot>,
) -> Result<FoldedLayers> {
    let (begun, format) = (Instant::now(), context.tree_format(repository)?);
    let key = record::branch::key(&repository.id, name);
    let rows = Renewal::new(&context.parts.kv, key.clone(), branch).rows(snapshot);
    let plan = FoldPlan::new(View::sealed(branch, Arc::clone(ranges))).await?;
    let fold = LayerFold { base: plan.splice(context.pool(), &format).await?, plan, rows };
    let folded = match fold_in_parts(context, repository, key, branch, &fold).await? {
        Some(folded) => folded,
        None => {
            let changes = fold.changes(context.pool(), &Bounds::default());
            braid_tree::fold(ranges, context.pool(), &format, fold.base, changes).await?
        }
    };
    metrics::histogram!("braid_fold_seconds").record(begun.elapsed());
    let is_known_to_differ = fold.base == branch.base && !folded.summary.is_unchanged();
    Ok(FoldedLayers { tree: folded.tree, is_known_to_differ })
}
