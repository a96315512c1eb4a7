//! Reading objects.

use braid_metadata::{ObjectData, Service};
use braid_s3_server::protocol::{
    ReadConditions, content_range, etag, no_such_part, overridden, part_number, served_range, timestamp,
};
use braid_types::{RefExpression, RepositoryName};
use braid_wire::StatObject;
use http::HeaderValue;
use s3s::dto::{
    Checksum, GetObjectInput, GetObjectOutput, HeadObjectInput, HeadObjectOutput, Range, StreamingBlob,
};
use s3s::{S3Error, S3ErrorCode, S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::address::{ReadAddress, read_address};
use super::checksums::{Kept, set_checksums};
use super::error::{data_error, s3_error};
use super::metadata;
use crate::bound_service::BoundService;

/// The media type of objects that have none, as in S3.
const UNKNOWN_TYPE: &str = "binary/octet-stream";

/// An object that was found.
pub(super) struct FoundObject {
    pub(super) data: ObjectData,
    pub(super) key: String,
    pub(super) repository: RepositoryName,
    pub(super) reference: RefExpression,
}

/// What a read asks for of an object.
struct Selected {
    /// `None` for all of it.
    range: Option<std::ops::Range<u64>>,
    /// The checksum of exactly these bytes, if it is asked for and known.
    checksum: Checksum,
    /// The number of the object's parts, if one of them is asked for.
    parts: Option<i32>,
}

/// Builds a response that describes an object. A macro, because the GET and HEAD responses share these fields
/// but no trait.
macro_rules! described {
    ($output:ident, $found:expr, $selected:expr) => {{
        let (found, Selected { range, checksum, parts }): (&FoundObject, Selected) = ($found, $selected);
        let entry = &found.data.object.entry;
        let header = |name| metadata::header(&entry.metadata, name);
        let mut output = $output {
            accept_ranges: Some("bytes".to_owned()),
            cache_control: header("Cache-Control"),
            content_disposition: header("Content-Disposition"),
            content_encoding: header("Content-Encoding"),
            content_language: header("Content-Language"),
            content_length: Some(length(range.as_ref(), entry.size)?),
            content_range: range
                .filter(|range| !range.is_empty())
                .map(|range| content_range(&range, entry.size)),
            content_type: Some(found.content_type()),
            e_tag: Some(etag(&entry.checksum)),
            expires: header("Expires"),
            last_modified: Some(timestamp(entry.mtime.seconds)),
            metadata: metadata::answered(&entry.metadata),
            missing_meta: metadata::missing(&entry.metadata),
            parts_count: parts,
            checksum_type: checksum.checksum_type.clone(),
            ..$output::default()
        };
        set_checksums!(output, checksum);
        output
    }};
}

impl LakeS3 {
    pub(super) async fn get(
        &self,
        request: S3Request<GetObjectInput>,
    ) -> S3Result<S3Response<GetObjectOutput>> {
        let service = self.service(&request).ignoring_generations();
        let input = request.input;
        let found = find(&service, &input.bucket, &input.key).await?;
        found.data.refuse_erased().map_err(|error| s3_error(&error))?;
        found.check(&ReadConditions::from(&input))?;
        let selected = found.select(input.range, input.part_number, input.checksum_mode.is_some())?;
        let body = found.data.read(selected.range.clone()).await;
        let body = body.map_err(|error| data_error(&error, &found.key))?;
        let described = described!(GetObjectOutput, &found, selected);
        Ok(S3Response::new(GetObjectOutput {
            body: Some(StreamingBlob::wrap(body)),
            tag_count: super::tags::count(&found.data.object.entry.metadata),
            ..described
        }))
    }

    pub(super) async fn head(
        &self,
        request: S3Request<HeadObjectInput>,
    ) -> S3Result<S3Response<HeadObjectOutput>> {
        let service = self.service(&request).ignoring_generations();
        let input = request.input;
        let found = match find(&service, &input.bucket, &input.key).await {
            Err(refusal) if *refusal.code() == S3ErrorCode::AccessDenied => {
                return Err(Box::pin(unless_directory(&service, &input.bucket, &input.key, refusal)).await);
            }
            found => found?,
        };
        found.check(&ReadConditions::from(&input))?;
        let selected = found.select(input.range, input.part_number, input.checksum_mode.is_some())?;
        let mut response =
            S3Response::new(overridden(described!(HeadObjectOutput, &found, selected), input)?);
        if let Some(count) = super::tags::count(&found.data.object.entry.metadata) {
            response.headers.insert("x-amz-tagging-count", count.into());
        }
        Ok(response)
    }
}

/// Finds the object that a key names.
pub(super) async fn find(service: &BoundService, bucket: &str, key: &str) -> S3Result<FoundObject> {
    let at = read_address(bucket, key)?;
    let (repository, reference) = (at.repository.clone(), at.reference.clone());
    let data = service
        .call(
            Service::read_object,
            StatObject { repository: at.repository, reference: at.reference, path: at.path },
        )
        .await
        .map_err(|error| s3_error(&error))?;
    Ok(FoundObject { data, key: key.to_owned(), repository, reference })
}

/// Returns the error of a HEAD that was refused. Clients list a directory only after hearing that no object has its name.
async fn unless_directory(service: &BoundService, bucket: &str, key: &str, refusal: S3Error) -> S3Error {
    let Ok(ReadAddress { repository, reference, path }) = read_address(bucket, key) else { return refusal };
    match service.may_be_directory(&StatObject { repository, reference, path }).await {
        Ok(true) => refuse!(NoSuchKey, "there is no object at \"{key}\" that the user may read"),
        Ok(false) => refusal,
        Err(error) => s3_error(&error),
    }
}

impl FoundObject {
    pub(super) fn check(&self, conditions: &ReadConditions) -> S3Result<()> {
        conditions.check(&self.data.object.entry.checksum, self.data.object.entry.mtime.seconds)
    }

    /// Returns the object's checksums and parts.
    pub(super) fn kept(&self) -> S3Result<Kept> {
        Kept::decode(&self.data.checksums)
    }

    fn select(&self, range: Option<Range>, part: Option<i32>, with_checksum: bool) -> S3Result<Selected> {
        let kept = if with_checksum || part.is_some() { self.kept()? } else { Kept::default() };
        let mut selected = match part {
            Some(number) if range.is_none() && !kept.parts.is_empty() => {
                select_part(&kept, part_number(number)?)?
            }
            _ => {
                let range = served_range(range, part, &self.key, self.data.object.entry.size)?;
                let is_all = range.as_ref().is_none_or(|range| *range == (0..self.data.object.entry.size));
                Selected {
                    range,
                    checksum: if is_all { kept.checksum() } else { Checksum::default() },
                    parts: None,
                }
            }
        };
        if !with_checksum {
            selected.checksum = Checksum::default();
        }
        Ok(selected)
    }

    fn content_type(&self) -> String {
        let known = &self.data.object.entry.content_type;
        let is_header = !known.is_empty() && HeaderValue::from_str(known).is_ok();
        if is_header { known.clone() } else { UNKNOWN_TYPE.to_owned() }
    }
}

/// Selects a part of an object. Its parts are numbered from 1, whatever numbers they were uploaded with.
fn select_part(kept: &Kept, number: u16) -> S3Result<Selected> {
    let index = usize::from(number) - 1;
    let part = kept.parts.get(index).ok_or_else(|| no_such_part(number, kept.parts.len()))?;
    let start: u64 = kept.parts[..index].iter().map(|part| part.size).sum();
    let parts = i32::try_from(kept.parts.len()).ok();
    Ok(Selected { range: Some(start..start + part.size), checksum: kept.checksum_of(part), parts })
}

fn length(range: Option<&std::ops::Range<u64>>, size: u64) -> S3Result<i64> {
    signed(range.map_or(size, |range| range.end - range.start))
}

/// Converts a length to the protocol library's type.
pub(super) fn signed(length: u64) -> S3Result<i64> {
    i64::try_from(length).map_err(|_| refuse!(InternalError, "a length of {length} bytes is too large"))
}
