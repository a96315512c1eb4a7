//! Writes of content that is too large for one request or has an unknown length. It is split into parts, or
//! written as a plain object if it fits in one part.

use bytes::Bytes;
use futures::StreamExt;

use super::bucket::S3Bucket;
use super::upload::Upload;
use crate::{ByteStream, MAX_PART_NUMBER, ObjectError, PartBuffer, PutOptions, PutResult, Source};

/// Minimum size of every part but the last; this much is buffered. At this size an upload holds up to
/// 160 GB.
const PART_BYTES: u64 = 16 << 20;

/// Returns a part size that keeps the number of parts within the limit.
fn part_bytes(length: Option<u64>) -> u64 {
    length.unwrap_or_default().div_ceil(MAX_PART_NUMBER.into()).max(PART_BYTES)
}

/// Writes the content to `key`.
pub(super) async fn write(
    bucket: &S3Bucket,
    key: &str,
    source: Source,
    options: PutOptions,
) -> Result<PutResult, ObjectError> {
    let part_bytes = usize::try_from(part_bytes(source.length())).unwrap_or(usize::MAX);
    let capacity = source.length().map_or(part_bytes, |length| length.min(part_bytes as u64) as usize);
    let mut parts = Parts {
        body: source.into_chunks_for(key),
        rest: Bytes::new(),
        part_bytes,
        buffer: PartBuffer::new(key, capacity),
    };
    let first = parts.next().await?;
    if first.len() < part_bytes {
        return bucket.put_bytes(key, first, options).await;
    }
    let mut upload = Upload::start(bucket, key, options.content_type).await?;
    let mut part = first;
    while !part.is_empty() {
        upload.add(part).await?;
        part = parts.next().await?;
    }
    upload.complete(options.if_absent).await
}

/// Content split into parts of equal size, which some stores require.
struct Parts {
    body: ByteStream<ObjectError>,
    rest: Bytes,
    part_bytes: usize,
    buffer: PartBuffer,
}

impl Parts {
    /// Returns the next part. Only the last one is shorter, and it may be empty.
    async fn next(&mut self) -> Result<Bytes, ObjectError> {
        while self.buffer.len() < self.part_bytes {
            if self.rest.is_empty() {
                let Some(chunk) = self.body.next().await else { break };
                self.rest = chunk?;
            }
            let taken = self.rest.len().min(self.part_bytes - self.buffer.len());
            self.buffer.push(&self.rest.split_to(taken)).await?;
        }
        self.buffer.take().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn all_parts_but_the_last_have_one_length() {
        let chunks = [70, 70, 0, 70, 40].map(|length| Ok(Bytes::from(vec![1; length])));
        let body = ByteStream::new(futures::stream::iter(chunks));
        let mut parts =
            Parts { body, rest: Bytes::new(), part_bytes: 100, buffer: PartBuffer::new("k", 100) };
        for length in [100, 100, 50, 0] {
            assert_eq!(parts.next().await.unwrap().len(), length);
        }
    }

    #[test]
    fn parts_grow_with_the_content_so_that_they_are_not_too_many() {
        const TIB: u64 = 1 << 40;
        assert_eq!([None, Some(6 << 30)].map(part_bytes), [PART_BYTES; 2]);
        for length in [TIB, 5 * TIB] {
            assert_eq!(length.div_ceil(part_bytes(Some(length))), 10_000);
        }
    }
}
