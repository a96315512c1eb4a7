//! Calls about commits, history, differences and merges.

use braid_types::{BranchName, Error, RefExpression, RepositoryName};
use braid_wire::rpc::commit_service;
use braid_wire::{
    CancelCommitJob, CherryPick, CherryPickWithOptions, CommitBranch, CommitInfo, CommitJob, CommitPaths,
    CommitSet, CommitTree, Diff, DiffBranch, DiffItem, DiffSummary, GetCommit, GetCommitJob, ListConflicts,
    ListDiff, ListMergeConflicts, Log, Merge, MergeConflict, MergeWithChoices, Page, Revert,
    RevertWithOptions, proto,
};

use crate::call::{Entries, answer, as_many, done};
use crate::client::Client;

impl Client {
    /// Commits a branch's uncommitted changes, and waits however long that takes.
    ///
    /// # Errors
    /// `nothing_to_commit`.
    pub async fn commit(&self, request: CommitBranch) -> Result<CommitInfo, Error> {
        done(self.mutate_long(proto::CommitRequest::from(request), commit_service::COMMIT).await?)
    }

    /// Commits the uncommitted changes of some objects and directories. All others stay uncommitted.
    ///
    /// # Errors
    /// `nothing_to_commit`, `limit_exceeded`; `object_not_found` for a path that neither the branch nor its head has.
    pub async fn commit_paths(&self, request: CommitPaths) -> Result<CommitInfo, Error> {
        done(self.mutate_long(proto::CommitPathsRequest::from(request), commit_service::COMMIT_PATHS).await?)
    }

    /// Commits an existing tree from the repository's storage namespace, unchanged, onto a branch without
    /// uncommitted changes.
    ///
    /// # Errors
    /// `metarange_not_found`, `dirty_branch`, `protected_branch`.
    pub async fn commit_tree(&self, request: CommitTree) -> Result<CommitInfo, Error> {
        done(self.mutate_long(proto::CommitTreeRequest::from(request), commit_service::COMMIT_TREE).await?)
    }

    /// Returns the progress of a branch's long commit, if one is running.
    pub async fn get_commit_job(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
    ) -> Result<Option<CommitJob>, Error> {
        let request = proto::GetCommitJobRequest::from(GetCommitJob::new(repository.clone(), branch.clone()));
        self.read(request, commit_service::GET_COMMIT_JOB).await?.job.map(answer).transpose()
    }

    /// Cancels a branch's long commit, and returns whether one was running. Its changes stay uncommitted.
    pub async fn cancel_commit_job(&self, request: CancelCommitJob) -> Result<bool, Error> {
        let request = proto::CancelCommitJobRequest::from(request);
        Ok(self.once(request, commit_service::CANCEL_COMMIT_JOB).await?.cancelled)
    }

    /// Returns a commit.
    pub async fn get_commit(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
    ) -> Result<CommitInfo, Error> {
        let request = GetCommit { repository: repository.clone(), reference: reference.clone() };
        answer(self.read(proto::GetCommitRequest::from(request), commit_service::GET_COMMIT).await?)
    }

    /// Returns whether the data of a commit and its ancestors is durable.
    pub async fn is_durable(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
    ) -> Result<bool, Error> {
        let request = GetCommit { repository: repository.clone(), reference: reference.clone() };
        Ok(self.read(proto::GetCommitRequest::from(request), commit_service::GET_DURABILITY).await?.durable)
    }

    /// Streams the history of a ref, newest first.
    pub fn log(&self, request: Log) -> Entries<CommitInfo> {
        self.stream(&proto::LogRequest::from(request), commit_service::LOG)
    }

    /// Streams the differences between two refs, ordered by path.
    pub fn diff(&self, request: Diff) -> Entries<DiffItem> {
        self.stream(&proto::DiffRequest::from(request), commit_service::DIFF)
    }

    /// Lists a page of the differences between two refs, ordered by path.
    pub async fn list_diff(&self, request: ListDiff) -> Result<Page<DiffItem>, Error> {
        answer(self.read_long(proto::ListDiffRequest::from(request), commit_service::LIST_DIFF).await?)
    }

