//! Uploads whose modification time the client chooses, as tools do that copy files.

use braid_catalog::{RequestContext, StagedOperation};
use braid_policy::Permission;
use braid_wire::Object;

use crate::call::{Reply, call};
use crate::permissions::Permissions;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::LinkDatedUpload;

impl Permissions for LinkDatedUpload {
    fn permissions(&self) -> Vec<Permission<'_>> {
        self.upload.permissions()
    }
}

impl Service {
    /// Stages an uploaded object with the given time in place of the store's.
    pub fn link_dated_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: LinkDatedUpload,
    ) -> Reply<'a, Object> {
        let call = call!(LINK_UPLOAD, request.upload.repository);
        let handle = move |request: LinkDatedUpload, by: RequestContext| async move {
            let branch = request.upload.branch.clone();
            let (record, mut operation) = self.link_operation(request.upload, Some(&by)).await?;
            let StagedOperation::Link { entry, .. } = &mut operation else {
                unreachable!("an upload is linked")
            };
            entry.mtime = request.mtime;
            self.catalog.stage_in(&record, &branch, std::slice::from_ref(&operation), &by).await?;
            Ok(self.staged(operation, &record.storage_namespace).expect("a link is a put"))
        };
        self.write_self_confirming(caller, call, request, handle)
    }
}
