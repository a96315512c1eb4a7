//! Multipart uploads.

use braid_policy::Action;
use braid_types::Error;
use braid_wire as wire;
use bytes::Bytes;

use crate::call::stream::fitting;
use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::WithChecksums;
use crate::uploads::multipart::{
    abort_multipart, assemble_multipart, list_multiparts, load_multipart_upload, read_parts, sign_part_urls,
};

/// Starts a multipart upload.
pub(crate) fn create_multipart_upload<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::CreateMultipartUpload,
) -> Reply<'a, wire::MultipartUpload> {
    service.create_multipart_upload_with_checksums(caller, WithChecksums(request, Bytes::new()))
}

/// Returns a multipart upload in progress.
pub(crate) async fn get_multipart_upload(
    service: &Service,
    _: &Caller,
    request: wire::GetMultipartUpload,
) -> Result<wire::MultipartUpload, Error> {
    load_multipart_upload(service, request.upload).await
}

/// Lists a page of a branch's multipart uploads.
pub(crate) async fn list_multipart_uploads(
    service: &Service,
    caller: &Caller,
    request: wire::ListMultipartUploads,
) -> Result<wire::MultipartUploads, Error> {
    let (repository, branch) = (request.repository.as_str(), request.branch.as_str());
    let visible =
        caller.principal.rights.paths(Action::ListObjects, repository, branch, request.prefix.as_str());
    let mut page = list_multiparts(service, request, visible).await?;
    let count = fitting(&page.uploads, caller.message_size());
    page.more |= count < page.uploads.len();
    page.uploads.truncate(count);
    Ok(page)
}

/// Returns presigned URLs for uploading parts.
pub(crate) async fn presign_parts(
    service: &Service,
    _: &Caller,
    request: wire::PresignParts,
) -> Result<Vec<wire::PartUpload>, Error> {
    sign_part_urls(service, request).await
}

/// Lists a page of the uploaded parts.
pub(crate) async fn list_parts(
    service: &Service,
    _: &Caller,
    request: wire::ListParts,
) -> Result<wire::Parts, Error> {
    read_parts(service, request).await
}

/// Assembles the parts and stages the object.
pub(crate) fn complete_multipart_upload<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::CompleteMultipartUpload,
) -> Reply<'a, wire::Object> {
    service.complete_multipart_upload_with_checksums(caller, WithChecksums(request, Bytes::new()))
}

/// Assembles the parts, and returns the link that stages the object.
pub(crate) async fn assemble_multipart_upload(
    service: &Service,
    caller: &Caller,
    request: wire::AssembleMultipartUpload,
) -> Result<wire::Link, Error> {
    assemble_multipart(service, caller, request).await
}

/// Aborts a multipart upload.
pub(crate) async fn abort_multipart_upload(
    service: &Service,
    _: &Caller,
    request: wire::AbortMultipartUpload,
) -> Result<(), Error> {
    abort_multipart(service, request.upload).await?;
    Ok(())
}
