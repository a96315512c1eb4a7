//! Opening commits for checks.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{CommitId, Result};

use crate::context::Context;
use crate::guards::gc::refuse_expired;
use crate::record::RepositoryRecord;
use crate::view::commit_files::CommitFiles;

impl Context {
    /// Opens a commit, which may be prepared. Without one there are no objects.
    #[boxed]
    pub async fn commit_files(
        &self,
        repository: &RepositoryRecord,
        commit: Option<CommitId>,
    ) -> Result<CommitFiles> {
        let tree = match commit {
            Some(commit) => {
                let snapshot = self.snapshot().await?;
                refuse_expired(&snapshot, repository, &commit).await?;
                self.load_commit(&snapshot, repository, &commit).await?.metarange
            }
            None => None,
        };
        let (ranges, namespace) = (self.ranges(repository).await?, Arc::clone(&repository.storage_namespace));
        Ok(CommitFiles { ranges, pool: self.pool().clone(), tree, namespace })
    }

    /// Opens the base of a merge of `source` into `destination`. Where several bases disagree, it has what the destination has.
    #[boxed]
    pub async fn merge_base_files(
        &self,
        repository: &RepositoryRecord,
        destination: CommitId,
        source: CommitId,
    ) -> Result<CommitFiles> {
        let snapshot = self.snapshot().await?;
        let bases = self.base_builder(&snapshot, repository).await?;
        let base =
            bases.base(self.shared_fork(&snapshot, repository, destination, source).await?, None).await?;
        let tree = bases.readable(&base, self.live_tree(&snapshot, repository, &destination).await?).await?;
        let namespace = Arc::clone(&repository.storage_namespace);
        Ok(CommitFiles { ranges: bases.scratch.reader(), pool: self.pool().clone(), tree, namespace })
    }

    /// Returns whether `ancestor` is in the history of `commit`.
    #[boxed]
    pub async fn is_ancestor(
        &self,
        repository: &RepositoryRecord,
        ancestor: CommitId,
        commit: CommitId,
    ) -> Result<bool> {
        Ok(self.find_merge_base(&self.snapshot().await?, repository, ancestor, commit).await?
            == Some(ancestor))
    }
}
