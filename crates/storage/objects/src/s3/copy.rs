//! Copies that a single request cannot make.

use futures::{StreamExt, TryStreamExt};

use super::bucket::{S3Bucket, bare, size};
use super::upload::Upload;
use crate::transfers::check_source;
use crate::{ByteRange, MAX_PART_NUMBER, ObjectError, PutResult, Source, Transfers};

/// Minimum part size of a copy.
const PART_BYTES: u64 = 256 << 20;

/// Number of parts copied concurrently.
const AT_ONCE: usize = 8;

/// Copies an object to `key` with a multipart upload.
pub(super) async fn copy_in_parts(
    bucket: &S3Bucket,
    source: &Inspected<'_>,
    key: &str,
) -> Result<PutResult, ObjectError> {
    copy_ranges(bucket, source, key, ranges(source.size, PART_BYTES)).await
}

/// What a copy must know of its source.
pub(super) struct Inspected<'a> {
    pub(super) key: &'a str,
    pub(super) etag: String,
    pub(super) size: u64,
    /// Whether it has tags or an encoding, which a copy must not get.
    pub(super) has_properties: bool,
}

/// Looks at the source of a copy, and refuses it unless it has the expected entity tag.
pub(super) async fn inspect_source<'a>(
    bucket: &S3Bucket,
    from: &'a str,
    if_etag: Option<&str>,
) -> Result<Inspected<'a>, ObjectError> {
    let head = bucket.client().await.head_object().bucket(&bucket.bucket).key(from).send().await;
    let head = head.map_err(|error| super::request_error(from, error))?;
    let etag = bare(head.e_tag());
    check_source(from, &etag, if_etag)?;
    let has_properties = head.tag_count().is_some_and(|count| count > 0)
        || head.content_encoding().is_some_and(|name| !name.is_empty());
    Ok(Inspected { key: from, etag, size: size(head.content_length()), has_properties })
}

/// Reads the source of a copy that passes through this process, if its entity tag is the expected one. That also follows a
/// refused condition, because SeaweedFS refuses the right tag of some objects that were written in parts.
pub(super) async fn unchanged_source(
    bucket: &S3Bucket,
    from: &str,
    range: Option<ByteRange>,
    if_etag: Option<&str>,
) -> Result<Source, ObjectError> {
    let changed = || ObjectError::Changed { key: from.to_owned(), found: None };
    let reading = match bucket.read(from, range).await {
        Err(ObjectError::InvalidRange { .. }) => return Err(changed()),
        reading => reading?,
    };
    check_source(from, &reading.meta.etag, if_etag)?;
    let length = match range {
        Some(range) => {
            range.within(reading.meta.size).map(|span| span.end - span.start).ok_or_else(changed)?
        }
        None => reading.meta.size,
    };
    Ok(Source::new(reading.body.map_err(std::io::Error::other), Some(length)))
}

async fn copy_ranges(
    bucket: &S3Bucket,
    source: &Inspected<'_>,
    key: &str,
    ranges: Vec<ByteRange>,
) -> Result<PutResult, ObjectError> {
    let upload = Upload::start(bucket, key, None).await?;
    let parts = (1..).zip(ranges).map(|(number, range)| {
        let place = upload.part(number);
        async move { Ok((number, bucket.copy_span(place, source, range).await?.etag)) }
    });
    let parts: Vec<(u16, String)> = futures::stream::iter(parts).buffered(AT_ONCE).try_collect().await?;
    upload.complete_with(parts, source.size).await
}

/// Splits `size` bytes into ranges of at least `part` bytes each, except for the last.
fn ranges(size: u64, part: u64) -> Vec<ByteRange> {
    let part = size.div_ceil(MAX_PART_NUMBER.into()).max(part);
    let starts = (0..size.div_ceil(part)).map(|number| number * part);
    starts.map(|start| ByteRange::from(start..size.min(start + part))).collect()
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::testing::{clock, serve};
    use crate::{ObjectStore, PutOptions};

    #[test]
    fn the_parts_of_a_copy_are_all_of_it() {
        let expected = [0..4, 4..8, 8..9].map(ByteRange::from);
        assert_eq!(ranges(9, 4), expected);
        assert_eq!(ranges(8, 4), expected[..2]);
        assert_eq!(ranges(50 << 40, PART_BYTES).len(), 10_000);
    }

    #[tokio::test]
    async fn a_copy_in_parts_is_the_same_object() {
        let server = serve(clock()).await;
        let bucket = server.s3_bucket();
        let content = Bytes::from((0..11 << 20).map(|i: u32| (i % 251) as u8).collect::<Vec<_>>());
        let options = PutOptions { content_type: Some("text/csv".to_owned()), ..PutOptions::default() };
        bucket.put("from", content.clone(), options).await.unwrap();
        let source = inspect_source(&bucket, "from", None).await.unwrap();
        copy_ranges(&bucket, &source, "to", ranges(source.size, 5 << 20)).await.unwrap();
        assert_eq!(bucket.get("to", None).await.unwrap(), content);
        assert_ne!(bucket.head("to").await.unwrap().content_type.as_deref(), Some("text/csv"));

        bucket.put("from", "other".into(), PutOptions::default()).await.unwrap();
        let changed = copy_ranges(&bucket, &source, "mixed", ranges(source.size, 5 << 20)).await;
        assert!(changed.is_err(), "the source is not the one that was looked at");
        assert!(bucket.list_uploads("", None).await.unwrap().items.len() <= 1);
    }
}
