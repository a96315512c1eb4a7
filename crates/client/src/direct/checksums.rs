//! Calls that carry the checksums of S3's protocol, for a caller in the server's process: see [`DirectChecksums`].

use std::sync::Arc;

use braid_types::{BranchName, Code, Error, ObjectPath, RefExpression, RepositoryName, RequestId};
use braid_wire::rpc::{CopiedData, DirectChecksums};
use braid_wire::{
    Call, CompleteMultipartUpload, CompletedPart, CopyObject, CreateMultipartUpload, GetMultipartUpload,
    Link, LinkUpload, MultipartUpload, Mutation, Object, StatObject, UploadAddress, proto,
};
use bytes::Bytes;

use crate::client::Client;

impl Client {
    /// Returns a client that keeps checksums in `services`. Other clients refuse the calls that carry checksums.
    #[must_use]
    pub fn keeping_checksums(mut self, services: Arc<impl DirectChecksums>) -> Self {
        Arc::make_mut(&mut self.direct).checksums = Some(services);
        self
    }

    /// As [`stat_object`](Self::stat_object), with the object's checksums.
    pub async fn stat_with_checksums(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        path: &ObjectPath,
    ) -> Result<(Object, Bytes), Error> {
        let message =
            StatObject { repository: repository.clone(), reference: reference.clone(), path: path.clone() };
        let services = self.checksums()?;
        let call = |request| services.stat_with_checksums(request);
        self.call_direct(message.into(), Call::Read, self.timeouts().call, call).await
    }

    /// As [`link_upload`](Self::link_upload), with the checksums of the data.
    pub async fn link_with_checksums(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        link: Link,
        checksums: Bytes,
    ) -> Result<Object, Error> {
        let message = LinkUpload { repository: repository.clone(), branch: branch.clone(), link };
        let services = self.checksums()?;
        let call = |request| services.link_with_checksums(request, checksums.clone());
        self.call_direct(self.named(message.into()), Call::Write, self.timeouts().call, call).await
    }

    /// As [`copy_object`](Self::copy_object), but the copy has nothing of its source except the data.
    ///
    /// # Errors
    /// Also `precondition_failed` if the source has another generation.
    pub async fn copy_data(
        &self,
        message: CopyObject,
        generation: u64,
        content_type: String,
        checksums: Bytes,
    ) -> Result<Object, Error> {
        let copied = CopiedData { generation, content_type, checksums };
        let services = self.checksums()?;
        let call = |request| services.copy_data(request, copied.clone());
        self.call_direct(self.named(message.into()), Call::Write, self.timeouts().call, call).await
    }

    /// As [`create_multipart_upload`](Self::create_multipart_upload), with the checksums that the upload is to have.
    pub async fn start_with_checksums(
        &self,
        message: CreateMultipartUpload,
        checksums: Bytes,
    ) -> Result<MultipartUpload, Error> {
        let services = self.checksums()?;
        let call = |request| services.start_with_checksums(request, checksums.clone());
        self.call_direct(message.into(), Call::Read, self.timeouts().call, call).await
    }

    /// As [`get_multipart_upload`](Self::get_multipart_upload), with the checksums that the upload is to have.
    pub async fn upload_with_checksums(
        &self,
        upload: UploadAddress,
    ) -> Result<(MultipartUpload, Bytes), Error> {
        let services = self.checksums()?;
        let call = |request| services.upload_with_checksums(request);
        self.call_direct(GetMultipartUpload { upload }.into(), Call::Read, self.timeouts().call, call).await
    }

    /// Keeps the checksums of a part.
    pub async fn put_part_checksums(
        &self,
        upload: UploadAddress,
        part: CompletedPart,
        checksums: Bytes,
    ) -> Result<(), Error> {
        let services = self.checksums()?;
        let call = |request| services.put_part_checksums(request, part.clone(), checksums.clone());
        self.call_direct(GetMultipartUpload { upload }.into(), Call::Read, self.timeouts().call, call).await
    }

    /// Returns the checksums that an upload is to have, and those of these parts. The upload may be completed.
    pub async fn part_checksums(
        &self,
        upload: UploadAddress,
        parts: &[CompletedPart],
    ) -> Result<(Bytes, Vec<Bytes>), Error> {
        let services = self.checksums()?;
        let call = |request| services.part_checksums(request, parts.to_vec());
        self.call_direct(GetMultipartUpload { upload }.into(), Call::Read, self.timeouts().call, call).await
    }

    /// As [`complete_multipart_upload_as`](Self::complete_multipart_upload_as), with the checksums of the object.
    pub async fn complete_with_checksums(
        &self,
        id: &RequestId,
        message: CompleteMultipartUpload,
        checksums: Bytes,
    ) -> Result<Object, Error> {
        let mut message = proto::CompleteMultipartUploadRequest::from(message);
        message.set_request_id(id);
        let services = self.checksums()?;
        let call = |request| services.complete_with_checksums(request, checksums.clone());
        self.call_direct(message, Call::Write, self.timeouts().commit, call).await
    }

    fn checksums(&self) -> Result<&dyn DirectChecksums, Error> {
        let message = "only a client in the server's process can read and state checksums";
        self.direct
            .checksums
            .as_deref()
            .ok_or_else(|| Error::new(Code::InvalidArgument, "checksums", message))
    }
}
