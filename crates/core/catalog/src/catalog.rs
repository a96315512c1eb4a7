//! The [`Catalog`]: the operations that wait in the queues of branches.

use std::ops::Deref;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{BranchName, CommitId, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result};
use bytes::Bytes;

use crate::context::{Components, Context, Settings};
use crate::guards::hook_files::{is_hook_path, note_written_hook_files};
use crate::model::branch_address::BranchAddress;
use crate::model::file_rules::FileChange;
use crate::model::protection::DirectChange;
use crate::model::request_context::RequestContext;
use crate::operation::forwarding::message::{ForwardedCall, Outcome, Reply, SentCommit, Work};
use crate::operation::forwarding::sent_commits::pick_commits_to_send;
use crate::operation::forwarding::{build_declined_error, build_other_owner_error};
use crate::operation::heads::commit::CommitRequest;
use crate::operation::heads::commit_paths::CommitPaths;
use crate::operation::heads::commit_set::SetMember;
use crate::operation::heads::commit_tree::{CommitTree, TreeUpdate};
use crate::operation::heads::hard_reset::HardReset;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::{Pick, PickRequest};
use crate::operation::heads::promote::PromoteRequest;
use crate::operation::heads::queue::BranchQueues;
use crate::operation::heads::rollback::{Rollback, RollbackRequest};
use crate::operation::staging::apply::ApplyRequest;
use crate::operation::staging::stage::{Applied, GroupCommits, StagedChange, StagedOperation, WriteBatch};
use crate::operation::structure::erase::Erase;
use crate::operation::structure::files::ChangeFiles;
use crate::operation::structure::move_objects::{MoveDirectory, check_apart, check_directory};
use crate::operation::structure::queue::StructureQueues;
use crate::operation::structure::restructure::read_newest_branch;
use crate::ports::checker::{CheckSettings, ProposedChange};
use crate::record::RepositoryRecord;
use crate::record::branch_owner::{self, Term};
use crate::scope::Scope;

/// The queues of branches, and the operations that pass them. Cheap to clone.
///
/// Requests that write to the same branch are queued and batched into one transaction. Operations that need
/// no queue are functions that take a [`Context`], which a catalog dereferences to.
#[derive(Clone)]
pub struct Catalog {
    /// The shared state that the functions of this crate take.
    pub context: Context,
    /// Queues of head updates.
    pub heads: BranchQueues,
    /// Queues of changes to staged entries.
    staging: GroupCommits,
    /// Queues of changes to whole directories.
    structure: Arc<StructureQueues>,
}

impl Catalog {
    /// Creates a catalog from its components.
    pub fn new(components: Components, settings: Settings) -> Self {
        let context = Context::new(components, settings);
        let heads = BranchQueues::new(context.clone());
        let staging = GroupCommits::new(context.clone());
        let structure = Arc::new(StructureQueues::new(context.clone()));
        Self { context, heads, staging, structure }
    }
}

impl Deref for Catalog {
    type Target = Context;

    fn deref(&self) -> &Context {
        &self.context
    }
}

// Moves and deletions of whole directories.

impl Catalog {
    /// Renames a directory in one transaction whose cost does not depend on its size.
    ///
    /// # Errors
    /// [`Code::InvalidPath`](braid_types::Code::InvalidPath) if a name is not a directory name, or a path would become too long;
    /// [`Code::IntoItself`](braid_types::Code::IntoItself);
    /// [`Code::ObjectNotFound`](braid_types::Code::ObjectNotFound) if the source is empty;
    /// [`Code::DestinationExists`](braid_types::Code::DestinationExists);
    /// [`Code::Busy`](braid_types::Code::Busy) if the branch has too many layers already.
    #[boxed]
    pub async fn move_directory(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        what: &MoveDirectory,
        by: &RequestContext,
    ) -> Result<()> {
        check_directory(&what.source)?;
        check_directory(&what.destination)?;
        check_apart(&what.source, &what.destination)?;
        let overwrite = if what.overwrite { "overwrite" } else { "" };
        let (source, destination) = (what.source.as_str(), what.destination.as_str());
        let arguments = [repository.as_str(), what.branch.as_str(), source, destination, overwrite];
        let request = by.of("move directory", &arguments);
        self.structure
            .run(&BranchAddress::new(repository, &what.branch), &request, Arc::new(what.clone()))
            .await?;
        if is_hook_path(destination) {
            note_written_hook_files(self, scope, repository);
        }
        Ok(())
    }

