//! Uploads whose data this process writes. Their intent stays in memory, so it needs no signature, and the data no verification.

use std::sync::Arc;

use braid_catalog::{RepositoryRecord, RequestContext, StagedOperation, check_own_upload};
use braid_policy::Permission;
use braid_types::{BranchName, Error, RepositoryName, Time};
use braid_wire::{Link, LinkUpload, Object, UploadTarget};
use bytes::Bytes;

use super::{CheckedLink, is_inline};
use crate::convert;
use crate::permissions::Permissions;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::storage::namespaces::resolve_upload_address;
use crate::uploads::intent::Intent;
use crate::uploads::{build_intent, check_in, check_link_with, check_target, choose_address};

/// The place for data that this process is about to write.
pub(crate) struct IssuedAddress {
    pub(crate) intent: Intent,
    pub(crate) physical_address: String,
}

/// A request to stage data that this process has written.
#[derive(Debug, Clone)]
pub struct WrittenUpload {
    /// The link, with the repository and the branch on which it is staged.
    pub request: LinkUpload,
    /// `None` for inline data, which is in the link.
    pub(crate) intent: Option<Intent>,
    /// See [`WithChecksums`](crate::WithChecksums).
    pub(crate) checksums: Bytes,
}

impl Permissions for WrittenUpload {
    fn permissions(&self) -> Vec<Permission<'_>> {
        self.request.permissions()
    }
}

/// Returns the place for an object's data, or `None` if the object is to be inline. Stages nothing.
pub(crate) async fn issue_own_address(
    service: &Service,
    repository: &RepositoryName,
    branch: &BranchName,
    target: &UploadTarget,
) -> Result<Option<IssuedAddress>, Error> {
    check_target(service, target)?;
    let record = check_own_upload(&service.catalog, repository, branch).await?;
    let namespace = service.namespaces.open(&record.storage_namespace)?;
    if is_inline(&record, target) {
        return Ok(None);
    }
    let address = choose_address(service, &record, &namespace).await?;
    let physical_address = resolve_upload_address(&record.storage_namespace, &address);
    Ok(Some(IssuedAddress {
        intent: build_intent(service, &record, branch, target, address),
        physical_address,
    }))
}

/// Stages written data, and returns the object without its generation.
pub(crate) async fn link_written(
    service: &Service,
    caller: &Caller,
    written: WrittenUpload,
    by: &RequestContext,
) -> Result<Object, Error> {
    let (record, operation) =
        verify_written_link(service, &written, service.clock.now().whole_seconds()).await?;
    service
        .catalog
        .stage_in(caller, &record, &written.request.branch, std::slice::from_ref(&operation), by)
        .await?;
    let StagedOperation::Link { path, entry, .. } = operation else { unreachable!("an upload is linked") };
    let object = braid_catalog::Object { path, entry, namespace: Arc::clone(&record.storage_namespace) };
    Ok(convert::object_without_generation(object, &service.namespaces.erased()))
}

/// Checks the link of written data, and returns its repository and the operation that stages it with the time `mtime`.
pub async fn verify_written_link(
    service: &Service,
    WrittenUpload { request, intent, checksums }: &WrittenUpload,
    mtime: Time,
) -> Result<(Arc<RepositoryRecord>, StagedOperation), Error> {
    let check = |record: &RepositoryRecord| {
        check_link_with(service, record, &request.branch, request.link.clone(), intent.as_ref())
    };
    let (record, checked) = check_in(service, &request.repository, None, check).await?;
    // This process links the intent under one request id, so its use need not be recorded.
    let checked = CheckedLink { expires: None, checksums: checksums.clone(), ..checked };
    Ok((record, checked.into_put(mtime)?))
}

/// Returns the link by which a client stages written data.
pub fn sign_link(service: &Service, WrittenUpload { request, intent, .. }: WrittenUpload) -> Link {
    match intent {
        Some(intent) => Link { intent: service.intents.sign(&intent), ..request.link },
        None => request.link,
    }
}
