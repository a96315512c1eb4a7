//! Opening commits for checks.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{
    CommitFiles, Context, create_base_builder, find_merge_base, find_shared_fork, load_live_tree,
    refuse_expired,
};
use braid_types::{CommitId, Result};

/// Opens a commit, which may be prepared. Without one there are no objects.
#[boxed]
pub async fn open_commit_files(
    context: &Context,
    repository: &RepositoryRecord,
    commit: Option<CommitId>,
) -> Result<CommitFiles> {
    let tree = match commit {
        Some(commit) => {
            let snapshot = context.snapshot().await?;
            refuse_expired(&snapshot, repository, &commit).await?;
            context.load_commit(&snapshot, repository, &commit).await?.metarange
        }
        None => None,
    };
    let (ranges, namespace) = (context.ranges(repository).await?, Arc::clone(&repository.storage_namespace));
    Ok(CommitFiles { ranges, pool: context.pool().clone(), tree, namespace })
}

/// Opens the base of a merge of `source` into `destination`. Where several bases disagree, it has what the destination has.
#[boxed]
pub(crate) async fn merge_base_files(
    context: &Context,
    repository: &RepositoryRecord,
    destination: CommitId,
    source: CommitId,
) -> Result<CommitFiles> {
    let snapshot = context.snapshot().await?;
    let bases = create_base_builder(context, &snapshot, repository).await?;
    let base = bases
        .base(find_shared_fork(context, &snapshot, repository, destination, source).await?, None)
        .await?;
    let tree =
        bases.readable(&base, load_live_tree(context, &snapshot, repository, &destination).await?).await?;
    let namespace = Arc::clone(&repository.storage_namespace);
    Ok(CommitFiles { ranges: bases.scratch.reader(), pool: context.pool().clone(), tree, namespace })
}

/// Returns whether `ancestor` is in the history of `commit`.
#[boxed]
pub(crate) async fn is_ancestor(
    context: &Context,
    repository: &RepositoryRecord,
    ancestor: CommitId,
    commit: CommitId,
) -> Result<bool> {
    Ok(find_merge_base(context, &context.snapshot().await?, repository, ancestor, commit).await?
        == Some(ancestor))
}
