//! Whether a commit would survive the loss of the fast store.
//!
//! A file that is only in the fast store is named by a [pending copy](crate::record::pending_copy), with the commits that
//! wrote it. Their descendants are not durable. Nor is any other commit whose tree has such a file: a squash, a
//! cherry-pick or a commit of a tree takes files without becoming a descendant. Dates play no part.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_tree::{FileId, TreeId, Unshared};
use braid_types::{Code, CommitId, RefExpression, RepositoryName, Result};

use crate::context::Context;
use crate::guards::packed::find_merge_base;
use crate::guards::resolution::resolve;
use crate::record::RepositoryRecord;
use crate::record::pending_copy::PendingCopy;
use crate::scope::Scope;
use crate::transaction::load::{load_pending_copies, load_repository};
use crate::view::Reads;

/// Returns whether the files of a commit's tree, and those that its ancestors wrote, are durable. It is `false` also
/// if the object store cannot tell.
#[boxed]
pub async fn is_durable(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
) -> Result<bool> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let id = resolve(context, scope, &snapshot, &repository, reference).await?.commit;
    let rows = load_pending_copies(&snapshot, &repository.id).await?;
    let pending: Vec<PendingCopy> = rows.into_iter().map(|(_, pending)| pending).collect();
    if pending.is_empty() {
        return Ok(true);
    }
    if descends_from_pending(context, &snapshot, &repository, id, &pending).await? {
        return Ok(false);
    }
    let tree = context.load_commit(&snapshot, &repository, &id).await?.metarange;
    let has_pending = has_pending_file(context, &repository, tree, &pending).await;
    let has_pending =
        has_pending.inspect_err(|error| tracing::debug!(%error, "cannot tell whether a tree is durable"));
    Ok(matches!(has_pending, Ok(false)))
}

/// Returns whether a commit or one of its ancestors wrote pending files.
async fn descends_from_pending(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    id: CommitId,
    pending: &[PendingCopy],
) -> Result<bool> {
    let writers: Vec<CommitId> = pending.iter().flat_map(|copy| &copy.commits).copied().collect();
    if writers.contains(&id) {
        return Ok(true);
    }
    let generation = context.load_commit(reads, repository, &id).await?.generation;
    for writer in writers {
        let is_older = match context.load_commit(reads, repository, &writer).await {
            Err(error) if error.code() == Code::CommitNotFound => false,
            commit => commit?.generation < generation,
        };
        if is_older && find_merge_base(context, reads, repository, id, writer).await? == Some(writer) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether a tree has a pending file. It reads no range, and no page that is pending itself.
async fn has_pending_file(
    context: &Context,
    repository: &RepositoryRecord,
    tree: TreeId,
    pending: &[PendingCopy],
) -> Result<bool> {
    if is_any_pending(context, repository, tree.into_iter().map(FileId::from).collect(), pending).await? {
        return Ok(true);
    }
    let store = context.ranges(repository).await?;
    let mut levels = Unshared::open(&*store, tree, None).await?;
    while !is_any_pending(context, repository, levels.left_files().collect(), pending).await? {
        if !levels.descend(&*store).await? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The row of a loss stays, also if some of its files are durable. The object store therefore decides about those.
async fn is_any_pending(
    context: &Context,
    repository: &RepositoryRecord,
    files: HashSet<FileId>,
    pending: &[PendingCopy],
) -> Result<bool> {
    let namespace = &repository.storage_namespace;
    for copy in pending {
        for file in &copy.files {
            if files.contains(file)
                && !(copy.is_lost && context.parts.storage.has_durable_file(namespace, *file).await?)
            {
                return Ok(true);
            }
        }
    }
    Ok(false)
}
