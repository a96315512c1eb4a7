//! Operations that move the heads of branches.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{BranchName, CommitId, ImportId, RefExpression, RepositoryName, Result};

use super::Catalog;
use crate::checker::{Change, CheckSettings};
use crate::operation::exchange::import::ImportStore;
use crate::operation::heads::commit::CommitRequest;
use crate::operation::heads::commit_paths::CommitPaths;
use crate::operation::heads::commit_set::SetMember;
use crate::operation::heads::commit_tree::CommitTree;
use crate::operation::heads::hard_reset::HardReset;
use crate::operation::heads::head_update::HeadUpdate;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::{Pick, PickRequest};
use crate::operation::refs::pulls::MergePull;
use crate::request_context::RequestContext;

/// A change whose result is to be shown.
#[derive(Debug, Clone)]
pub enum Preview {
    /// A merge.
    Merge(MergeRequest),
    /// The merge of a pull request.
    MergePull(MergePull),
    /// A revert.
    Revert(PickRequest),
    /// A cherry-pick.
    CherryPick(PickRequest),
}

impl Catalog {
    /// Commits what is staged on a branch.
    ///
    /// # Errors
    /// [`Code::NothingToCommit`](braid_types::Code::NothingToCommit) if nothing differs from the head.
    #[boxed]
    pub async fn commit(
        &self,
        repository: &RepositoryName,
        commit: &CommitRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(self, repository, Box::new(commit.clone()), by).await
    }

    /// Commits what is staged at some paths of a branch. All other changes stay uncommitted.
    ///
    /// # Errors
    /// [`Code::NothingToCommit`](braid_types::Code::NothingToCommit) if none of the paths differs from the head;
    /// [`Code::ObjectNotFound`](braid_types::Code::ObjectNotFound) for a path that neither the branch nor its head has.
    #[boxed]
    pub async fn commit_paths(
        &self,
        repository: &RepositoryName,
        commit: &CommitPaths,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(self, repository, Box::new(commit.clone()), by).await
    }

    /// Commits an existing tree, even if the branch already has it. Its ranges are not checked: a missing one
    /// is detected only when it is read.
    ///
    /// # Errors
    /// [`Code::MetarangeNotFound`](braid_types::Code::MetarangeNotFound), [`Code::DirtyBranch`](braid_types::Code::DirtyBranch),
    /// [`Code::ProtectedBranch`](braid_types::Code::ProtectedBranch); [`Code::InvalidArgument`](braid_types::Code::InvalidArgument)
    /// for a tree without objects on a branch that has some.
    #[boxed]
    pub async fn commit_tree(
        &self,
        repository: &RepositoryName,
        commit: &CommitTree,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(self, repository, Box::new(commit.clone()), by).await
    }

    /// Merges a commit into a branch and returns the merge commit.
    ///
    /// # Errors
    /// [`Code::MergeConflict`](braid_types::Code::MergeConflict) names the first of the conflicting paths;
    /// [`merge_conflicts`](crate::Context::merge_conflicts) lists all of them.
    /// [`Code::NothingToMerge`](braid_types::Code::NothingToMerge), [`Code::DirtyBranch`](braid_types::Code::DirtyBranch),
    /// [`Code::SameBranch`](braid_types::Code::SameBranch).
    #[boxed]
    pub async fn merge(
        &self,
        repository: &RepositoryName,
        merge: &MergeRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(self, repository, Box::new(merge.clone()), by).await
    }

    /// Merges an open pull request and returns the merge commit.
    ///
    /// # Errors
    /// Those of [`merge`](Self::merge); [`Code::PullRequestNotOpen`](braid_types::Code::PullRequestNotOpen),
    /// [`Code::PullRequestNotFound`](braid_types::Code::PullRequestNotFound),
    /// [`Code::BranchNotFound`](braid_types::Code::BranchNotFound) if a branch of it was deleted.
    #[boxed]
    pub async fn merge_pull(
        &self,
        repository: &RepositoryName,
        merge: &MergePull,
        by: &RequestContext,
    ) -> Result<CommitId> {
        let step = self.pull_step(repository, merge).await?;
        self.heads.update(self, repository, Box::new(step), by).await
    }

