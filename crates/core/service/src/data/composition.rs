//! A new object from the data of others, by a multipart upload. Large pieces are copied within the object store.

use std::sync::Arc;
use std::time::Duration;

use braid_cache::DataError;
use braid_objects::{ObjectError, PartBuffer, PartPlace, Source};
use braid_resources::memory_budget::{Reservation, budget};
use braid_retry::retry;
use braid_types::{Code, Error, Random, RetryPolicy};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::source_failure::SourceFailure;
use super::{BucketLocation, ObjectData};
use crate::storage::deletion::abort_upload;

/// The smallest part of S3, other than the last.
pub(crate) const LEAST_PART: u64 = 5 << 20;
/// Size at which bytes that pass through this process become a part.
const WRITTEN_PART: usize = 8 << 20;
/// A piece up to this size reserves no memory. A store may keep several of them while it waits for more.
const SMALL_PIECE: u64 = 256 << 10;
/// Size of a copied part, unless a piece would then have more than `MAX_COPIES`.
const COPIED_PART: u64 = 256 << 20;
const MAX_COPIES: u64 = 2000;
const COPIES_AT_ONCE: usize = 8;
/// Retries of each request to the store.
const RETRIES: RetryPolicy = RetryPolicy {
    attempts: 6,
    first_delay: Duration::from_millis(50),
    longest_delay: Duration::from_millis(200),
};

/// An object, and how many of its first bytes are taken.
pub(crate) type Piece = (ObjectData, u64);

struct Composition<'a> {
    to: &'a BucketLocation,
    upload: &'a str,
    random: &'a dyn Random,
    parts: Vec<(u16, String)>,
    /// The next part.
    buffer: PartBuffer,
    size: u64,
}

/// Bytes that count against the memory budget until they are dropped.
struct ReservedBytes {
    bytes: Bytes,
    _reservation: Option<Reservation>,
}

impl AsRef<[u8]> for ReservedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Returns the pieces and the tail as one source.
pub(crate) fn chained(
    pieces: Vec<Piece>,
    tail: Source,
    failure: SourceFailure,
    random: Arc<dyn Random>,
) -> Source {
    let length = tail.length().map(|tail| tail + pieces.iter().map(|(_, length)| length).sum::<u64>());
    let read = move |(data, length): Piece| {
        let random = Arc::clone(&random);
        async move { first_bytes(&data, length, length, &*random).await }
    };
    let pieces = stream::iter(pieces).then(read).map_err(move |error| failure.keep(error));
    Source::new(pieces.chain(tail.into_checked()), length)
}

/// Reads the first `length` of the `taken` bytes that an object contributes. Unless that reads all of it, it is checked first.
async fn first_bytes(
    data: &ObjectData,
    length: u64,
    taken: u64,
    random: &dyn Random,
) -> Result<Bytes, DataError> {
    if taken > 0 && length < data.object.entry.size {
        retry(RETRIES, random, is_transient, || data.check_before_copies()).await?;
    }
    // The bytes are held twice while their chunks are joined.
    let reserved = if length > SMALL_PIECE { Some(budget().appends.reserve(2 * length).await) } else { None };
    let reservation = reserved.transpose().map_err(|exhausted| DataError::Refused(exhausted.into()))?;
    let bytes = retry(RETRIES, random, is_transient, || data.bytes(0..length)).await?;
    Ok(Bytes::from_owner(ReservedBytes { bytes, _reservation: reservation }))
}

fn is_transient<T>(result: &Result<T, DataError>) -> bool {
    let Err(DataError::Store(error)) = result else { return false };
    error.is_retryable() || matches!(error, ObjectError::BrokenOff { .. })
}

