//! Operations that stage changes of single objects.

use braid_boxed::boxed;
use braid_types::{BranchName, ObjectPath, RepositoryName, Result};

use super::Catalog;
use crate::guards::hook_files::{is_hook_path, note_written_hook_files};
use crate::model::request_context::RequestContext;
use crate::operation::staging::apply::ApplyRequest;
use crate::operation::staging::stage::{Applied, Job, StagedChange, StagedOperation};
use crate::record::RepositoryRecord;
use crate::scope::Scope;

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
        self.run_apply(scope, request, request.job(by)?).await
    }

    /// Like [`apply`](Self::apply), but refuses a result in which a written path hides a directory or is below a file.
    #[boxed]
    pub async fn apply_files(
        &self,
        scope: &dyn Scope,
        request: &ApplyRequest,
        by: &RequestContext,
    ) -> Result<Vec<Applied>> {
        self.run_apply(scope, request, request.job(by)?.with_file_names()?).await
    }

    async fn run_apply(&self, scope: &dyn Scope, request: &ApplyRequest, job: Job) -> Result<Vec<Applied>> {
        let applied = self.staging.run_job(scope, job).await?;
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
