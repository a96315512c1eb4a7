//! Calls about multipart uploads. Their data is transferred in `transfer`.

use braid_types::{Error, RequestId};
use braid_wire::rpc::multipart_service;
use braid_wire::{
    AbortMultipartUpload, AssembleMultipartUpload, CompleteMultipartUpload, CreateMultipartUpload,
    GetMultipartUpload, Link, ListMultipartUploads, ListParts, MultipartUpload, MultipartUploads, Object,
    PartTarget, PartUpload, Parts, PresignParts, UploadAddress, proto,
};

use crate::call::as_many;
use crate::call::{answer, done};
use crate::client::Client;

impl Client {
    /// Starts a multipart upload. [`Client::put_parts`] does this and also sends all parts.
    pub async fn create_multipart_upload(
        &self,
        request: CreateMultipartUpload,
    ) -> Result<MultipartUpload, Error> {
        answer(
            self.read(
                proto::CreateMultipartUploadRequest::from(request),
                multipart_service::CREATE_MULTIPART_UPLOAD,
            )
            .await?,
        )
    }

    /// Returns a multipart upload in progress.
    ///
    /// # Errors
    /// `upload_not_found`.
    pub async fn get_multipart_upload(&self, upload: UploadAddress) -> Result<MultipartUpload, Error> {
        let request = GetMultipartUpload { upload };
        answer(
            self.read(
                proto::GetMultipartUploadRequest::from(request),
                multipart_service::GET_MULTIPART_UPLOAD,
            )
            .await?,
        )
    }

    /// Lists the multipart uploads in progress on a branch, ordered by path and then by id.
    pub async fn list_multipart_uploads(
        &self,
        request: ListMultipartUploads,
    ) -> Result<MultipartUploads, Error> {
        answer(
            self.read(
                proto::ListMultipartUploadsRequest::from(request),
                multipart_service::LIST_MULTIPART_UPLOADS,
            )
            .await?,
        )
    }

    /// Presigns upload URLs for up to 1,000 parts, in the order of `parts`.
    ///
    /// # Errors
    /// `upload_not_found`.
    pub async fn presign_parts(
        &self,
        upload: UploadAddress,
        parts: Vec<PartTarget>,
    ) -> Result<Vec<PartUpload>, Error> {
        let asked = parts.len();
        let request = PresignParts { upload, parts };
        as_many(
            asked,
            answer(
                self.read(proto::PresignPartsRequest::from(request), multipart_service::PRESIGN_PARTS)
                    .await?,
            )?,
        )
    }

    /// Lists the uploaded parts, ordered by number.
    ///
    /// # Errors
    /// `upload_not_found`.
    pub async fn list_parts(&self, request: ListParts) -> Result<Parts, Error> {
        answer(self.read(proto::ListPartsRequest::from(request), multipart_service::LIST_PARTS).await?)
    }

    /// Completes a multipart upload and stages the object.
    ///
    /// # Errors
    /// `upload_not_found`, `invalid_parts`, `precondition_failed`.
    pub async fn complete_multipart_upload(&self, request: CompleteMultipartUpload) -> Result<Object, Error> {
        done(
            self.mutate_long(
                proto::CompleteMultipartUploadRequest::from(request),
                multipart_service::COMPLETE_MULTIPART_UPLOAD,
            )
            .await?,
        )
    }

    /// Completes a multipart upload under the caller's request id. A repeated request with the same id takes
    /// effect once and returns the same response.
    ///
    /// # Errors
    /// Also `request_id_reused`.
    pub async fn complete_multipart_upload_as(
        &self,
        id: &RequestId,
        request: CompleteMultipartUpload,
    ) -> Result<Object, Error> {
        let request = proto::CompleteMultipartUploadRequest::from(request);
        done(self.mutate_long_as(id, request, multipart_service::COMPLETE_MULTIPART_UPLOAD).await?)
    }

    /// Assembles the parts of an upload, and returns the link that stages it, for example in [`apply`](Self::apply).
    pub async fn assemble_multipart_upload(&self, request: AssembleMultipartUpload) -> Result<Link, Error> {
        let request = proto::AssembleMultipartUploadRequest::from(request);
        answer(self.read_long(request, multipart_service::ASSEMBLE_MULTIPART_UPLOAD).await?)
    }

    /// Aborts an upload and removes its parts.
    ///
    /// # Errors
    /// `upload_not_found`.
    pub async fn abort_multipart_upload(&self, upload: UploadAddress) -> Result<(), Error> {
        let request = AbortMultipartUpload { upload };
        self.read(
            proto::AbortMultipartUploadRequest::from(request),
            multipart_service::ABORT_MULTIPART_UPLOAD,
        )
        .await
        .map(|_| ())
    }
}
