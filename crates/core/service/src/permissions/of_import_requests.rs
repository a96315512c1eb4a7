//! The permissions that the start of an import needs.

use braid_policy::{Action, Permission, Resource};
use braid_wire::{self as wire, ImportSourceKind};

use super::build_storage_resource;
use super::needs::{Permissions, ResourceName};
use crate::storage::inventories::folder_of;

impl Permissions for wire::StartImport {
    fn permissions(&self) -> Vec<Permission<'_>> {
        import(self.repository.name(), self.branch.name(), &self.sources, self.commit.is_some())
    }
}

impl Permissions for wire::StartInventoryImport {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let sources = std::slice::from_ref(&self.source);
        let mut needed = import(self.repository.name(), self.branch.name(), sources, self.commit.is_some());
        needed.push(Action::ImportFromStorage.on(build_storage_resource(folder_of(&self.manifest), true)));
        needed
    }
}

fn import<'a>(
    repository: &'a str,
    branch: &'a str,
    sources: &'a [wire::ImportSource],
    commits: bool,
) -> Vec<Permission<'a>> {
    let mut needed = Vec::new();
    for source in sources {
        needed.push(
            Action::ImportFromStorage
                .on(build_storage_resource(&source.uri, source.kind == ImportSourceKind::Prefix)),
        );
        match source.kind {
            ImportSourceKind::Object => {
                needed.push(Action::WriteObject.on(Resource::Object(
                    repository,
                    branch,
                    &source.destination,
                )));
            }
            // An import replaces the directory.
            ImportSourceKind::Prefix => {
                let directory = Resource::Prefix(repository, branch, &source.destination);
                needed.extend([Action::WriteObject.on(directory), Action::DeleteObject.on(directory)]);
            }
        }
    }
    if commits {
        needed.push(Action::CommitBranch.on(Resource::Ref(repository, branch)));
    }
    needed
}