/// Writes the pieces and the tail. Returns the object's size and entity tag.
pub(crate) async fn compose(
    to: &BucketLocation,
    content_type: Option<String>,
    pieces: Vec<Piece>,
    tail: Source,
    random: &dyn Random,
) -> Result<(u64, String), DataError> {
    let start = || async { Ok(to.store.start_upload(&to.key, content_type.clone()).await?) };
    let upload = retry(RETRIES, random, is_transient, start).await?;
    let buffer = PartBuffer::new(&to.key, WRITTEN_PART);
    let written = Composition { to, upload: &upload, random, parts: Vec::new(), buffer, size: 0 }
        .write(pieces, tail)
        .await;
    if written.is_err()
        && let Err(error) = abort_upload(&*to.store, &to.key, &upload).await
    {
        tracing::warn!(key = to.key, %error, "an unfinished upload is left in the object store");
    }
    written
}

impl<'a> Composition<'a> {
    async fn write(mut self, pieces: Vec<Piece>, tail: Source) -> Result<(u64, String), DataError> {
        for (data, length) in pieces {
            // What is in the buffer must reach the size of a part, and so must the rest of the piece.
            let lacking =
                if self.buffer.is_empty() { 0 } else { LEAST_PART.saturating_sub(self.buffer.len() as u64) };
            let read = if length < lacking + LEAST_PART { length } else { lacking };
            self.push(first_bytes(&data, read, length, self.random).await?.into()).await?;
            if read < length {
                self.flush().await?;
                self.copy(&data, read, length).await?;
            }
        }
        self.push(tail).await?;
        self.flush().await?;
        let (BucketLocation { store, key, .. }, upload, parts) = (self.to, self.upload, &self.parts);
        let complete = || async move {
            match store.complete_upload(key, upload, parts).await {
                // An attempt whose response was lost has completed it. Nothing else writes this key.
                Err(ObjectError::NoSuchUpload { .. }) => Ok(store.head(key).await?.etag),
                completed => Ok(completed?.etag),
            }
        };
        Ok((self.size, retry(RETRIES, self.random, is_transient, complete).await?))
    }

    /// Returns the place of the part that follows `skipped` new ones.
    fn part(&self, skipped: u64) -> PartPlace<'a> {
        let number = u16::try_from(self.parts.len() as u64 + skipped + 1).unwrap_or(u16::MAX);
        PartPlace { key: &self.to.key, upload: self.upload, number }
    }

    async fn push(&mut self, source: Source) -> Result<(), DataError> {
        let broken = |error| {
            DataError::Refused(Error::new(
                Code::InvalidArgument,
                "data",
                format!("the data broke off: {error}"),
            ))
        };
        let mut chunks = source.into_checked();
        while let Some(mut chunk) = chunks.try_next().await.map_err(broken)? {
            while !chunk.is_empty() {
                let fitting = chunk.split_to(chunk.len().min(self.buffer.room()));
                self.buffer.push(&fitting).await?;
                if self.buffer.room() == 0 {
                    self.flush().await?;
                }
            }
        }
        Ok(())
    }

    async fn flush(&mut self) -> Result<(), DataError> {
        if !self.buffer.is_empty() {
            let (part, bytes) = (self.part(0), self.buffer.take().await?);
            self.size += bytes.len() as u64;
            let send = || async { Ok(self.to.store.put_part(part, bytes.clone().into()).await?) };
            let put = retry(RETRIES, self.random, is_transient, send).await?;
            self.parts.push((part.number, put.etag));
        }
        Ok(())
    }

    async fn copy(&mut self, data: &ObjectData, start: u64, end: u64) -> Result<(), DataError> {
        let count = (end - start).div_ceil(COPIED_PART).min(MAX_COPIES);
        let each = (end - start).div_ceil(count);
        let Self { to, random, .. } = *self;
        let mut copies = Vec::new();
        for index in 0..count {
            let (part, from) = (self.part(index), start + index * each);
            copies.push(async move {
                let copy = || data.copy_to_part(Some(from..end.min(from + each)), to, part);
                retry(RETRIES, random, is_transient, copy).await.map(|put| (part.number, put.etag))
            });
        }
        let parts: Vec<_> = stream::iter(copies).buffered(COPIES_AT_ONCE).try_collect().await?;
        self.parts.extend(parts);
        self.size += end - start;
        Ok(())
    }
}
