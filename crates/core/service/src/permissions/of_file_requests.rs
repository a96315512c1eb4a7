//! The permissions that requests on files and directories need. Whether a path is a file is known only in the transaction, which
//! [checks](braid_catalog::FileGuard) them again for what it changes.

use braid_policy::{Action, Permission, Resource};
use braid_types::FilePath;
use braid_wire as wire;

use super::needs::{Permissions, ResourceName, fixed, needs};
use crate::service::file_requests::{EditFile, FileAddress, ReadVersion, ReopenFile, WriteFile};

impl ResourceName for FilePath {
    fn name(&self) -> &str {
        self.as_str()
    }
}

fixed! {
    wire::GetFileStatus => [ListObjects: Within(repository, reference, path)];
    wire::ListDirectory => [ListObjects: Within(repository, reference, path)];
    wire::CountFiles => [ListObjects: Within(repository, reference, path)];
    wire::CreateFile => [WriteObject: Object(repository, branch, link.path)];
    wire::MakeDirectory => [WriteObject: Within(repository, branch, path)];
    wire::DeletePath => [DeleteObject: Within(repository, branch, path)];
    wire::RenamePath => [
        ReadObject: Within(repository, branch, source),
        DeleteObject: Within(repository, branch, source),
        WriteObject: Within(repository, branch, destination)
    ];
    wire::PresignFile => [ReadObject: Object(repository, reference, path)];
    wire::PrepareAppend => [
        ReadObject: Object(repository, branch, link.path),
        WriteObject: Object(repository, branch, link.path)
    ];
    wire::PrepareCopy => [
        ReadObject: Object(repository, reference, source),
        WriteObject: Object(repository, branch, path)
    ];
    FileAddress => [WriteObject: Within(repository, branch, path)];
    EditFile => [WriteObject: Within(at.repository, at.branch, at.path)];
    WriteFile => [WriteObject: Object(at.repository, at.branch, at.path)];
}

impl Permissions for ReadVersion {
    fn permissions(&self) -> Vec<Permission<'_>> {
        self.0.permissions()
    }
}

impl Permissions for ReopenFile {
    fn permissions(&self) -> Vec<Permission<'_>> {
        self.0.permissions()
    }
}