    /// Deletes all objects whose paths begin with `prefix`, which may be empty, in one transaction whose cost
    /// does not depend on their number. Returns whether there were any.
    ///
    /// # Errors
    /// [`Code::Busy`](braid_types::Code::Busy) if the branch has too many layers already.
    #[boxed]
    pub async fn delete_prefix(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        prefix: &PathPrefix,
        by: &RequestContext,
    ) -> Result<bool> {
        let arguments = [repository.as_str(), branch.as_str(), prefix.as_str()];
        let request = by.of("delete prefix", &arguments);
        self.structure
            .run(&BranchAddress::new(repository, branch), &request, Arc::new(Erase(prefix.clone())))
            .await
    }
}

// Operations under the rules of a file system.

impl Catalog {
    /// Applies a change of files in one transaction, with the `link` of the file that it creates. Returns `false` if there was
    /// nothing to delete. Its cost does not depend on the size of a directory.
    #[boxed]
    pub async fn change_files(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryRecord,
        branch: &BranchName,
        change: &FileChange,
        link: Option<StagedOperation>,
        by: &RequestContext,
    ) -> Result<bool> {
        let at = BranchAddress::new(&repository.name, branch);
        let batch = WriteBatch::on_files(at.clone(), repository.id, change.clone(), link, by)?;
        let request = by.with_fingerprint(batch.fingerprint());
        let existed = match self.staging.run_batch(scope, batch).await?.first() {
            Some(applied) => *applied != Applied::Missing,
            None => {
                let change = ChangeFiles::new(repository.id, branch.clone(), change.clone());
                self.structure.run(&at, &request, Arc::new(change)).await?
            }
        };
        if change.operation.names().iter().any(|name| is_hook_path(&name.prefix())) {
            note_written_hook_files(self, scope, &repository.name);
        }
        Ok(existed)
    }

    /// Returns the error that a change of a file would have now. Changes nothing.
    #[boxed]
    pub async fn check_file_change(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        change: &FileChange,
    ) -> Result<()> {
        let scene = read_newest_branch(self, repository, branch).await?;
        scene.repository.protection.check(repository, branch, DirectChange::Write)?;
        scene.effect_of(change).await.map(drop)
    }
}

// Operations that move the heads of branches.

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
    ) -> Result<Option<ProposedChange>> {
        Box::pin(self.heads.prepare_trial(scope, repository, Box::new(commit.clone()), settings, by)).await
    }

    /// Prepares a merge for a trial of checks, and changes no ref. Returns `None` if the destination has no checks.
    #[boxed]
    pub async fn try_merge(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        merge: &MergeRequest,
        settings: &Arc<CheckSettings>,
        by: &RequestContext,
    ) -> Result<Option<ProposedChange>> {
        Box::pin(self.heads.prepare_trial(scope, repository, Box::new(merge.clone()), settings, by)).await
    }
}

// Operations that stage changes of single objects.

impl Catalog {
    /// Applies up to 10,000 operations to a branch, in order and atomically.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`](braid_types::Code::PreconditionFailed) names the first path whose condition does not
    /// hold.
    #[boxed]
    pub async fn stage(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        branch: &BranchName,
        operations: &[StagedOperation],
        by: &RequestContext,
    ) -> Result<Vec<Applied>> {
        let applied = self.staging.stage(scope, repository, None, branch, operations, by).await?;
        if operations.iter().any(writes_hook_file) {
            note_written_hook_files(self, scope, repository);
        }
        Ok(applied)
    }

    /// Like `stage`, but for exactly this repository: addresses relative to its storage namespace are invalid
    /// in any other, even one of the same name.
    ///
    /// # Errors
    /// [`Code::RepositoryNotFound`](braid_types::Code::RepositoryNotFound) if it was deleted, even if another
    /// of the same name was created since.
    #[boxed]
    pub async fn stage_in(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryRecord,
        branch: &BranchName,
        operations: &[StagedOperation],
        by: &RequestContext,
    ) -> Result<Vec<Applied>> {
        let applied =
            self.staging.stage(scope, &repository.name, Some(repository.id), branch, operations, by).await?;
        if operations.iter().any(writes_hook_file) {
            note_written_hook_files(self, scope, &repository.name);
        }
        Ok(applied)
    }

    /// Applies changes independently, as separate calls of [`stage_in`](Self::stage_in) would, and returns
    /// the results in order. Takes at most [`limits::LINK_EACH_CALLS`](braid_types::limits::LINK_EACH_CALLS)
    /// changes.
    #[boxed]
    pub async fn stage_each(
        &self,
        scope: &dyn Scope,
        changes: Vec<StagedChange>,
    ) -> Vec<Result<Vec<Applied>>> {
        let of_hooks = changes.iter().enumerate().filter(|(_, change)| writes_hook_file(&change.operation));
        let of_hooks: Vec<_> =
            of_hooks.map(|(index, change)| (index, change.repository.name.clone())).collect();
        let ended = self.staging.stage_each(scope, changes).await;
        for (_, repository) in of_hooks.iter().filter(|(index, _)| ended[*index].is_ok()) {
            note_written_hook_files(self, scope, repository);
        }
        ended
    }

