//! Passing on the warnings of a merge, a revert or a cherry-pick.

use braid_catalog::load_merge_warnings;
use braid_policy::Action;
use braid_types::{BranchName, CommitId, Error, RepositoryName};
use braid_wire::CommitInfo;

use crate::operation::commits::load_new_commit;
use crate::service::Service;
use crate::service::caller::Caller;

/// Like [`load_new_commit`], for a commit that merged trees on `branch`.
pub(super) async fn load_merge_commit(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
    id: CommitId,
) -> Result<CommitInfo, Error> {
    let commit = load_new_commit(service, caller, repository, id).await?;
    warn_of_merge(service, caller, repository, branch, &commit).await;
    Ok(commit)
}

/// Adds the warnings about a merge commit to the response, as far as the caller may list their paths.
pub async fn warn_of_merge(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
    commit: &CommitInfo,
) {
    let visible =
        || caller.principal.rights.paths(Action::ListObjects, repository.as_str(), branch.as_str(), "");
    caller
        .warnings
        .add_all(&load_merge_warnings(&service.catalog, repository, branch, &commit.commit, &visible).await);
}
