//! Operations under the [rules of a file system](crate::model::file_rules).

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{BranchName, RepositoryName, Result};

use super::Catalog;
use crate::guards::hook_files::{is_hook_path, note_written_hook_files};
use crate::model::branch_address::BranchAddress;
use crate::model::file_rules::FileChange;
use crate::model::protection::DirectChange;
use crate::model::request_context::RequestContext;
use crate::operation::staging::stage::{Applied, Job, StagedOperation};
use crate::operation::structure::files::ChangeFiles;
use crate::operation::structure::restructure::read_newest_branch;
use crate::record::RepositoryRecord;
use crate::scope::Scope;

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
        let job = Job::on_files(at.clone(), repository.id, change.clone(), link, by)?;
        let request = by.with_fingerprint(job.fingerprint());
        let existed = match self.staging.run_job(scope, job).await?.first() {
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
