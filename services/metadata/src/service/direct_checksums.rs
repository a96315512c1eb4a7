//! The calls of the S3 API that carry checksums.

use braid_catalog::RequestContext;
use braid_wire::rpc::{CopiedData, DirectChecksums};
use braid_wire::{self as wire, CompletedPart, MultipartUpload, Object, proto};
use bytes::Bytes;
use tonic::{Request, async_trait};

use super::Core;
use super::multipart::repository;
use crate::call_handler::{Answer, span};
use crate::convert;
use crate::uploads::Route;

#[async_trait]
impl DirectChecksums for Core {
    async fn stat_with_checksums(
        &self,
        request: Request<proto::StatObjectRequest>,
    ) -> Answer<(Object, Bytes)> {
        let span = span!("grpc.object.stat_object", request.get_ref().repository);
        let answer = |asked: wire::StatObject| async move {
            let (found, checksums) =
                self.catalog.stat_with_checksums(&asked.repository, &asked.reference, &asked.path).await?;
            Ok((convert::object(found), checksums))
        };
        self.calls.read(span, request, answer).await
    }

    async fn link_with_checksums(
        &self,
        request: Request<proto::LinkUploadRequest>,
        checksums: Bytes,
    ) -> Answer<Object> {
        let span = span!("grpc.object.link_upload", request.get_ref().repository);
        let route = Route::of(&request);
        let answer = |asked: wire::LinkUpload, by: RequestContext| async move {
            self.link_upload_with(asked, checksums, route, &by).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn copy_data(
        &self,
        request: Request<proto::CopyObjectRequest>,
        copied: CopiedData,
    ) -> Answer<Object> {
        let span = span!("grpc.object.copy_object", request.get_ref().repository);
        let answer = |asked: wire::CopyObject, by: RequestContext| async move {
            self.share_data(asked, copied, &by).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn start_with_checksums(
        &self,
        request: Request<proto::CreateMultipartUploadRequest>,
        checksums: Bytes,
    ) -> Answer<MultipartUpload> {
        let span = span!("grpc.multipart.create_multipart_upload", request.get_ref().repository);
        self.calls.read(span, request, |asked| self.create_multipart(asked, checksums)).await
    }

    async fn upload_with_checksums(
        &self,
        request: Request<proto::GetMultipartUploadRequest>,
    ) -> Answer<(MultipartUpload, Bytes)> {
        let span = span!("grpc.multipart.get_multipart_upload", repository(&request.get_ref().upload));
        self.calls.read(span, request, |asked: wire::GetMultipartUpload| self.multipart(asked.upload)).await
    }

    async fn put_part_checksums(
        &self,
        request: Request<proto::GetMultipartUploadRequest>,
        part: CompletedPart,
        checksums: Bytes,
    ) -> Answer<()> {
        let span = span!("grpc.multipart.put_part_checksums", repository(&request.get_ref().upload));
        let answer = |asked: wire::GetMultipartUpload| self.note_part(asked.upload, &part, &checksums);
        self.calls.read(span, request, answer).await
    }

    async fn part_checksums(
        &self,
        request: Request<proto::GetMultipartUploadRequest>,
        parts: Vec<CompletedPart>,
    ) -> Answer<(Bytes, Vec<Bytes>)> {
        let span = span!("grpc.multipart.part_checksums", repository(&request.get_ref().upload));
        let answer = |asked: wire::GetMultipartUpload| self.noted_parts(asked.upload, &parts);
        self.calls.read(span, request, answer).await
    }

    async fn complete_with_checksums(
        &self,
        request: Request<proto::CompleteMultipartUploadRequest>,
        checksums: Bytes,
    ) -> Answer<Object> {
        let span = span!("grpc.multipart.complete_multipart_upload", repository(&request.get_ref().upload));
        let answer = |asked: wire::CompleteMultipartUpload, by: RequestContext| async move {
            self.complete_multipart(asked, checksums, &by).await
        };
        self.calls.write(span, request, answer).await
    }
}
