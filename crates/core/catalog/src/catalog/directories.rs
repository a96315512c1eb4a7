//! Moves and deletions of whole directories.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{BranchName, PathPrefix, RepositoryName, Result};

use super::Catalog;
use crate::guards::hook_files::{is_hook_path, note_written_hook_files};
use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;
use crate::operation::structure::erase::Erase;
use crate::operation::structure::move_objects::{MoveDirectory, check_apart, check_directory};
use crate::scope::Scope;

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
