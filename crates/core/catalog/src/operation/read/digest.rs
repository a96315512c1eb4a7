//! The digest of a branch's uncommitted changes, which a commit or a reset can [expect](crate::ExpectedBranchState).

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_types::{BranchName, CommitId, PathPrefix, RepositoryName, Result};

use super::differences::{DiffCursorItem, DiffQuery};
use crate::context::Context;
use crate::model::expected::{ChangeDigest, check_unmoved, unexpected_changes};
use crate::model::path_set::PathSet;
use crate::operation::read::diff::diff_branch;
use crate::scope::Scope;

/// Returns the digest of a branch's uncommitted changes that are `visible`, at `paths` if there are any. Returns
/// `None` after more than `limit` changes of the branch.
#[boxed]
pub async fn digest_changes(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    branch: &BranchName,
    paths: &[PathPrefix],
    limit: u64,
) -> Result<Option<ChangeDigest>> {
    let named = (!paths.is_empty()).then(|| PathSet::new(paths.iter().map(PathPrefix::as_str)));
    // A limit counts the changes at all paths.
    let prefix = match paths {
        [only] if limit == u64::MAX => only.clone(),
        _ => PathPrefix::default(),
    };
    let query = DiffQuery { prefix, ..DiffQuery::default() };
    let mut differences = diff_branch(context, scope, visible, repository, branch, &query).await?;
    let (mut digest, mut seen) = (ChangeDigest::default(), 0);
    while let Some(DiffCursorItem::Path(side)) = differences.next().await? {
        seen += 1;
        if seen > limit {
            return Ok(None);
        }
        if named.as_ref().is_none_or(|named| named.contains(side.path.as_str())) {
            let identity = side.right.map(|object| object.entry.identity());
            digest.add(side.path.as_bytes(), identity.as_ref().map_or(&[], |identity| identity));
        }
    }
    Ok(Some(digest))
}

/// Refuses to discard the changes at `paths`, or all if there are none, unless those that the caller sees have the expected
/// digest. Call it in a transaction that excludes, or conflicts with, later writes of those paths.
#[boxed]
pub(crate) async fn check_expected_changes(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    branch: &BranchName,
    paths: &[PathPrefix],
) -> Result<()> {
    let Some(expected) = scope.expected().first().and_then(|expected| expected.changes.as_deref()) else {
        return Ok(());
    };
    let limits = scope.guard().map(|guard| guard.limits(repository, branch));
    let visible = limits.map_or(PathFilter::ALL, |limits| limits.visible);
    match digest_changes(context, scope, &visible, repository, branch, paths, u64::MAX).await? {
        Some(found) if found.to_hex() == expected => Ok(()),
        _ => Err(unexpected_changes(branch)),
    }
}

/// Refuses to delete or restore a ref whose commit is not the expected one.
pub(crate) fn check_expected_head(scope: &dyn Scope, name: &str, found: CommitId) -> Result<()> {
    let expected = scope.expected().first().and_then(|expected| expected.head);
    expected.map_or(Ok(()), |expected| check_unmoved(name, found, expected))
}