    /// Reverts a commit's changes on a branch.
    #[boxed]
    pub async fn revert(
        &self,
        repository: &RepositoryName,
        pick: &PickRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(self, repository, Box::new(Pick::revert(pick.clone())), by).await
    }

    /// Applies a commit's changes to a branch.
    #[boxed]
    pub async fn cherry_pick(
        &self,
        repository: &RepositoryName,
        pick: &PickRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(self, repository, Box::new(Pick::cherry_pick(pick.clone())), by).await
    }

    /// Moves the head of a branch to the commit that `to` names, and returns that commit. No commits are
    /// deleted.
    ///
    /// # Errors
    /// [`Code::DirtyBranch`](braid_types::Code::DirtyBranch) if anything is uncommitted on the branch.
    #[boxed]
    pub async fn hard_reset(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        to: &RefExpression,
        by: &RequestContext,
    ) -> Result<CommitId> {
        let reset = HardReset { branch: branch.clone(), to: to.clone() };
        self.heads.update(self, repository, Box::new(reset), by).await
    }

    /// Applies a commit set atomically. Returns the commit that each member created or named.
    ///
    /// # Errors
    /// Those of the members, with the number and kind of the one that failed;
    /// [`Code::LimitExceeded`](braid_types::Code::LimitExceeded) for too many members.
    #[boxed]
    pub async fn commit_set(&self, members: &[SetMember], by: &RequestContext) -> Result<Vec<CommitId>> {
        self.heads.commit_set(self, members, by).await
    }

    /// Prepares the commit that a change would make, and changes no ref. It can be read by its id for two hours.
    ///
    /// # Errors
    /// Those of the change, except that its checks do not run.
    #[boxed]
    pub async fn preview(
        &self,
        repository: &RepositoryName,
        change: Preview,
        by: &RequestContext,
    ) -> Result<CommitId> {
        let update: Box<dyn HeadUpdate> = match change {
            Preview::Merge(merge) => Box::new(merge),
            Preview::MergePull(merge) => Box::new(self.pull_step(repository, &merge).await?),
            Preview::Revert(pick) => Box::new(Pick::revert(pick)),
            Preview::CherryPick(pick) => Box::new(Pick::cherry_pick(pick)),
        };
        Box::pin(self.heads.preview(self, repository, update, by)).await
    }

    /// Prepares a commit for a trial of checks, and changes no ref. Returns `None` if the branch has no checks.
    #[boxed]
    pub async fn try_commit(
        &self,
        repository: &RepositoryName,
        commit: &CommitRequest,
        settings: &Arc<CheckSettings>,
        by: &RequestContext,
    ) -> Result<Option<Change>> {
        Box::pin(self.heads.prepare_trial(self, repository, Box::new(commit.clone()), settings, by)).await
    }

    /// The same for a merge.
    #[boxed]
    pub async fn try_merge(
        &self,
        repository: &RepositoryName,
        merge: &MergeRequest,
        settings: &Arc<CheckSettings>,
        by: &RequestContext,
    ) -> Result<Option<Change>> {
        Box::pin(self.heads.prepare_trial(self, repository, Box::new(merge.clone()), settings, by)).await
    }

    /// The same for the merge of a pull request.
    #[boxed]
    pub async fn try_merge_pull(
        &self,
        repository: &RepositoryName,
        merge: &MergePull,
        settings: &Arc<CheckSettings>,
        by: &RequestContext,
    ) -> Result<Option<Change>> {
        let step = self.pull_step(repository, merge).await?;
        Box::pin(self.heads.prepare_trial(self, repository, Box::new(step), settings, by)).await
    }

    /// Runs an import, unless it has ended or another node is running it. Returns whether it ran. The outcome
    /// is stored in [the import](crate::Context::import).
    ///
    /// # Errors
    /// Store errors. After a transient failure the import is left to a later run.
    #[boxed]
    pub async fn run_import(
        &self,
        repository: &RepositoryName,
        id: ImportId,
        store: &Arc<dyn ImportStore>,
    ) -> Result<bool> {
        self.context.run_import(&self.heads, repository, id, store).await
    }
}
