//! Multipart uploads.

use braid_catalog::RequestContext;
use braid_wire::proto::multipart_service_server::MultipartService;
use braid_wire::{self as wire, proto};
use bytes::Bytes;
use tonic::{Request, async_trait};

use super::Core;
use crate::call_handler::{Answer, span};
use crate::caller::Caller;
use crate::stream::fitting;

/// Returns the repository of an upload address.
pub(super) fn repository(upload: &Option<proto::UploadAddress>) -> &str {
    upload.as_ref().map_or("", |upload| upload.repository.as_str())
}

#[async_trait]
impl MultipartService for Core {
    async fn create_multipart_upload(
        &self,
        request: Request<proto::CreateMultipartUploadRequest>,
    ) -> Answer<proto::MultipartUpload> {
        let span = span!("grpc.multipart.create_multipart_upload", request.get_ref().repository);
        self.calls.read(span, request, |asked| self.create_multipart(asked, Bytes::new())).await
    }

    async fn get_multipart_upload(
        &self,
        request: Request<proto::GetMultipartUploadRequest>,
    ) -> Answer<proto::MultipartUpload> {
        let span = span!("grpc.multipart.get_multipart_upload", repository(&request.get_ref().upload));
        let answer =
            |asked: wire::GetMultipartUpload| async move { Ok(self.multipart(asked.upload).await?.0) };
        self.calls.read(span, request, answer).await
    }

    async fn list_multipart_uploads(
        &self,
        request: Request<proto::ListMultipartUploadsRequest>,
    ) -> Answer<proto::ListMultipartUploadsResponse> {
        let span = span!("grpc.multipart.list_multipart_uploads", request.get_ref().repository);
        let caller = Caller::of(&request);
        let answer = |asked| async move {
            let mut page = self.list_multiparts(asked).await?;
            let count = fitting(&page.uploads, caller);
            page.more |= count < page.uploads.len();
            page.uploads.truncate(count);
            Ok(page)
        };
        self.calls.read(span, request, answer).await
    }

    async fn presign_parts(
        &self,
        request: Request<proto::PresignPartsRequest>,
    ) -> Answer<proto::PresignPartsResponse> {
        let span = span!("grpc.multipart.presign_parts", repository(&request.get_ref().upload));
        let caller = Caller::of(&request);
        let parts = self.calls.read(span.clone(), request, |asked| self.presign_parts(asked)).await?;
        caller.check(&span, "parts", parts)
    }

    async fn list_parts(
        &self,
        request: Request<proto::ListPartsRequest>,
    ) -> Answer<proto::ListPartsResponse> {
        let span = span!("grpc.multipart.list_parts", repository(&request.get_ref().upload));
        self.calls.read(span, request, |asked| self.parts_of(asked)).await
    }

    async fn complete_multipart_upload(
        &self,
        request: Request<proto::CompleteMultipartUploadRequest>,
    ) -> Answer<proto::Object> {
        let span = span!("grpc.multipart.complete_multipart_upload", repository(&request.get_ref().upload));
        let answer = |asked: wire::CompleteMultipartUpload, by: RequestContext| async move {
            self.complete_multipart(asked, Bytes::new(), &by).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn abort_multipart_upload(
        &self,
        request: Request<proto::AbortMultipartUploadRequest>,
    ) -> Answer<proto::AbortMultipartUploadResponse> {
        let span = span!("grpc.multipart.abort_multipart_upload", repository(&request.get_ref().upload));
        let answer = |asked: wire::AbortMultipartUpload| async move {
            self.abort_multipart(asked.upload).await?;
            Ok(proto::AbortMultipartUploadResponse {})
        };
        self.calls.read(span, request, answer).await
    }
}
