//! Reading objects.

use braid_client::{Client, Object};
use braid_objects::protocol::{ReadConditions, asked_range, content_range, etag, timestamp};
use braid_objects::{ByteStream, ObjectError};
use braid_types::RepositoryName;
use http::HeaderValue;
use s3s::dto::{
    GetObjectInput, GetObjectOutput, HeadObjectInput, HeadObjectOutput, Range, StreamingBlob, Timestamp,
    TimestampFormat,
};
use s3s::{S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::address::read_address;
use super::error::{data_error, s3_error, store_error};
use super::metadata;
use crate::stored::Stored;

/// The media type of objects that have none, as in S3.
const UNKNOWN_TYPE: &str = "binary/octet-stream";

/// An object that was found.
pub(super) struct Found {
    pub(super) object: Object,
    pub(super) key: String,
    repository: RepositoryName,
    client: Client,
}

/// Builds a response that describes an object. A macro, because the GET and HEAD responses share these fields
/// but no trait.
macro_rules! described {
    ($output:ident, $found:expr, $range:expr) => {{
        let (found, range): (&Found, Option<std::ops::Range<u64>>) = ($found, $range);
        let entry = &found.object.entry;
        let header = |name| metadata::header(&entry.metadata, name);
        $output {
            accept_ranges: Some("bytes".to_owned()),
            cache_control: header("Cache-Control"),
            content_disposition: header("Content-Disposition"),
            content_encoding: header("Content-Encoding"),
            content_language: header("Content-Language"),
            content_length: Some(length(range.as_ref(), entry.size)?),
            content_range: range.map(|range| content_range(&range, entry.size)),
            content_type: Some(found.content_type()),
            e_tag: Some(etag(&entry.checksum)),
            expires: header("Expires")
                .and_then(|date| Timestamp::parse(TimestampFormat::HttpDate, &date).ok()),
            last_modified: Some(timestamp(entry.mtime.seconds)),
            metadata: metadata::answered(&entry.metadata),
            ..$output::default()
        }
    }};
}

impl LakeS3 {
    pub(super) async fn get(
        &self,
        request: S3Request<GetObjectInput>,
    ) -> S3Result<S3Response<GetObjectOutput>> {
        let client = self.client(&request);
        let input = request.input;
        let found = find(&client, &input.bucket, &input.key).await?;
        found.check(&ReadConditions::from(&input))?;
        let range = found.range(input.range, input.part_number)?;
        let body = self.body(&found, range.clone()).await?;
        let described = described!(GetObjectOutput, &found, range);
        Ok(S3Response::new(GetObjectOutput {
            body: Some(StreamingBlob::wrap(body)),
            tag_count: super::tags::count(&found.object.entry.metadata),
            ..described
        }))
    }

    pub(super) async fn head(
        &self,
        request: S3Request<HeadObjectInput>,
    ) -> S3Result<S3Response<HeadObjectOutput>> {
        let client = self.client(&request);
        let input = request.input;
        let found = find(&client, &input.bucket, &input.key).await?;
        found.check(&ReadConditions::from(&input))?;
        let range = found.range(input.range, input.part_number)?;
        Ok(S3Response::new(described!(HeadObjectOutput, &found, range)))
    }

    /// Streams an object's data, or a range of it, from the object store.
    async fn body(
        &self,
        found: &Found,
        range: Option<std::ops::Range<u64>>,
    ) -> S3Result<ByteStream<ObjectError>> {
        let body = self.stored(found)?.read(range).await;
        body.map_err(|error| data_error(&error, &found.key))
    }

    /// Returns a handle to an object's data.
    pub(super) fn stored(&self, found: &Found) -> S3Result<Stored> {
        let stored = Stored::of(&*self.shared.parts.stores, &found.client, &found.repository, &found.object);
        stored.map_err(|error| s3_error(&error))
    }
}

/// Finds the object that a key names.
pub(super) async fn find(client: &Client, bucket: &str, key: &str) -> S3Result<Found> {
    let at = read_address(bucket, key)?;
    let object = client.stat_object(&at.repository, &at.reference, &at.path).await;
    let object = object.map_err(|error| s3_error(&error))?;
    Ok(Found { object, key: key.to_owned(), repository: at.repository, client: client.clone() })
}

impl Found {
    pub(super) fn check(&self, conditions: &ReadConditions) -> S3Result<()> {
        conditions.check(&self.object.entry.checksum, self.object.entry.mtime.seconds)
    }

    fn range(&self, range: Option<Range>, part: Option<i32>) -> S3Result<Option<std::ops::Range<u64>>> {
        let size = self.object.entry.size;
        let Some(range) = asked_range(range, part, size)? else { return Ok(None) };
        let within = range.within(size);
        let invalid = || ObjectError::InvalidRange { key: self.key.clone() };
        within.map(Some).ok_or_else(|| store_error(&invalid(), &self.key))
    }

    fn content_type(&self) -> String {
        let known = &self.object.entry.content_type;
        let is_header = !known.is_empty() && HeaderValue::from_str(known).is_ok();
        if is_header { known.clone() } else { UNKNOWN_TYPE.to_owned() }
    }
}

fn length(range: Option<&std::ops::Range<u64>>, size: u64) -> S3Result<i64> {
    signed(range.map_or(size, |range| range.end - range.start))
}

/// Converts a length to the protocol library's type.
pub(super) fn signed(length: u64) -> S3Result<i64> {
    i64::try_from(length).map_err(|_| refuse!(InternalError, "a length of {length} bytes is too large"))
}
