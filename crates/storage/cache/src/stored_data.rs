//! The only way in which servers and workers read or copy the data of objects. It applies the rule of [`braid_types::integrity`].
//!
//! * Every response is compared with the entry before its first byte is used.
//! * A whole object is compared with its checksum before its last bytes are handed out.
//! * Bytes that will be cached or get a new checksum are read twice if neither a checksum nor TLS protects them.

mod copy;
mod error;
#[cfg(test)]
mod tests;
mod transfer;

use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_objects::{ByteRange, ByteStream, ObjectError, ObjectMeta, ObjectStore, Reading, Transport};
use braid_types::integrity::{ObservedObject, Recorded, Verdict};
use braid_types::{ChecksumSource, second_read};
use bytes::Bytes;
use futures::future::{join, try_join_all};
use futures::{StreamExt, stream};

pub use self::error::DataError;
use self::transfer::Transfer;

/// Objects up to this size are checked before their first byte is handed out, so that an error still has a status.
const BUFFERED_BYTES: u64 = 256 << 10;
/// The size of the pieces in which a stream is read twice.
const COMPARED_BYTES: u64 = 1 << 20;
/// An object up to this size is hashed for each read of a range if only its MD5 can prove it. A larger one is refused.
const HASHED_BYTES: u64 = 8 << 20;
/// The number of times that bytes are read while they arrive damaged.
const ATTEMPTS: u32 = 7;

/// The data of one entry in an object store. Ranges must be within it, and not empty.
#[derive(Debug, Clone)]
pub struct StoredData {
    store: Arc<dyn ObjectStore>,
    key: String,
    recorded: Recorded,
    /// What errors call it.
    name: String,
}

/// Bytes that have passed all checks.
#[derive(Debug)]
pub struct VerifiedBytes {
    /// The bytes.
    pub bytes: Bytes,
    /// Whether a shared cache may keep them.
    pub may_cache: bool,
}

impl StoredData {
    /// Describes the data at `key`. Errors are about `name`.
    pub fn new(store: Arc<dyn ObjectStore>, key: String, recorded: Recorded, name: &str) -> Self {
        Self { store, key, recorded, name: name.to_owned() }
    }

    /// Streams a range to a client. A transfer that is interrupted resumes. If the stream fails, what it gave may be wrong.
    #[boxed]
    pub async fn stream(&self, range: Range<u64>) -> Result<ByteStream<ObjectError>, DataError> {
        if !self.is_whole(&range) || range.end > BUFFERED_BYTES {
            return Ok(self.open(range).await?.into_stream());
        }
        for _ in 0..ATTEMPTS {
            if let Some(read) = self.open(range.clone()).await?.gather().await? {
                return Ok(read.bytes.into());
            }
        }
        Err(self.always_damaged())
    }

    /// Streams a range that will get a new checksum, which would hide damage in transit for good.
    #[boxed]
    pub async fn stream_for_copy(&self, range: Range<u64>) -> Result<ByteStream<ObjectError>, DataError> {
        if range.end - range.start <= COMPARED_BYTES {
            return Ok(self.read(range).await?.bytes.into());
        }
        let transfer = self.open(range.clone()).await?;
        if transfer.is_protected() {
            return Ok(transfer.into_stream());
        }
        let (data, end) = (self.clone(), range.end);
        Ok(ByteStream::new(stream::iter(range.step_by(COMPARED_BYTES as usize)).then(move |start| {
            let data = data.clone();
            async move {
                let read = data.read(start..end.min(start + COMPARED_BYTES)).await;
                read.map(|read| read.bytes).map_err(|error| error.in_stream(&data.key))
            }
        })))
    }

    /// Reads a range into memory, to be cached, parsed or written elsewhere.
    #[boxed]
    pub async fn read(&self, range: Range<u64>) -> Result<VerifiedBytes, DataError> {
        for _ in 0..ATTEMPTS {
            if let Some(read) = self.try_read(&range).await? {
                return Ok(read);
            }
        }
        Err(self.always_damaged())
    }

    /// Streams a file that has no entry, such as a table's data file. It is held to what the store first says of it.
    #[boxed]
    pub async fn stream_file(
        store: Arc<dyn ObjectStore>,
        key: &str,
        range: Option<ByteRange>,
    ) -> Result<(ObjectMeta, ByteStream<ObjectError>), ObjectError> {
        let reading = store.read(key, range).await?;
        let meta = reading.meta.clone();
        let range = range.and_then(|range| range.within(meta.size)).unwrap_or(0..meta.size);
        let body = Transfer::new(Self::of_file(store, key, &meta), range, reading).into_stream();
        Ok((meta, body))
    }

