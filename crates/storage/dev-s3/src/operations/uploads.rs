//! Multipart uploads.

use braid_s3_server::protocol::{Names, page_limit, uploads_output};
use s3s::dto::{
    AbortMultipartUploadInput, AbortMultipartUploadOutput, CompleteMultipartUploadInput,
    CompleteMultipartUploadOutput, CreateMultipartUploadInput, CreateMultipartUploadOutput, ETag,
    ListMultipartUploadsInput, ListMultipartUploadsOutput, ListPartsInput, ListPartsOutput, MultipartUpload,
    Part, UploadPartCopyInput, UploadPartCopyOutput,
};
use s3s::{S3ErrorCode, S3Request, S3Response, S3Result, s3_error};

use super::lists::check_prefix;
use super::{Operations, ask, tags};
use crate::bucket::BucketKind;
use crate::listing::Length;
use crate::quirks::Quirk;

/// Minimum size of every part but the last.
const LEAST_PART: i64 = 5 << 20;

impl Operations {
    pub(super) async fn begin(
        &self,
        request: S3Request<CreateMultipartUploadInput>,
    ) -> S3Result<S3Response<CreateMultipartUploadOutput>> {
        let tags = tags::parse(request.input.tagging.as_deref())?;
        let bucket = request.input.bucket.clone();
        let response = self.inner.create_multipart_upload(request).await?;
        self.upload_tags.replace(&bucket, response.output.upload_id.as_deref().unwrap_or_default(), tags);
        Ok(response)
    }

    pub(super) async fn abort(
        &self,
        request: S3Request<AbortMultipartUploadInput>,
    ) -> S3Result<S3Response<AbortMultipartUploadOutput>> {
        self.upload_tags.replace(&request.input.bucket, &request.input.upload_id, Vec::new());
        let response = self.inner.abort_multipart_upload(request).await?;
        self.store.settled().await;
        Ok(response)
    }

    pub(super) async fn copy_part(
        &self,
        mut request: S3Request<UploadPartCopyInput>,
    ) -> S3Result<S3Response<UploadPartCopyOutput>> {
        if self.has_quirk(&request.input.bucket, Quirk::IgnoresCopyConditions) {
            request.input.copy_source_if_match = None;
        }
        self.inner.upload_part_copy(request).await
    }

    pub(super) async fn page_of_parts(
        &self,
        request: S3Request<ListPartsInput>,
    ) -> S3Result<S3Response<ListPartsOutput>> {
        let misnames = self.has_quirk(&request.input.bucket, Quirk::MisnamesEndedUploads);
        match self.inner.list_parts(request).await {
            Err(error) if misnames && *error.code() == S3ErrorCode::NoSuchUpload => Err(s3_error!(NoSuchKey)),
            page => page,
        }
    }

    pub(super) async fn complete(
        &self,
        mut request: S3Request<CompleteMultipartUploadInput>,
    ) -> S3Result<S3Response<CompleteMultipartUploadOutput>> {
        let ignoring = [Quirk::IgnoresConditions, Quirk::IgnoresCompletionConditions];
        if ignoring.into_iter().any(|quirk| self.has_quirk(&request.input.bucket, quirk)) {
            request.input.if_none_match = None;
        }
        let input = &request.input.clone();
        let asked = input.multipart_upload.iter().flat_map(|upload| upload.parts.iter().flatten());
        let numbers: Vec<i32> = asked.filter_map(|part| part.part_number).collect();
        if BucketKind::of(&input.bucket) == BucketKind::Directory
            && !(1..).zip(&numbers).all(|(at, number)| at == *number)
        {
            return Err(s3_error!(
                InvalidPartOrder,
                "part numbers in a directory bucket must be consecutive from 1"
            ));
        }
        self.check_sizes(input, &numbers).await?;
        let is_conditional = input.if_match.is_some() || input.if_none_match.is_some();
        let _write = self.writes.begin(&input.bucket, &input.key, is_conditional)?;
        self.before_change(&input.bucket, &input.key).await?;
        let omits_etag = self.has_quirk(&input.bucket, Quirk::CompletesWithoutEtag);
        let mut response = self.inner.complete_multipart_upload(request).await?;
        let tags = self.upload_tags.replace(&input.bucket, &input.upload_id, Vec::new());
        response.output.version_id = self.note_write(&input.bucket, &input.key, tags).await?;
        if omits_etag {
            response.output.e_tag = Some(ETag::Strong(String::new()));
        }
        Ok(response)
    }

