//! Multipart uploads.

use braid_policy::Action;
use braid_wire as wire;
use bytes::Bytes;

use crate::call::stream::fitting;
use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::WithChecksums;

impl Service {
    /// Starts a multipart upload.
    pub fn create_multipart_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateMultipartUpload,
    ) -> Reply<'a, wire::MultipartUpload> {
        self.create_multipart_upload_with_checksums(caller, WithChecksums(request, Bytes::new()))
    }

    /// Returns a multipart upload in progress.
    pub fn get_multipart_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetMultipartUpload,
    ) -> Reply<'a, wire::MultipartUpload> {
        let call = call!(GET_MULTIPART_UPLOAD, request.upload.repository);
        let handle =
            move |request: wire::GetMultipartUpload| async move { self.multipart(request.upload).await };
        self.read(caller, call, request, handle)
    }

    /// Lists a page of a branch's multipart uploads.
    pub fn list_multipart_uploads<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListMultipartUploads,
    ) -> Reply<'a, wire::MultipartUploads> {
        let call = call!(LIST_MULTIPART_UPLOADS, request.repository);
        let handle = move |request: wire::ListMultipartUploads| async move {
            let (repository, branch) = (request.repository.as_str(), request.branch.as_str());
            let visible = caller.principal.rights.paths(
                Action::ListObjects,
                repository,
                branch,
                request.prefix.as_str(),
            );
            let mut page = self.list_multiparts(request, visible).await?;
            let count = fitting(&page.uploads, caller.message_size());
            page.more |= count < page.uploads.len();
            page.uploads.truncate(count);
            Ok(page)
        };
        self.read(caller, call, request, handle)
    }

    /// Returns presigned URLs for uploading parts.
    pub fn presign_parts<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::PresignParts,
    ) -> Reply<'a, Vec<wire::PartUpload>> {
        let call = call!(PRESIGN_PARTS, request.upload.repository);
        self.read(caller, call, request, move |request: wire::PresignParts| self.part_urls(request))
    }

    /// Lists a page of the uploaded parts.
    pub fn list_parts<'a>(&'a self, caller: &'a Caller, request: wire::ListParts) -> Reply<'a, wire::Parts> {
        let call = call!(LIST_PARTS, request.upload.repository);
        self.read(caller, call, request, move |request: wire::ListParts| self.parts_of(request))
    }

    /// Assembles the parts and stages the object.
    pub fn complete_multipart_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CompleteMultipartUpload,
    ) -> Reply<'a, wire::Object> {
        self.complete_multipart_upload_with_checksums(caller, WithChecksums(request, Bytes::new()))
    }

    /// Assembles the parts, and returns the link that stages the object.
    pub fn assemble_multipart_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::AssembleMultipartUpload,
    ) -> Reply<'a, wire::Link> {
        let call = call!(ASSEMBLE_MULTIPART_UPLOAD, request.upload.repository);
        self.read(caller, call, request, move |request| self.assemble_multipart(request))
    }

    /// Aborts a multipart upload.
    pub fn abort_multipart_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::AbortMultipartUpload,
    ) -> Reply<'a, ()> {
        let call = call!(ABORT_MULTIPART_UPLOAD, request.upload.repository);
        let handle = move |request: wire::AbortMultipartUpload| async move {
            self.abort_multipart(request.upload).await?;
            Ok(())
        };
        self.read(caller, call, request, handle)
    }
}
