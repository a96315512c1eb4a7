//! The default branch of a repository.
//!
//! It cannot be deleted. Setting it passes the branch's fence, and deleting a branch holds that fence, so the
//! later operation sees the earlier one.

use braid_boxed::boxed;
use braid_kv::Mode;
use braid_types::{BranchName, RepositoryName, Result};

use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::request::StoredRequestResult;
use crate::record::{self, RepositoryRecord};
use crate::transaction::attempt::{Attempt, build_lost_race_error, retry};
use crate::transaction::load::{load_branch, load_repository, load_writable};
use crate::transaction::write::WriteRequest;

/// Makes another branch the repository's default branch.
///
/// # Errors
/// [`Code::BranchNotFound`](braid_types::Code::BranchNotFound).
#[boxed]
pub async fn set_default_branch(
    context: &Context,
    name: &RepositoryName,
    branch: &BranchName,
    by: &RequestContext,
) -> Result<RepositoryRecord> {
    let request = by.of("set default branch", &[name.as_str(), branch.as_str()]);
    retry(context, || try_set_default_branch(context, name, branch, &request)).await
}

async fn try_set_default_branch(
    context: &Context,
    name: &RepositoryName,
    branch: &BranchName,
    request: &WriteRequest<'_>,
) -> Result<Attempt<RepositoryRecord>> {
    let snapshot = context.snapshot().await?;
    if request.replay(context, &context.begin().await?).await?.is_some() {
        return load_repository(&snapshot, name).await.map(Attempt::Done);
    }
    let expected = load_writable(context, &snapshot, name).await?;
    let seen = load_branch(&snapshot, &expected, branch).await?.open;
    let lane = context.branch_lanes(&BranchAddress::new(name, branch), seen).acquire().await;
    let mut txn = context.begin_write(Mode::Optimistic).await?;
    let mut repository = load_writable(context, &txn, name).await?;
    let open = load_branch(&txn, &repository, branch).await?.open;
    if open != seen {
        return Ok(Attempt::LostRace(build_lost_race_error(branch.as_str())));
    }
    // No change log numbers are needed: nothing is staged.
    open.fence().shared_many(&mut *txn, lane.lane(), 0).await?;
    repository.default_branch = branch.clone();
    txn.put(record::repository::key(name), repository.encode());
    let what = RefMove::new(RefEvent::RepositoryChanged, name.as_str(), None, None);
    request.log(context, &mut txn, &repository.id, what);
    Ok(request.finish(context, txn, StoredRequestResult::Done, name.as_str()).await?.map(|()| repository))
}
