//! Calls about commits, history, differences and merges.

use braid_types::{BranchName, Error, RefExpression, RepositoryName};
use braid_wire::{
    CommitInfo, CommitJob, CommitSet, DiffSummary, GetCommit, GetCommitJob, ListDiff, Page, PublishSet, rpc,
};

use crate::call::as_many;
use crate::client::Client;

impl Client {
    /// Returns the progress of a branch's long commit, if one is running.
    pub async fn get_commit_job(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
    ) -> Result<Option<CommitJob>, Error> {
        let request = GetCommitJob::new(repository.clone(), branch.clone());
        self.call(rpc::GET_COMMIT_JOB, request).await
    }

    /// Returns a commit.
    pub async fn get_commit(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
    ) -> Result<CommitInfo, Error> {
        let request = GetCommit { repository: repository.clone(), reference: reference.clone() };
        self.call(rpc::GET_COMMIT, request).await
    }

    /// Returns whether the data of a commit and its ancestors is durable.
    pub async fn is_durable(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
    ) -> Result<bool, Error> {
        let request = GetCommit { repository: repository.clone(), reference: reference.clone() };
        self.call(rpc::GET_DURABILITY, request).await
    }

    /// As [`list_diff`](Self::list_diff), for a caller that needs no objects.
    pub async fn list_diff_summaries(&self, request: ListDiff) -> Result<Page<DiffSummary>, Error> {
        let Page { items, next_page_token } = self.without_generations().list_diff(request).await?;
        Ok(Page { items: items.iter().map(DiffSummary::from).collect(), next_page_token })
    }

    /// Applies commits, merges, hard resets and tags on any number of branches atomically. Returns, for each
    /// member, the commit that it created or named.
    ///
    /// # Errors
    /// Those of the members; the message says which one failed. `limit_exceeded`.
    pub async fn commit_set(&self, request: CommitSet) -> Result<Vec<CommitInfo>, Error> {
        let asked = request.members.len();
        let commits = self.call(rpc::COMMIT_SET, request).await?;
        as_many(asked, commits).map_err(Error::that_may_have_happened)
    }

    /// Applies a commit set if the refs are in the expected state. Returns the commit of each member.
    ///
    /// # Errors
    /// As [`publish`](Self::publish).
    pub async fn publish_set(&self, request: PublishSet) -> Result<Vec<CommitInfo>, Error> {
        let members = request.members.len();
        let commits = self.call(rpc::PUBLISH_SET, request).await?;
        as_many(members, commits).map_err(Error::that_may_have_happened)
    }
}
