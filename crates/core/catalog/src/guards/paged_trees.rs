//! What paged trees need for lakeFS, which does not know pages.

use braid_boxed::boxed;
use braid_tree::{FileId, MetarangeKind, TreeError, flatten, unflatten};
use braid_types::{Code, Error, MetarangeId, Result};

use crate::context::Context;
use crate::ports::storage::Folder;
use crate::record::{self, RepositoryRecord};
use crate::transaction::attempt::{finish, repeat_if_unknown, retry};
use crate::transaction::load::reload_repository;

/// Size in bytes of the largest object that S3 takes in one request.
const MAX_COPY_BYTES: u64 = 5 << 30;

/// Returns whether a tree's id names a root above pages, and not one flat metarange.
pub fn is_paged(tree: &MetarangeId) -> bool {
    MetarangeKind::of(tree).is_root()
}

/// Notes that a repository has pages, before one of its rows names a paged tree.
///
/// # Errors
/// [`Code::PreconditionFailed`] if the repository's format has no pages.
#[boxed]
pub async fn note_pages(
    context: &Context,
    repository: &RepositoryRecord,
    trees: &[MetarangeId],
) -> Result<()> {
    let Some(tree) = trees.iter().find(|tree| !repository.has_pages && is_paged(tree)) else {
        return Ok(());
    };
    let RepositoryRecord { name, format_version, .. } = repository;
    if context.tree_format(repository)?.pages.is_none() {
        let message = format!(
            "metarange '{tree}' has pages, which repository '{name}' can use only after `braid repo upgrade {name}`"
        );
        return Err(Error::new(Code::PreconditionFailed, name.as_str(), message));
    }
    retry(context, || async {
        let mut txn = context.begin().await?;
        let current = reload_repository(&txn, repository).await?;
        if !current.has_pages {
            let paged = RepositoryRecord { has_pages: true, format_version: *format_version, ..current };
            txn.put(record::repository::key(name), paged.encode());
        }
        repeat_if_unknown(finish(txn, name.as_str()).await)
    })
    .await
}

/// Makes sure that lakeFS finds a paged tree where it looks for a metarange. Does nothing for other files, or if the
/// tree does not exist. GC deletes the copy with the tree.
#[boxed]
pub async fn write_flat_copy(
    context: &Context,
    repository: &RepositoryRecord,
    tree: MetarangeId,
) -> Result<()> {
    if !is_paged(&tree) {
        return Ok(());
    }
    let (copies, name) = (context.files(repository, Folder::FlatCopies)?, tree.to_hex());
    if !copies.read(&name, 0..1).await?.is_empty() {
        return Ok(());
    }
    match flatten(
        &*context.ranges(repository).await?,
        context.pool(),
        &context.tree_format(repository)?,
        tree,
    )
    .await
    {
        Err(TreeError::Missing { file }) if file == FileId::from(tree) => Ok(()),
        copy => copies.write(&name, copy?).await,
    }
}

/// Writes the pages of a tree of which only the flat copy is stored, as after a move that took only lakeFS's files along.
#[boxed]
pub async fn restore_pages(
    context: &Context,
    repository: &RepositoryRecord,
    tree: MetarangeId,
) -> Result<()> {
    let copy = context.files(repository, Folder::FlatCopies)?.read(&tree.to_hex(), 0..MAX_COPY_BYTES).await?;
    if !copy.is_empty() {
        unflatten(
            &context.ranges(repository).await?,
            context.pool(),
            &context.tree_format(repository)?,
            tree,
            copy,
        )
        .await?;
    }
    Ok(())
}
