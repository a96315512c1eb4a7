//! The merge base of two refs.

use braid_boxed::boxed;
use braid_types::{CommitId, RefExpression, RepositoryName, Result};

use crate::context::Context;
use crate::load::load_repository;
use crate::operation::heads::merge::no_base;
use crate::resolve::resolve;

impl Context {
    /// Returns the commits that two expressions name, and a best common ancestor of them.
    ///
    /// # Errors
    /// [`braid_types::Code::NoMergeBase`] if they share no history.
    #[boxed]
    pub async fn merge_base(
        &self,
        repository: &RepositoryName,
        left: &RefExpression,
        right: &RefExpression,
    ) -> Result<(CommitId, CommitId, CommitId)> {
        let snapshot = self.snapshot().await?;
        let repository = load_repository(&snapshot, repository).await?;
        let left = resolve(self, &snapshot, &repository, left).await?.committed(left)?.commit;
        let right = resolve(self, &snapshot, &repository, right).await?.committed(right)?.commit;
        let base = self.find_merge_base(&snapshot, &repository, left, right).await?;
        Ok((left, right, base.ok_or_else(|| no_base(left, right))?))
    }
}
