//! Resets, which drop all uncommitted changes, or those of a prefix or a path.

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_types::{BranchName, CommitId, ObjectPath, PathPrefix, RepositoryName, ResetScope, Result};

use super::move_objects::check_directory;
use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::model::protection::{DirectChange, advise_for_reset};
use crate::model::request_context::RequestContext;
use crate::model::restriction::ChangeCheck;
use crate::operation::read::diff::diff_branch;
use crate::operation::read::differences::{DiffCursorItem, DiffQuery};
use crate::operation::read::digest::check_expected_changes;
use crate::operation::staging::reset::try_reset_paths;
use crate::operation::structure::graft::reset_prefixes;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::request::StoredRequestResult;
use crate::record::{self, BranchRecord, RepositoryRecord};
use crate::scope::Scope;
use crate::transaction::attempt::{Attempt, retry};
use crate::transaction::whole_fence::ExclusiveWrite;
use crate::transaction::write::{AttemptStart, WriteRequest};

/// Drops uncommitted changes of a branch. Returns `false` if a path or a prefix certainly had none.
#[boxed]
pub async fn reset_changes(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    branch: &BranchName,
    extent: &ResetScope,
    by: &RequestContext,
) -> Result<bool> {
    Ok(reset_with_head(context, scope, repository, branch, extent, by).await?.0)
}

/// Like [`reset_changes`], and also returns the branch's head where that costs no further read.
#[boxed]
pub async fn reset_with_head(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    branch: &BranchName,
    extent: &ResetScope,
    by: &RequestContext,
) -> Result<(bool, Option<CommitId>)> {
    let (kind, what) = match extent {
        ResetScope::All => ("all", ""),
        ResetScope::Path(path) => ("path", path.as_str()),
        ResetScope::Prefix(prefix) => ("prefix", prefix.as_str()),
    };
    let request = by.of("reset", &[repository.as_str(), branch.as_str(), kind, what]);
    let reset = match extent {
        ResetScope::Prefix(prefix) if !prefix.is_empty() => {
            let prefixes = std::slice::from_ref(prefix);
            let reset = reset_prefixes(context, scope, repository, branch, prefixes, &[], &request).await;
            reset.map(|has_changed| (has_changed, None))
        }
        ResetScope::All | ResetScope::Prefix(_) => {
            let write = ExclusiveWrite::new(context, repository, branch);
            retry(context, || try_reset_all(context, scope, &write, &request)).await.map(|head| (true, head))
        }
        ResetScope::Path(path) => {
            let paths = std::slice::from_ref(path);
            let reset =
                retry(context, || try_reset_paths(context, scope, repository, branch, paths, &request)).await;
            reset.map(|has_changed| (has_changed, None))
        }
    };
    reset.map_err(|error| advise_for_reset(error, repository))
}

/// Drops the uncommitted changes of directories of any size, and of objects, in one transaction.
#[boxed]
pub async fn reset_directories(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    branch: &BranchName,
    directories: &[PathPrefix],
    objects: &[ObjectPath],
    by: &RequestContext,
) -> Result<()> {
    directories.iter().try_for_each(check_directory)?;
    let (mut directories, mut objects) = (directories.to_vec(), objects.to_vec());
    directories.sort_by(|one, other| one.as_str().cmp(other.as_str()));
    directories.dedup_by(|inner, outer| inner.as_str().starts_with(outer.as_str()));
    objects.sort();
    objects.dedup();
    objects.retain(|path| !directories.iter().any(|outer| path.as_str().starts_with(outer.as_str())));
    let mut arguments = vec![repository.as_str(), branch.as_str()];
    arguments.extend(directories.iter().map(PathPrefix::as_str));
    arguments.extend(objects.iter().map(ObjectPath::as_str));
    let request = by.of("reset directories", &arguments);
    let reset = reset_prefixes(context, scope, repository, branch, &directories, &objects, &request).await;
    reset.map(drop).map_err(|error| advise_for_reset(error, repository))
}

async fn try_reset_all(
    context: &Context,
    scope: &dyn Scope,
    write: &ExclusiveWrite<'_>,
    request: &WriteRequest<'_>,
) -> Result<Attempt<Option<CommitId>>> {
    let BranchAddress { repository, branch } = &write.at;
    let mut txn = write.begin(request).await?;
    let AttemptStart::Writable(repository) = request.open(context, &txn, repository).await? else {
        return Ok(Attempt::Done(None));
    };
    repository.protection.check(&repository.name, branch, DirectChange::Write)?;
    let (current, held) = write.hold(&mut txn, &repository).await?;
    held.seal(&mut *txn);
    Box::pin(check_discarded(context, scope, &repository, branch, &current)).await?;
    check_expected_changes(context, scope, &repository.name, branch, &[]).await?;
    let key = record::branch::key(&repository.id, branch);
    context.drop_tokens(&mut *txn, &key, current.tokens());
    let record =
        BranchRecord { sealed: Vec::new(), open: context.fresh_layer(), hot_paths: Vec::new(), ..current };
    txn.put(key, record.encode());
    let head = Some(record.head);
    let what = RefMove::new(RefEvent::BranchReset, branch.as_str(), head, head);
    request.log(context, &mut txn, &repository.id, what);
    Ok(request.finish(context, txn, StoredRequestResult::Done, branch.as_str()).await?.map(|()| {
        context.hints().note(&repository, branch, &record);
        head
    }))
}

/// Refuses to discard changes of paths that the caller may not change, unless it has created the branch. Otherwise anyone could
/// block a branch by staging something on it. Call it under the branch's fence.
pub(crate) async fn check_discarded(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryRecord,
    branch: &BranchName,
    record: &BranchRecord,
) -> Result<()> {
    let guard = scope.guard();
    let creator = record.origin.as_ref().and_then(|origin| origin.user_id);
    let is_owner =
        guard.is_some_and(|guard| creator.is_some() && guard.user_id() == creator && !guard.is_scoped());
    if is_owner && *branch != repository.default_branch {
        return Ok(());
    }
    let repository = &repository.name;
    let Some(mut changes) = ChangeCheck::new(guard, repository, branch) else {
        return Ok(());
    };
    let mut differences =
        diff_branch(context, scope, &PathFilter::ALL, repository, branch, &DiffQuery::default()).await?;
    while let Some(DiffCursorItem::Path(side)) = differences.next().await? {
        changes.check(side.path.as_bytes(), side.left.is_none())?;
    }
    Ok(())
}
