//! Multipart uploads: creating, completing and aborting.

use braid_metadata::{Service, UploadedParts, WithChecksums};
use braid_s3_server::protocol::{asked_parts, etag, xml_text};
use braid_types::{IdentityHasher, RequestId};
use braid_wire::{
    AbortMultipartUpload, CompleteMultipartUpload, CompletedPart, CreateMultipartUpload, UploadAddress,
};
use s3s::dto::{
    AbortMultipartUploadInput, AbortMultipartUploadOutput, Checksum, CompleteMultipartUploadInput,
    CompleteMultipartUploadOutput, CreateMultipartUploadInput, CreateMultipartUploadOutput,
};
use s3s::{S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::address::write_address;
use super::checksums::{self, Kept, Method, SentPart, Stated, set_checksums, stated_checksums};
use super::conditions::Conditions;
use super::error::write_error;
use super::metadata;
use crate::bound_service::BoundService;

impl LakeS3 {
    pub(super) async fn start_upload(
        &self,
        request: S3Request<CreateMultipartUploadInput>,
    ) -> S3Result<S3Response<CreateMultipartUploadOutput>> {
        let service = self.service(&request);
        let S3Request { input, headers, .. } = request;
        let at = write_address(&input.bucket, &input.key)?;
        let method = Method::asked(
            checksums::algorithm(input.checksum_algorithm.as_ref()),
            input.checksum_type.as_ref(),
        )?;
        let create = CreateMultipartUpload {
            repository: at.repository,
            branch: at.branch,
            path: at.path,
            content_type: input.content_type.unwrap_or_default(),
            metadata: metadata::kept(input.metadata, &headers)?,
        };
        let create = WithChecksums(create, Kept::of_upload(method).encode());
        let upload = service.call(Service::create_multipart_upload_with_checksums, create).await;
        let upload = upload.map_err(|error| write_error(&error))?;
        Ok(S3Response::new(CreateMultipartUploadOutput {
            bucket: Some(input.bucket),
            key: Some(xml_text(&input.key)),
            upload_id: Some(upload.upload_id),
            checksum_algorithm: method.map(Method::name),
            checksum_type: method.map(Method::kind),
            ..CreateMultipartUploadOutput::default()
        }))
    }

    pub(super) async fn complete_upload(
        &self,
        request: S3Request<CompleteMultipartUploadInput>,
    ) -> S3Result<S3Response<CompleteMultipartUploadOutput>> {
        let service = self.service(&request);
        let input = request.input;
        let at = write_address(&input.bucket, &input.key)?;
        let upload = upload_address(&input.bucket, &input.key, &input.upload_id)?;
        let parts = ascending_parts(&input)?;
        let kept = checksums_of(&service, &upload, &parts, &input).await?;
        let conditions = Conditions::of_write(&request.headers)?;
        let (if_absent, if_etag) =
            conditions.for_staging(&service, &at).await.map_err(|error| write_error(&error))?;
        let complete = CompleteMultipartUpload {
            upload,
            parts,
            content_type: None,
            metadata: std::collections::BTreeMap::new(),
            if_absent,
            if_etag,
            if_generation: None,
        };
        let (mut service, complete) = (service, WithChecksums(complete, kept.encode()));
        // Other conditions depend on the current object, so a repetition is another request. The upload's record answers it.
        if conditions.direct().is_some() {
            service.caller.request_id = Some(completion_id(&input.upload_id));
        }
        // A fully received request runs to completion, even if the caller disconnects.
        let completing = tokio::spawn(async move {
            service.call(Service::complete_multipart_upload_with_checksums, complete).await
        });
        let ended = completing.await.map_err(|_| refuse!(InternalError, "the upload was not completed"))?;
        let object = ended.map_err(|error| write_error(&error))?;
        let mut output = CompleteMultipartUploadOutput {
            location: Some(request.uri.path().to_owned()),
            bucket: Some(input.bucket),
            key: Some(xml_text(&input.key)),
            e_tag: Some(etag(&object.entry.checksum)),
            checksum_type: kept.method.map(Method::kind),
            ..CompleteMultipartUploadOutput::default()
        };
        set_checksums!(output, kept.checksum());
        Ok(S3Response::new(output))
    }

    pub(super) async fn abort_upload(
        &self,
        request: S3Request<AbortMultipartUploadInput>,
    ) -> S3Result<S3Response<AbortMultipartUploadOutput>> {
        let service = self.service(&request);
        let input = request.input;
        let upload = upload_address(&input.bucket, &input.key, &input.upload_id)?;
        service
            .call(Service::abort_multipart_upload, AbortMultipartUpload { upload })
            .await
            .map_err(|error| write_error(&error))?;
        Ok(S3Response::new(AbortMultipartUploadOutput::default()))
    }
}

fn ascending_parts(input: &CompleteMultipartUploadInput) -> S3Result<Vec<CompletedPart>> {
    let parts = asked_parts(input.multipart_upload.clone())?;
    if !parts.is_sorted_by(|one, next| one.0 < next.0) {
        return Err(refuse!(InvalidPartOrder, "the parts must be listed by ascending number, each once"));
    }
    Ok(parts.into_iter().map(|(number, etag)| CompletedPart { number: number.into(), etag }).collect())
}

/// Returns the checksums of the object that these parts make, if the request says nothing else of them.
async fn checksums_of(
    service: &BoundService,
    upload: &UploadAddress,
    parts: &[CompletedPart],
    input: &CompleteMultipartUploadInput,
) -> S3Result<Kept> {
    let request = UploadedParts { upload: upload.clone(), parts: parts.to_vec() };
    let found = service.call(Service::get_part_checksums, request).await;
    let (started, sent) = found.map_err(|error| write_error(&error))?;
    let sent = sent.iter().map(|part| SentPart::decode(part)).collect::<S3Result<_>>()?;
    let listed = input.multipart_upload.iter().flat_map(|upload| upload.parts.iter().flatten());
    let stated = Stated {
        checksum: Checksum { checksum_type: input.checksum_type.clone(), ..stated_checksums!(input) },
        size: input.mpu_object_size,
        parts: parts
            .iter()
            .zip(listed)
            .map(|(part, listed)| (part.number, stated_checksums!(listed)))
            .collect(),
    };
    checksums::of_completion(Kept::decode(&started)?.method, sent, &stated)
}

/// Returns the upload that a key and an id name.
pub(super) fn upload_address(bucket: &str, key: &str, id: &str) -> S3Result<UploadAddress> {
    let at = write_address(bucket, key)?;
    Ok(UploadAddress {
        repository: at.repository,
        branch: at.branch,
        path: at.path,
        upload_id: id.to_owned(),
    })
}

/// Derives a request id from the upload, so that completion is idempotent: S3 requests have no ids.
fn completion_id(upload: &str) -> RequestId {
    let hash = IdentityHasher::new().string("s3 completion").string(upload).finish();
    RequestId::new(hex::encode(&hash[..16])).expect("hexadecimal digits are an id")
}
