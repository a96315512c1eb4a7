//! Passing on the warnings of a merge, a revert or a cherry-pick.

use braid_policy::Action;
use braid_types::{BranchName, CommitId, Error, RepositoryName};
use braid_wire::CommitInfo;

use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Like [`made`](Self::made), for a commit that merged trees on `branch`.
    pub(super) async fn merged(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        branch: &BranchName,
        id: CommitId,
    ) -> Result<CommitInfo, Error> {
        let commit = self.made(repository, id).await?;
        self.warn_of_merge(caller, repository, branch, &commit).await;
        Ok(commit)
    }

    pub(crate) async fn warn_of_merge(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        branch: &BranchName,
        commit: &CommitInfo,
    ) {
        let visible =
            || caller.principal.rights.paths(Action::ListObjects, repository.as_str(), branch.as_str(), "");
        caller
            .warnings
            .add_all(&self.catalog.merge_warnings(repository, branch, &commit.commit, &visible).await);
    }
}
