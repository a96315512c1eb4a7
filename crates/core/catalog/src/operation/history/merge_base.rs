//! The merge base of two refs. Merges, their previews and conflicts, three-dot diffs, pull requests and checks all get it from
//! [`BaseBuilder::base`].

mod scratch;
mod virtual_base;

use braid_boxed::boxed;
use braid_types::{Code, CommitId, Error, RefExpression, RepositoryName, Result};

pub(crate) use self::virtual_base::{BaseBuilder, BaseRules, MergeBase, Settlement, is_disputed};
use crate::context::Context;
use crate::graph::Fork;
use crate::guards::packed::{find_fork, find_merge_base};
use crate::guards::resolution::resolve;
use crate::record::{RepositoryRecord, RepositoryState};
use crate::scope::Scope;
use crate::transaction::load::load_repository;
use crate::view::Reads;

/// Returns the commits that two expressions name, and a best common ancestor of them.
///
/// # Errors
/// [`braid_types::Code::NoMergeBase`] if they share no history.
#[boxed]
pub async fn get_merge_base(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    left: &RefExpression,
    right: &RefExpression,
) -> Result<(CommitId, CommitId, CommitId)> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let left = resolve(context, scope, &snapshot, &repository, left).await?.committed(left)?.commit;
    let right = resolve(context, scope, &snapshot, &repository, right).await?.committed(right)?.commit;
    let base = find_merge_base(context, &snapshot, &repository, left, right).await?;
    Ok((left, right, base.ok_or_else(|| no_base(left, right))?))
}

/// Returns the fork of two commits that share history.
pub async fn find_shared_fork(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    destination: CommitId,
    source: CommitId,
) -> Result<Fork> {
    let tips = [vec![destination], vec![source]];
    let fork = find_fork(context, reads, repository, tips, context.settings.short_walk).await?;
    if fork.bases.is_empty() { Err(no_base(destination, source)) } else { Ok(fork) }
}

/// Returns a builder of bases for a request that changes nothing.
pub async fn create_base_builder<'a>(
    context: &'a Context,
    reads: &'a dyn Reads,
    repository: &'a RepositoryRecord,
) -> Result<BaseBuilder<'a>> {
    let may_write = repository.state == RepositoryState::Active;
    Ok(BaseBuilder::new(context, reads, repository, context.ranges(repository).await?, may_write))
}

/// Returns the error for commits without a common ancestor.
pub(crate) fn no_base(left: CommitId, right: CommitId) -> Error {
    Error::new(
        Code::NoMergeBase,
        right.to_hex(),
        format!("commits '{}' and '{}' have no common ancestor", left.short(), right.short()),
    )
}
