//! Folding sealed layers into a tree.

use std::sync::Arc;

use braid_kv::Snapshot;
use braid_tree::{Bounds, Folded, RangeStore};
use braid_types::Result;
use tokio::time::Instant;

use crate::context::Context;
use crate::operation::parts::layer_changes;
use crate::record::{BranchRecord, RepositoryRecord};
use crate::view::View;

impl Context {
    /// Folds a branch's sealed layers into its base and returns the tree. `snapshot` must include the last
    /// seal.
    ///
    /// # Errors
    /// [`braid_types::Code::InvalidPath`] names a path that moves made too long.
    pub(crate) async fn fold_layers(
        &self,
        ranges: &Arc<dyn RangeStore>,
        repository: &RepositoryRecord,
        branch: &BranchRecord,
        snapshot: &Arc<dyn Snapshot>,
    ) -> Result<Folded> {
        let begun = Instant::now();
        let folded = self.fold_sealed(ranges, repository, branch, snapshot).await?;
        metrics::histogram!("braid_fold_seconds").record(begun.elapsed());
        Ok(folded)
    }

    async fn fold_sealed(
        &self,
        ranges: &Arc<dyn RangeStore>,
        repository: &RepositoryRecord,
        branch: &BranchRecord,
        snapshot: &Arc<dyn Snapshot>,
    ) -> Result<Folded> {
        if let Some(folded) = self.fold_in_parts(ranges, repository, branch, snapshot).await? {
            return Ok(folded);
        }
        let format = self.tree_format(repository)?;
        let view = View::sealed(branch, Arc::clone(ranges));
        let changes = layer_changes(&view, snapshot, &Bounds::default());
        Ok(braid_tree::fold(ranges, self.pool(), &format, view.stack.base, changes).await?)
    }
}