    async fn check_sizes(&self, input: &CompleteMultipartUploadInput, numbers: &[i32]) -> S3Result<()> {
        let Some((_, but_last)) = numbers.split_last() else { return Ok(()) };
        let parts = self.parts(input).await?;
        let is_small = |part: &Part| part.size.is_some_and(|size| size < LEAST_PART);
        let small = parts.iter().filter(|part| is_small(part)).filter_map(|part| part.part_number);
        match small.into_iter().find(|number| but_last.contains(number)) {
            Some(number) => {
                Err(s3_error!(EntityTooSmall, "part {number} has less than 5 MiB and is not the last"))
            }
            None => Ok(()),
        }
    }

    async fn parts(&self, input: &CompleteMultipartUploadInput) -> S3Result<Vec<Part>> {
        let mut question = ListPartsInput {
            bucket: input.bucket.clone(),
            key: input.key.clone(),
            upload_id: input.upload_id.clone(),
            ..ListPartsInput::default()
        };
        let mut parts = Vec::new();
        loop {
            let page = self.inner.list_parts(ask(question.clone())).await?.output;
            parts.extend(page.parts.unwrap_or_default());
            if page.is_truncated != Some(true) {
                return Ok(parts);
            }
            question.part_number_marker = page.next_part_number_marker;
        }
    }

    pub(super) async fn list_uploads(
        &self,
        request: S3Request<ListMultipartUploadsInput>,
    ) -> S3Result<S3Response<ListMultipartUploadsOutput>> {
        let input = &request.input;
        if BucketKind::of(&input.bucket) == BucketKind::Ordinary {
            return self.inner.list_multipart_uploads(request).await;
        }
        check_prefix(input.prefix.as_deref())?;
        if input.delimiter.is_some() {
            return Err(s3_error!(NotImplemented, "listing uploads with a delimiter is not supported"));
        }
        if input.upload_id_marker.as_deref().is_some_and(|marker| !marker.is_empty()) {
            return Err(s3_error!(InvalidArgument, "a directory bucket does not support upload-id-marker"));
        }
        let names = Names::asked(input.encoding_type.as_ref())?;
        let length =
            Length { limit: page_limit(input.max_uploads)?, varies: self.settings.read().short_pages };
        let question = format!("{}/{}", input.bucket, input.prefix.as_deref().unwrap_or_default());
        let page = match input.key_marker.as_deref().filter(|marker| !marker.is_empty()) {
            Some(token) => self.uploads.go_on(token, &question, length)?,
            None => self.uploads.begin(question, self.all_uploads(&request.input).await?, length),
        };
        let next = page.next.map(|token| (token, String::new()));
        let mut output = uploads_output(request.input, names, page.lines, next)?;
        output.next_upload_id_marker = None;
        Ok(S3Response::new(output))
    }

    /// Returns the uploads under a prefix, with keys encoded as in the response.
    pub(super) async fn all_uploads(
        &self,
        input: &ListMultipartUploadsInput,
    ) -> S3Result<Vec<MultipartUpload>> {
        let mut question = ListMultipartUploadsInput {
            bucket: input.bucket.clone(),
            prefix: input.prefix.clone(),
            ..ListMultipartUploadsInput::default()
        };
        let names = Names::asked(input.encoding_type.as_ref())?;
        let mut uploads = Vec::new();
        loop {
            let page = self.inner.list_multipart_uploads(ask(question.clone())).await?.output;
            let written = |upload: MultipartUpload| MultipartUpload {
                key: upload.key.map(|key| names.write(key)),
                ..upload
            };
            uploads.extend(page.uploads.unwrap_or_default().into_iter().map(written));
            if page.is_truncated != Some(true) {
                return Ok(uploads);
            }
            (question.key_marker, question.upload_id_marker) =
                (page.next_key_marker, page.next_upload_id_marker);
        }
    }
}
