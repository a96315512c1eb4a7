//! The handlers of multipart uploads.

use braid_catalog::RequestContext;
use braid_policy::Action;
use braid_types::Error;
use braid_wire as wire;
use bytes::Bytes;

use crate::call::Reply;
use crate::call::stream::count_fitting_items;
use crate::data::{BucketLocation, OpenMultipartUpload};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::{UploadedPart, UploadedParts, WithChecksums};
use crate::uploads::multipart::{
    abort_multipart, assemble_multipart, complete_multipart, create_multipart, list_multiparts,
    load_multipart_upload, load_part_checksums, note_part, open_multipart, read_parts, sign_part_urls,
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
    let count = count_fitting_items(&page.uploads, caller.message_size());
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

/// Starts a multipart upload, and keeps which checksums it is to have.
pub(crate) async fn create_multipart_upload_with_checksums(
    service: &Service,
    _: &Caller,
    WithChecksums(request, checksums): WithChecksums<wire::CreateMultipartUpload>,
) -> Result<wire::MultipartUpload, Error> {
    create_multipart(service, request, checksums).await
}

/// Returns a multipart upload in progress, to write parts of it.
pub(crate) async fn open_multipart_upload(
    service: &Service,
    _: &Caller,
    address: wire::UploadAddress,
) -> Result<OpenMultipartUpload, Error> {
    let repository = address.repository.clone();
    let (upload, checksums) = open_multipart(service, address).await?;
    let location = BucketLocation::at(&*service.stores, &upload.physical_address)?;
    Ok(OpenMultipartUpload { id: upload.upload_id, checksums, repository, location })
}

/// Keeps the checksums of a part.
pub(crate) async fn put_part_checksums(
    service: &Service,
    _: &Caller,
    WithChecksums(part, checksums): WithChecksums<UploadedPart>,
) -> Result<(), Error> {
    note_part(service, part, &checksums).await
}

/// Returns which checksums an upload is to have, and those of these parts. The upload may be completed.
pub(crate) async fn get_part_checksums(
    service: &Service,
    _: &Caller,
    UploadedParts { upload, parts }: UploadedParts,
) -> Result<(Bytes, Vec<Bytes>), Error> {
    load_part_checksums(service, upload, &parts).await
}

/// Completes a multipart upload, and stages the object with these checksums.
pub(crate) async fn complete_multipart_upload_with_checksums(
    service: &Service,
    caller: &Caller,
    WithChecksums(request, checksums): WithChecksums<wire::CompleteMultipartUpload>,
    by: RequestContext,
) -> Result<wire::Object, Error> {
    complete_multipart(service, caller, request, checksums, &by).await
}