    /// Reads a file that has no entry into memory. Returns `None` if it has more than `limit` bytes.
    #[boxed]
    pub async fn read_file(
        store: Arc<dyn ObjectStore>,
        key: &str,
        limit: u64,
    ) -> Result<Option<Bytes>, DataError> {
        let reading = store.read(key, None).await?;
        let (data, range) = (Self::of_file(store, key, &reading.meta), 0..reading.meta.size);
        if range.end > limit {
            return Ok(None);
        }
        match data.confirm(Transfer::new(data.clone(), range.clone(), reading), &range).await? {
            Some(read) => Ok(Some(read.bytes)),
            None => Ok(Some(data.read(range).await?.bytes)),
        }
    }

    fn of_file(store: Arc<dyn ObjectStore>, key: &str, meta: &ObjectMeta) -> Self {
        let recorded = Recorded {
            address: key.to_owned(),
            size: meta.size,
            checksum: meta.etag.clone(),
            checksum_source: ChecksumSource::Unknown,
            modified: meta.last_modified,
            is_own: true,
            copied_until: None,
        };
        Self::new(store, key.to_owned(), recorded, key)
    }

    /// Returns `None` if the bytes arrived damaged.
    async fn try_read(&self, range: &Range<u64>) -> Result<Option<VerifiedBytes>, DataError> {
        if self.is_whole(range) || self.store.transport() != Transport::Plain {
            return self.confirm(self.open(range.clone()).await?, range).await;
        }
        // Stores have no checksums of ranges, so the second read is certain and need not wait for the first.
        let first = async { Ok::<_, DataError>(self.open(range.clone()).await?.gather().await?) };
        let (first, again) = join(first, self.read_again(range)).await;
        let (first, again) = (first?, again?);
        Ok(first.filter(|first| are_alike(range, &first.bytes, &again)))
    }

    /// Reads a transfer to its end, and again if nothing protects it. Returns `None` if the bytes arrived damaged.
    async fn confirm(
        &self,
        transfer: Transfer,
        range: &Range<u64>,
    ) -> Result<Option<VerifiedBytes>, DataError> {
        let is_protected = transfer.is_protected();
        let Some(first) = transfer.gather().await? else { return Ok(None) };
        let again = if is_protected { Vec::new() } else { self.read_again(range).await? };
        Ok(are_alike(range, &first.bytes, &again).then_some(first))
    }

    async fn read_again(&self, range: &Range<u64>) -> Result<Vec<(Range<u64>, Bytes)>, DataError> {
        let mut reads = Vec::new();
        for range in second_read::ranges(range, self.recorded.size) {
            reads.push(async move {
                let bytes = self.store.get(&self.key, Some(range.clone().into())).await;
                bytes.map(|bytes| (range, bytes)).map_err(|error| self.failed(error))
            });
        }
        try_join_all(reads).await
    }

    #[boxed]
    async fn open(&self, range: Range<u64>) -> Result<Transfer, DataError> {
        // A store sends its checksum only if no range is requested.
        let requested = (!self.is_whole(&range)).then(|| ByteRange::from(range.clone()));
        let reading = self.store.read(&self.key, requested).await.map_err(|error| self.failed(error))?;
        let transfer = Transfer::new(self.clone(), range, reading);
        let is_usable = match self.recorded.judge(&transfer.found) {
            Verdict::Same | Verdict::Unproven => true,
            Verdict::NeedsMd5 if requested.is_none() => true,
            Verdict::NeedsMd5 => {
                self.recorded.size <= HASHED_BYTES && self.check_whole().await? == transfer.found.etag
            }
            Verdict::Other => false,
        };
        if is_usable { Ok(transfer) } else { Err(self.changed(Some(&transfer.found))) }
    }

    /// Reads and checks all of the data, and returns its ETag.
    async fn check_whole(&self) -> Result<String, DataError> {
        let mut transfer = self.open(0..self.recorded.size).await?;
        while transfer.next_chunk().await?.is_some() {}
        Ok(transfer.found.etag)
    }

    fn is_whole(&self, range: &Range<u64>) -> bool {
        *range == (0..self.recorded.size)
    }
}

fn found_in(reading: &Reading, recorded: &Recorded) -> ObservedObject {
    ObservedObject {
        size: reading.meta.size,
        etag: reading.meta.etag_for(&recorded.checksum).to_owned(),
        has_opaque_etag: reading.has_opaque_etag,
        modified: Some(reading.meta.last_modified),
    }
}

fn are_alike(range: &Range<u64>, first: &[u8], again: &[(Range<u64>, Bytes)]) -> bool {
    again.iter().all(|(other, second)| second_read::are_alike((range, first), (other, &second[..])))
}