    /// Applies operations to up to 1,000 branches atomically. Returns the results in the order of the
    /// operations.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`](braid_types::Code::PreconditionFailed) names the first precondition or operation whose condition
    /// does not hold.
    #[boxed]
    pub async fn apply(
        &self,
        scope: &dyn Scope,
        request: &ApplyRequest,
        by: &RequestContext,
    ) -> Result<Vec<Applied>> {
        self.run_apply(scope, request, request.batch(by)?).await
    }

    /// Like [`apply`](Self::apply), but refuses a result in which a written path hides a directory or is below a file.
    #[boxed]
    pub async fn apply_files(
        &self,
        scope: &dyn Scope,
        request: &ApplyRequest,
        by: &RequestContext,
    ) -> Result<Vec<Applied>> {
        self.run_apply(scope, request, request.batch(by)?.with_file_names()?).await
    }

    async fn run_apply(
        &self,
        scope: &dyn Scope,
        request: &ApplyRequest,
        batch: WriteBatch,
    ) -> Result<Vec<Applied>> {
        let applied = self.staging.run_batch(scope, batch).await?;
        if let Some(write) = request.operations.iter().find(|write| writes_hook_file(&write.operation)) {
            note_written_hook_files(self, scope, &write.at.repository);
        }
        Ok(applied)
    }

    /// Moves one object.
    ///
    /// # Errors
    /// [`Code::IntoItself`](braid_types::Code::IntoItself); [`Code::ObjectNotFound`](braid_types::Code::ObjectNotFound) if there is no
    /// object; [`Code::DestinationExists`](braid_types::Code::DestinationExists) if there is one at the destination, which may not be
    /// overwritten.
    #[boxed]
    pub async fn move_object(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        branch: &BranchName,
        [source, destination]: [ObjectPath; 2],
        overwrite: bool,
        by: &RequestContext,
    ) -> Result<()> {
        let operation = StagedOperation::Move { source, destination, overwrite };
        self.stage(scope, repository, branch, &[operation], by).await.map(drop)
    }
}

fn writes_hook_file(operation: &StagedOperation) -> bool {
    match operation {
        StagedOperation::Put { path, .. }
        | StagedOperation::Link { path, .. }
        | StagedOperation::CopyData { path, .. }
        | StagedOperation::Copy { path, .. }
        | StagedOperation::Move { destination: path, .. } => is_hook_path(path.as_str()),
        StagedOperation::Delete { .. } | StagedOperation::Edit { .. } => false,
    }
}

// The work of a busy branch's owner for other processes.

impl Catalog {
    /// Serves a message that another process has sent through its [`Peers`](crate::Peers), and returns the reply. It checks no
    /// permissions, so the sender must be known to belong to this installation.
    #[boxed]
    pub async fn serve_peer(&self, message: Bytes) -> Bytes {
        match self.serve_call(message).await {
            Ok((outcome, commits)) => Reply::write(Ok(outcome), commits),
            Err(error) => Reply::write(Err(error), Vec::new()),
        }
    }

    async fn serve_call(&self, message: Bytes) -> Result<(Vec<u8>, Vec<SentCommit>)> {
        let mut call = ForwardedCall::read(message)?;
        let at = call.branch()?;
        let ownership = self.context.owners.of(&at);
        if !ownership.is_own(call.term) {
            // Others can read the row of a new owner before that has heard of its own commit.
            drop(ownership.election.lock().await);
        }
        if !ownership.is_own(call.term) {
            return Err(build_other_owner_error());
        }
        let _serving = ownership.owner.subscribe();
        let term = Term { key: branch_owner::key(&at), number: call.term };
        let mut commits = Vec::new();
        let result = match call.work.take().ok_or_else(build_declined_error)? {
            Work::Merge(merge) => {
                self.heads.merge_forwarded(&at, *merge, &call.by()?, term).await.map(|made| {
                    commits = pick_commits_to_send(&self.context, &at.repository, made);
                    made.write()
                })
            }
            Work::Restructure(change) => {
                self.structure.run_forwarded(&at, *change, &call.by()?, term).await.map(Outcome::write)
            }
            Work::BeginTurn(id) => {
                ownership.give_turn(call.term, id, self.heads.reserve([&at])).await.map(Outcome::write)
            }
            Work::EndTurn(id) => {
                ownership.end_turn(id);
                Ok(Vec::new())
            }
        };
        ownership.note_use();
        Ok((result?, commits))
    }
}
