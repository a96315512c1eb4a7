//! Uploads whose modification time the client chooses, as tools do that copy files.

use braid_catalog::{RequestContext, StagedOperation};
use braid_policy::Permission;
use braid_types::Error;
use braid_wire::Object;

use crate::permissions::Permissions;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::LinkDatedUpload;
use crate::uploads::{describe_staged_object, link_operation};

impl Permissions for LinkDatedUpload {
    fn permissions(&self) -> Vec<Permission<'_>> {
        self.upload.permissions()
    }
}

/// Stages an uploaded object with the given time in place of the store's.
pub(crate) async fn link_dated_upload(
    service: &Service,
    caller: &Caller,
    request: LinkDatedUpload,
    by: RequestContext,
) -> Result<Object, Error> {
    let branch = request.upload.branch.clone();
    let (record, mut operation) = link_operation(service, request.upload, Some(&by)).await?;
    let StagedOperation::Link { entry, .. } = &mut operation else { unreachable!("an upload is linked") };
    entry.mtime = request.mtime;
    service.catalog.stage_in(caller, &record, &branch, std::slice::from_ref(&operation), &by).await?;
    Ok(describe_staged_object(service, operation, &record.storage_namespace).expect("a link is a put"))
}