    /// As [`list_diff`](Self::list_diff), for a caller that needs no objects.
    pub async fn list_diff_summaries(&self, request: ListDiff) -> Result<Page<DiffSummary>, Error> {
        let Page { items, next_page_token } = self.without_generations().list_diff(request).await?;
        Ok(Page { items: items.iter().map(DiffSummary::from).collect(), next_page_token })
    }

    /// Streams a branch's uncommitted changes, ordered by path.
    pub fn diff_branch(&self, request: DiffBranch) -> Entries<DiffItem> {
        self.stream(&proto::DiffBranchRequest::from(request), commit_service::DIFF_BRANCH)
    }

    /// Merges a ref into a branch.
    ///
    /// # Errors
    /// `dirty_branch`, `nothing_to_merge`, `merge_conflict`, `same_branch`, `no_merge_base`.
    pub async fn merge(&self, request: Merge) -> Result<CommitInfo, Error> {
        self.send_merge(request.into()).await
    }

    /// Merges a ref into a branch, with choices for the conflicts of single paths.
    ///
    /// # Errors
    /// Those of [`merge`](Self::merge); `limit_exceeded`.
    pub async fn merge_with_choices(&self, request: MergeWithChoices) -> Result<CommitInfo, Error> {
        self.send_merge(request.into()).await
    }

    async fn send_merge(&self, message: proto::MergeRequest) -> Result<CommitInfo, Error> {
        done(self.mutate_long(message, commit_service::MERGE).await?)
    }

    /// Streams all paths on which a merge would conflict.
    pub fn list_merge_conflicts(&self, request: ListMergeConflicts) -> Entries<MergeConflict> {
        self.stream(&proto::ListMergeConflictsRequest::from(request), commit_service::LIST_MERGE_CONFLICTS)
    }

    /// Streams all paths on which a merge, a cherry-pick or a revert would conflict.
    pub fn list_conflicts(&self, request: ListConflicts) -> Entries<MergeConflict> {
        self.stream(&proto::ListConflictsRequest::from(request), commit_service::LIST_CONFLICTS)
    }

    /// Creates a commit that undoes another one.
    ///
    /// # Errors
    /// `parent_required`, `merge_conflict`, `dirty_branch`, `nothing_to_commit`.
    pub async fn revert(&self, request: Revert) -> Result<CommitInfo, Error> {
        done(self.mutate_long(proto::RevertRequest::from(request), commit_service::REVERT).await?)
    }

    /// Creates a commit that undoes another one, with options for resolving conflicts.
    ///
    /// # Errors
    /// Those of [`revert`](Self::revert); `limit_exceeded`.
    pub async fn revert_with_options(&self, request: RevertWithOptions) -> Result<CommitInfo, Error> {
        done(self.mutate_long(proto::RevertRequest::from(request), commit_service::REVERT).await?)
    }

    /// Applies the changes of a commit to a branch, as a new commit.
    ///
    /// # Errors
    /// `parent_required`, `merge_conflict`, `dirty_branch`, `nothing_to_commit`.
    pub async fn cherry_pick(&self, request: CherryPick) -> Result<CommitInfo, Error> {
        done(self.mutate_long(proto::CherryPickRequest::from(request), commit_service::CHERRY_PICK).await?)
    }

    /// Applies the changes of a commit to a branch, with options for conflicts and for an empty result.
    ///
    /// # Errors
    /// Those of [`cherry_pick`](Self::cherry_pick); `limit_exceeded`.
    pub async fn cherry_pick_with_options(
        &self,
        request: CherryPickWithOptions,
    ) -> Result<CommitInfo, Error> {
        done(self.mutate_long(proto::CherryPickRequest::from(request), commit_service::CHERRY_PICK).await?)
    }

    /// Applies commits, merges, hard resets and tags on any number of branches atomically. Returns, for each
    /// member, the commit that it created or named.
    ///
    /// # Errors
    /// Those of the members; the message says which one failed. `limit_exceeded`.
    pub async fn commit_set(&self, request: CommitSet) -> Result<Vec<CommitInfo>, Error> {
        let asked = request.members.len();
        let commits = done(
            self.mutate_long(proto::CommitSetRequest::from(request), commit_service::COMMIT_SET).await?,
        )?;
        as_many(asked, commits).map_err(Error::that_may_have_happened)
    }
}
