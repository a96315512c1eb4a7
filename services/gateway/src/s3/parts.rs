//! Parts of uploads: writing, copying, listing.

use braid_metadata::{OpenMultipartUpload, PartSource, Service, UploadedPart, UploadedParts, WithChecksums};
use braid_s3_server::protocol::{
    Algorithm, ReadConditions, copied_part_output, copied_range, listed_part, page_limit, part_marker,
    part_number, part_output, parts_output,
};
use braid_wire::{CompletedPart, ListParts, Part as Found, UploadAddress};
use s3s::dto::{
    Checksum, ListPartsInput, ListPartsOutput, Part, UploadPartCopyInput, UploadPartCopyOutput,
    UploadPartInput, UploadPartOutput,
};
use s3s::{S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::checksums::{self, Kept, Method, SentPart, set_checksums};
use super::copy::source;
use super::error::{data_error, s3_error, store_error, write_error};
use super::incoming::{Incoming, Received};
use super::multipart::upload_address;
use super::read::signed;
use crate::bound_service::BoundService;

/// An upload in progress.
struct Upload {
    address: UploadAddress,
    data: OpenMultipartUpload,
    /// The algorithm of the checksum that it is to have.
    algorithm: Option<Algorithm>,
}

impl LakeS3 {
    pub(super) async fn put_part(
        &self,
        request: S3Request<UploadPartInput>,
    ) -> S3Result<S3Response<UploadPartOutput>> {
        let service = self.service(&request);
        let S3Request { input, headers, trailing_headers: trailers, .. } = request;
        let number = part_number(input.part_number)?;
        let incoming = Incoming::new(input.body, input.content_length, headers, trailers);
        if !incoming.has_length() {
            return Err(refuse!(MissingContentLength, "the length of a part must be declared"));
        }
        let upload = Upload::open(&service, &input.bucket, &input.key, &input.upload_id).await?;
        let (content, outcome) = incoming.into_source(upload.algorithm)?;
        let put = upload.data.write_part(number, content).await;
        let etag = put.map_err(|error| outcome.or(store_error(&error, &input.key)))?;
        let Received { size, checksum } = outcome.received()?;
        upload.keep(&service, number, &etag, &SentPart { size, checksums: checksum.clone() }, None).await?;
        Ok(S3Response::new(part_output(&etag, checksum)))
    }

    pub(super) async fn copy_part(
        &self,
        request: S3Request<UploadPartCopyInput>,
    ) -> S3Result<S3Response<UploadPartCopyOutput>> {
        let service = self.service(&request);
        let input = request.input;
        let number = part_number(input.part_number)?;
        let source = source(&service, &request.headers, &ReadConditions::from(&input)).await?;
        let range = copied_range(input.copy_source_range.as_deref(), source.data.object.entry.size)?;
        let upload = Upload::open(&service, &input.bucket, &input.key, &input.upload_id).await?;
        let object = &source.data.object;
        let may_share = source.repository == upload.address.repository && source.data.is_owned();
        let origin = may_share.then(|| PartSource {
            reference: source.reference.text().to_owned(),
            path: object.path.to_string(),
            generation: object.generation,
            object_size: object.entry.size,
            start: range.as_ref().map_or(0, |range| range.start),
            end: range.as_ref().map_or(object.entry.size, |range| range.end),
        });
        let size = range.as_ref().map_or(source.data.object.entry.size, |range| range.end - range.start);
        let checksums = match upload.algorithm {
            Some(algorithm) => {
                checksums::compute(&source.data, range.clone(), algorithm, &source.key).await?
            }
            None => Checksum::default(),
        };
        let put = upload.data.copy_part(&service.service, number, &source.data, range).await;
        let etag = put.map_err(|error| data_error(&error, &input.key))?;
        let sent = SentPart { size, checksums };
        upload.keep(&service, number, &etag, &sent, origin).await?;
        let mut output = copied_part_output(&etag, self.shared.parts.clock.now().seconds);
        let result = output.copy_part_result.get_or_insert_default();
        set_checksums!(result, sent.checksums);
        Ok(S3Response::new(output))
    }

    pub(super) async fn list_parts_of(
        &self,
        request: S3Request<ListPartsInput>,
    ) -> S3Result<S3Response<ListPartsOutput>> {
        let service = self.service(&request);
        let input = request.input;
        let (limit, after) = (page_limit(input.max_parts)?, part_marker(&input)?);
        let upload = upload_address(&input.bucket, &input.key, &input.upload_id)?;
        let list =
            ListParts { upload: upload.clone(), after: after.into(), page_size: u32::try_from(limit).ok() };
        let found = service.call(Service::list_parts, list).await.map_err(|error| s3_error(&error))?;
        let tagged: Vec<_> = found
            .parts
            .iter()
            .map(|part| CompletedPart { number: part.number, etag: part.etag.clone() })
            .collect();
        let (started, sent) = service
            .call(Service::get_part_checksums, UploadedParts { upload, parts: tagged })
            .await
            .map_err(|error| s3_error(&error))?;
        let method = Kept::decode(&started)?.method;
        let parts =
            found.parts.iter().zip(&sent).map(|(part, sent)| listed(part, sent)).collect::<S3Result<_>>()?;
        Ok(S3Response::new(ListPartsOutput {
            checksum_algorithm: method.map(Method::name),
            checksum_type: method.map(Method::kind),
            ..parts_output(input, parts, found.more)?
        }))
    }
}

impl Upload {
    async fn open(service: &BoundService, bucket: &str, key: &str, id: &str) -> S3Result<Self> {
        let address = upload_address(bucket, key, id)?;
        let data = service.call(Service::open_multipart_upload, address.clone()).await;
        let data = data.map_err(|error| write_error(&error))?;
        let algorithm = Kept::decode(&data.checksums)?.method.map(|method| method.algorithm);
        Ok(Self { address, data, algorithm })
    }

    /// Keeps the size, the checksums and the source of a part for the completion.
    async fn keep(
        &self,
        service: &BoundService,
        number: u16,
        etag: &str,
        sent: &SentPart,
        source: Option<PartSource>,
    ) -> S3Result<()> {
        let part = CompletedPart { number: number.into(), etag: etag.to_owned() };
        let request =
            WithChecksums(UploadedPart { upload: self.address.clone(), part, source }, sent.encode());
        let kept = service.call(Service::put_part_checksums, request).await;
        kept.map_err(|error| write_error(&error))
    }
}

fn listed(part: &Found, sent: &[u8]) -> S3Result<Part> {
    let number = i32::try_from(part.number).unwrap_or_default();
    let mut listed = listed_part(number, signed(part.size)?, &part.etag, part.uploaded_at.seconds);
    set_checksums!(listed, SentPart::decode(sent)?.map(|sent| sent.checksums).unwrap_or_default());
    Ok(listed)
}
