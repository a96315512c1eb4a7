//! The calls by which the S3 API keeps the checksums of objects and parts.
//!
//! Checksums are opaque bytes to the services, and empty if there are none. Nothing here can verify them, so only a caller in the
//! server's process, which has seen the data, may state them.

use bytes::Bytes;
use tonic::{Request, Response, Status};

use crate::{CompletedPart, MultipartUpload, Object, proto};

type Reply<T> = Result<Response<T>, Status>;

/// What a copy has in place of its source's, besides user metadata and the present time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CopiedData {
    /// The generation that the source must have.
    pub generation: u64,
    /// MIME type; may be empty.
    pub content_type: String,
    /// The checksums of the data.
    pub checksums: Bytes,
}

/// The counterparts of calls about objects and multipart uploads that carry checksums, within a process.
#[tonic::async_trait]
pub trait DirectChecksums: Send + Sync + 'static {
    /// Returns an object and its checksums.
    async fn stat_with_checksums(&self, request: Request<proto::StatObjectRequest>)
    -> Reply<(Object, Bytes)>;

    /// Stages an upload with these checksums.
    async fn link_with_checksums(
        &self,
        request: Request<proto::LinkUploadRequest>,
        checksums: Bytes,
    ) -> Reply<Object>;

    /// Stages an object that shares the data of another.
    async fn copy_data(
        &self,
        request: Request<proto::CopyObjectRequest>,
        copied: CopiedData,
    ) -> Reply<Object>;

    /// Starts a multipart upload, and keeps which checksums it is to have.
    async fn start_with_checksums(
        &self,
        request: Request<proto::CreateMultipartUploadRequest>,
        checksums: Bytes,
    ) -> Reply<MultipartUpload>;

    /// Returns an upload in progress, and which checksums it is to have.
    async fn upload_with_checksums(
        &self,
        request: Request<proto::GetMultipartUploadRequest>,
    ) -> Reply<(MultipartUpload, Bytes)>;

    /// Keeps the checksums of a part.
    async fn put_part_checksums(
        &self,
        request: Request<proto::GetMultipartUploadRequest>,
        part: CompletedPart,
        checksums: Bytes,
    ) -> Reply<()>;

    /// Returns which checksums an upload is to have, and those of these parts. The upload may be completed.
    async fn part_checksums(
        &self,
        request: Request<proto::GetMultipartUploadRequest>,
        parts: Vec<CompletedPart>,
    ) -> Reply<(Bytes, Vec<Bytes>)>;

    /// Completes a multipart upload, and stages the object with these checksums.
    async fn complete_with_checksums(
        &self,
        request: Request<proto::CompleteMultipartUploadRequest>,
        checksums: Bytes,
    ) -> Reply<Object>;
}
