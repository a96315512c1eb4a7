//! Resets of single paths.

use braid_boxed::boxed;
use braid_types::{BranchName, ObjectPath, PathPrefix, RepositoryName, Result};
use bytes::Bytes;

use super::stage::{Ahead, StagingBranch, Step, staged_states};
use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::model::protection::{DirectChange, advise_for_reset};
use crate::model::request_context::RequestContext;
use crate::operation::read::digest::check_expected_changes;
use crate::operation::staging::stage::staging::begin_staging;
use crate::record::path_change::PathState;
use crate::record::request::StoredRequestResult;
use crate::scope::Scope;
use crate::transaction::attempt::{Attempt, retry};
use crate::transaction::write::WriteRequest;
use crate::view::View;

/// Drops the uncommitted changes of several paths in one transaction.
#[boxed]
pub async fn reset_paths(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    branch: &BranchName,
    paths: &[ObjectPath],
    by: &RequestContext,
) -> Result<()> {
    let mut distinct = paths.to_vec();
    distinct.sort();
    distinct.dedup();
    let mut arguments = vec![repository.as_str(), branch.as_str()];
    arguments.extend(distinct.iter().map(ObjectPath::as_str));
    let request = by.of("reset paths", &arguments);
    let reset =
        retry(context, || try_reset_paths(context, scope, repository, branch, &distinct, &request)).await;
    reset.map(drop).map_err(|error| advise_for_reset(error, repository))
}

/// Resets distinct paths to their values in the branch's head. A path that only the open layer mentions is removed
/// from it. Sealed layers are immutable, so above them the head's entry (or a tombstone) is staged again.
/// Returns `false` if no layer mentions any of them.
pub(crate) async fn try_reset_paths(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    branch: &BranchName,
    paths: &[ObjectPath],
    request: &WriteRequest<'_>,
) -> Result<Attempt<bool>> {
    let at = BranchAddress::new(repository, branch);
    let names = paths.iter().map(|path| PathPrefix::new(path.as_str())).collect::<Result<Vec<_>>>()?;
    let paths: Vec<Bytes> = paths.iter().map(|path| Bytes::copy_from_slice(path.as_bytes())).collect();
    let ahead =
        Ahead { requests: vec![request.key()], paths: paths.iter().map(|path| (0, path.clone())).collect() };
    let mut staging = match begin_staging(context, &[at], &ahead).await {
        Ok(Attempt::Done(staging)) => staging,
        Ok(Attempt::LostRace(lost)) => return Ok(Attempt::LostRace(lost)),
        Err(error) if error.is_retryable() => return Err(error),
        // An earlier attempt may have succeeded before the repository became read-only or the branch was deleted.
        Err(refusal) => {
            return request
                .replay(context, &context.begin().await?)
                .await?
                .map(|_| Attempt::Done(true))
                .ok_or(refusal);
        }
    };
    if request.replay(context, &staging.txn).await?.is_some() {
        return Ok(Attempt::Done(true));
    }
    let StagingBranch { repository, record, .. } = &staging.branches[0];
    repository.protection.check(&repository.name, branch, DirectChange::Write)?;
    let committed = PathState::Committed { tree: record.base, at: None };
    let states = staged_states(&staging.txn, record, &paths).await?;
    check_expected_changes(context, scope, &repository.name, branch, &names).await?;
    let mut steps = Vec::new();
    for (path, old) in paths.into_iter().zip(states) {
        if old == committed {
            continue;
        }
        let new = match record.sealed.is_empty() {
            true => PathState::Committed { tree: record.base, at: None },
            false => {
                let view = View::committed(record.base, context.ranges(repository).await?);
                PathState::staged(view.get(&staging.txn, &path).await?.map(|record| record.value))
            }
        };
        steps.push(Step { on: 0, path, old, new });
    }
    let has_changed = !steps.is_empty();
    for step in steps {
        staging.step(context, step, request.by());
    }
    request.record(context, &mut staging.txn, StoredRequestResult::Done);
    Ok(staging.finish(context, branch.as_str()).await?.map(|()| has_changed))
}
