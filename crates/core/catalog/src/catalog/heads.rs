//! Operations that move the heads of branches.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{BranchName, CommitId, RefExpression, RepositoryName, Result};

use super::Catalog;
use crate::model::request_context::RequestContext;
use crate::operation::heads::commit::CommitRequest;
use crate::operation::heads::commit_paths::CommitPaths;
use crate::operation::heads::commit_set::SetMember;
use crate::operation::heads::commit_tree::{CommitTree, TreeUpdate};
use crate::operation::heads::hard_reset::HardReset;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::{Pick, PickRequest};
use crate::operation::heads::promote::PromoteRequest;
use crate::operation::heads::rollback::{Rollback, RollbackRequest};
use crate::ports::checker::{Change, CheckSettings};
use crate::scope::Scope;

impl Catalog {
    /// Commits what is staged on a branch.
    ///
    /// # Errors
    /// [`Code::NothingToCommit`](braid_types::Code::NothingToCommit) if nothing differs from the head.
    #[boxed]
    pub async fn commit(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        commit: &CommitRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(scope, repository, Box::new(commit.clone()), by).await
    }

    /// Commits what is staged at some paths of a branch. All other changes stay uncommitted.
    ///
    /// # Errors
    /// [`Code::NothingToCommit`](braid_types::Code::NothingToCommit) if none of the paths differs from the head;
    /// [`Code::ObjectNotFound`](braid_types::Code::ObjectNotFound) for a path that neither the branch nor its head has.
    #[boxed]
    pub async fn commit_paths(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        commit: &CommitPaths,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(scope, repository, Box::new(commit.clone()), by).await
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
        scope: &dyn Scope,
        repository: &RepositoryName,
        commit: &CommitTree,
        by: &RequestContext,
    ) -> Result<CommitId> {
        let update = TreeUpdate::prepare(self, repository, commit).await;
        self.heads.update(scope, repository, Box::new(update), by).await
    }

    /// Merges a commit into a branch and returns the merge commit.
    ///
    /// # Errors
    /// [`Code::MergeConflict`](braid_types::Code::MergeConflict) names the first of the conflicting paths;
    /// [`list_merge_conflicts`](crate::list_merge_conflicts) lists all of them.
    /// [`Code::NothingToMerge`](braid_types::Code::NothingToMerge), [`Code::DirtyBranch`](braid_types::Code::DirtyBranch),
    /// [`Code::SameBranch`](braid_types::Code::SameBranch).
    #[boxed]
    pub async fn merge(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        merge: &MergeRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.merge(scope, repository, merge, by).await
    }

    /// Gives a branch the source's version of a directory, by one commit.
    ///
    /// # Errors
    /// Those of a merge; [`Code::ObjectNotFound`](braid_types::Code::ObjectNotFound) if the source has nothing there;
    /// [`Code::InvalidArgument`](braid_types::Code::InvalidArgument) for a part of a table.
    #[boxed]
    pub async fn promote(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        promote: &PromoteRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(scope, repository, Box::new(promote.clone()), by).await
    }

    /// Reverts a commit's changes on a branch.
    #[boxed]
    pub async fn revert(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        pick: &PickRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(scope, repository, Box::new(Pick::revert(pick.clone())), by).await
    }

    /// Gives a branch the content of another ref, by a new commit.
    ///
    /// # Errors
    /// [`Code::NothingToCommit`](braid_types::Code::NothingToCommit), [`Code::DirtyBranch`](braid_types::Code::DirtyBranch);
    /// [`Code::DataNotFound`](braid_types::Code::DataNotFound) if the ref's commit has expired;
    /// [`Code::MergeConflict`](braid_types::Code::MergeConflict) for a table that cannot get its former rows.
    #[boxed]
    pub async fn rollback(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        rollback: &RollbackRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(scope, repository, Box::new(Rollback::new(rollback.clone())), by).await
    }

    /// Applies a commit's changes to a branch.
    #[boxed]
    pub async fn cherry_pick(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        pick: &PickRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        self.heads.update(scope, repository, Box::new(Pick::cherry_pick(pick.clone())), by).await
    }

    /// Moves the head of a branch to the commit that `to` names, and returns that commit. No commits are
    /// deleted.
    ///
    /// # Errors
    /// [`Code::DirtyBranch`](braid_types::Code::DirtyBranch) if anything is uncommitted on the branch.
    #[boxed]
    pub async fn hard_reset(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        branch: &BranchName,
        to: &RefExpression,
        by: &RequestContext,
    ) -> Result<CommitId> {
        let reset = HardReset { branch: branch.clone(), to: to.clone() };
        self.heads.update(scope, repository, Box::new(reset), by).await
    }

    /// Applies a commit set atomically. Returns the commit that each member created or named.
    ///
    /// # Errors
    /// Those of the members, with the number and kind of the one that failed;
    /// [`Code::LimitExceeded`](braid_types::Code::LimitExceeded) for too many members.
    #[boxed]
    pub async fn commit_set(
        &self,
        scope: &dyn Scope,
        members: &[SetMember],
        by: &RequestContext,
    ) -> Result<Vec<CommitId>> {
        self.heads.commit_set(scope, members, by).await
    }

    /// Prepares a commit for a trial of checks, and changes no ref. Returns `None` if the branch has no checks.
    #[boxed]
    pub async fn try_commit(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        commit: &CommitRequest,
        settings: &Arc<CheckSettings>,
        by: &RequestContext,
    ) -> Result<Option<Change>> {
        Box::pin(self.heads.prepare_trial(scope, repository, Box::new(commit.clone()), settings, by)).await
    }

    /// The same for a merge.
    #[boxed]
    pub async fn try_merge(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        merge: &MergeRequest,
        settings: &Arc<CheckSettings>,
        by: &RequestContext,
    ) -> Result<Option<Change>> {
        Box::pin(self.heads.prepare_trial(scope, repository, Box::new(merge.clone()), settings, by)).await
    }
}
