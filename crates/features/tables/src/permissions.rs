//! The permissions that requests about tables need: those on the paths of their entries.

use braid_catalog::Folder;
use braid_policy::{Action, Permission, Resource};
use braid_service::extend::{Permissions, ResourceName, build_storage_resource, require_everywhere};
use braid_service::{fixed, needs};
use braid_tables::TableName;

use crate::messages::{
    CommitTables, CreateTable, DropNamespace, DropTable, FileAccess, GetNamespace, GetTable, ListTables,
    OpenTableFile, RenameTable, TableSource, Warehouse, WriteNamespace,
};

fixed! {
    GetNamespace => [ListObjects: Within(warehouse.repository, warehouse.reference, namespace)];
    ListTables => [ListObjects: Within(at.warehouse.repository, at.warehouse.reference, at.namespace)];
    WriteNamespace => [WriteObject: Object(at.warehouse.repository, at.warehouse.reference, at.namespace)];
    GetTable => [ReadObject: Object(warehouse.repository, warehouse.reference, name)];
    RenameTable => [
        ReadObject: Object(from.warehouse.repository, from.warehouse.reference, from.name),
        DeleteObject: Object(from.warehouse.repository, from.warehouse.reference, from.name),
        WriteObject: Object(from.warehouse.repository, from.warehouse.reference, to)
    ];
}

impl Permissions for DropNamespace {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let Self(at) = self;
        needs!(at; DeleteObject: Object(warehouse.repository, warehouse.reference, namespace))
    }
}

impl Permissions for DropTable {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let Self(at) = self;
        needs!(at; DeleteObject: Object(warehouse.repository, warehouse.reference, name))
    }
}

/// The answer to a change shows the table.
fn to_change<'a>(warehouse: &'a Warehouse, name: &'a TableName) -> [Permission<'a>; 2] {
    let entry =
        Resource::Object(warehouse.repository.as_str(), warehouse.reference.base(), name.path().as_str());
    [Action::WriteObject.on(entry), Action::ReadObject.on(entry)]
}

impl Permissions for CreateTable {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = to_change(&self.warehouse, &self.name).to_vec();
        if let TableSource::File(_, uri) = &self.source {
            needed.push(Action::ImportFromStorage.on(build_storage_resource(uri, false)));
            // It may be that of any table at any ref.
            if uri.contains(Folder::Tables.key()) {
                needed.push(require_everywhere(Action::ReadObject, &self.warehouse.repository));
            }
        }
        needed
    }
}

impl Permissions for CommitTables {
    fn permissions(&self) -> Vec<Permission<'_>> {
        self.commits.iter().flat_map(|(name, _)| to_change(&self.warehouse, name)).collect()
    }
}

impl Permissions for OpenTableFile {
    fn permissions(&self) -> Vec<Permission<'_>> {
        vec![self.grant.permission(self.access == FileAccess::Write)]
    }
}
