//! Reading objects.

use s3s::dto::{
    GetObjectInput, GetObjectOutput, GetObjectTaggingInput, GetObjectTaggingOutput, HeadObjectInput,
    HeadObjectOutput, StreamingBlob,
};
use s3s::{S3Request, S3Response, S3Result};

use super::LocalS3;
use super::attributes::{kept_headers, metadata};
use super::error::s3_error;
use crate::protocol::{ReadConditions, content_range, etag, overridden, served_range, timestamp};

impl LocalS3 {
    pub(super) async fn get(
        &self,
        request: S3Request<GetObjectInput>,
    ) -> S3Result<S3Response<GetObjectOutput>> {
        let input = request.input;
        let content = self.store.content(&input.bucket, &input.key).map_err(s3_error)?;
        let conditions = ReadConditions::from(&input);
        conditions.check(&content.object().etag, content.object().modified)?;
        let object = content.object().clone();
        let part = served_range(input.range, input.part_number, &input.key, object.size)?;
        let range = part.clone().unwrap_or(0..object.size);
        let length = range.end - range.start;
        let headers = kept_headers(
            &object.attributes,
            request.uri.query(),
            input.checksum_mode.as_ref(),
            part.is_none(),
        );
        let output = GetObjectOutput {
            accept_ranges: Some("bytes".to_owned()),
            content_length: Some(signed(length)),
            content_range: part.map(|part| content_range(&part, object.size)),
            content_type: object.attributes.content_type.clone(),
            e_tag: Some(etag(&object.etag)),
            last_modified: Some(timestamp(object.modified)),
            metadata: metadata(&object.attributes),
            body: Some(StreamingBlob::wrap(content.stream(range))),
            ..GetObjectOutput::default()
        };
        Ok(S3Response::with_headers(output, headers))
    }

    pub(super) async fn head(
        &self,
        request: S3Request<HeadObjectInput>,
    ) -> S3Result<S3Response<HeadObjectOutput>> {
        let input = request.input;
        let object = self.store.object(&input.bucket, &input.key).map_err(s3_error)?;
        let conditions = ReadConditions::from(&input);
        conditions.check(&object.etag, object.modified)?;
        let range = served_range(input.range, input.part_number, &input.key, object.size)?;
        let length = range.as_ref().map_or(object.size, |range| range.end - range.start);
        let headers = kept_headers(
            &object.attributes,
            request.uri.query(),
            input.checksum_mode.as_ref(),
            range.is_none(),
        );
        let output = HeadObjectOutput {
            accept_ranges: Some("bytes".to_owned()),
            content_length: Some(signed(length)),
            content_range: range.map(|range| content_range(&range, object.size)),
            content_type: object.attributes.content_type.clone(),
            e_tag: Some(etag(&object.etag)),
            last_modified: Some(timestamp(object.modified)),
            metadata: metadata(&object.attributes),
            ..HeadObjectOutput::default()
        };
        Ok(S3Response::with_headers(overridden(output, input)?, headers))
    }
}

impl LocalS3 {
    /// Objects have no tags.
    pub(super) async fn tags(
        &self,
        request: S3Request<GetObjectTaggingInput>,
    ) -> S3Result<S3Response<GetObjectTaggingOutput>> {
        self.store.object(&request.input.bucket, &request.input.key).map_err(s3_error)?;
        Ok(S3Response::new(GetObjectTaggingOutput { tag_set: Vec::new(), version_id: None }))
    }
}

/// Converts a length to the protocol library's type.
pub(super) fn signed(length: u64) -> i64 {
    i64::try_from(length).expect("no disk holds so much")
}
