//! Copies within a bucket. The bytes do not pass through this process, so the store is told which ETag they must have.

use std::ops::Range;

use braid_boxed::boxed;
use braid_objects::{ByteRange, ObjectError, PartPlace, PutResult};
use braid_types::integrity::{ObservedObject, Verdict, looks_like_etag};

use super::{DataError, StoredData};

/// An object that only its MD5 can prove is always read before a copy if it is no larger than this.
const ALWAYS_HASHED_BYTES: u64 = 64 << 20;

impl StoredData {
    /// Copies the data to another key of its store.
    #[boxed]
    pub async fn copy(&self, to: &str) -> Result<PutResult, DataError> {
        self.copy_if_unchanged(true, |etag| async move { self.store.copy(&self.key, to, Some(&etag)).await })
            .await
    }

    /// Copies the data, or a range of it, into a part of an upload to its store.
    #[boxed]
    pub async fn copy_part(
        &self,
        part: PartPlace<'_>,
        range: Option<Range<u64>>,
    ) -> Result<PutResult, DataError> {
        let range = range.map(ByteRange::from);
        let copy =
            |etag: String| async move { self.store.copy_part(part, &self.key, range, Some(&etag)).await };
        self.copy_if_unchanged(range.is_none(), copy).await
    }

    /// Compares what the store says of the data with the entry, and returns it.
    async fn check_headers(&self) -> Result<ObservedObject, DataError> {
        let mut transfer = self.open(0..self.recorded.size.min(1)).await?;
        transfer.next_chunk().await?;
        Ok(transfer.found)
    }

    /// Fails if a read would find the data replaced. It takes one `HEAD`, unless the ETag is not the recorded one.
    #[boxed]
    pub async fn check_unchanged(&self) -> Result<(), DataError> {
        if self.has_recorded_etag().await? { Ok(()) } else { self.check_headers().await.map(drop) }
    }

    /// Checks the data once before ranges of it are copied. All of it is read if only its MD5 can tell.
    #[boxed]
    pub async fn check_before_copies(&self) -> Result<(), DataError> {
        if self.has_recorded_etag().await? { Ok(()) } else { self.checked_etag(true).await.map(drop) }
    }

    /// Only a read tells whether an ETag is opaque, so `false` is no verdict.
    async fn has_recorded_etag(&self) -> Result<bool, DataError> {
        let meta = self.store.head(&self.key).await.map_err(|error| self.failed(error))?;
        let etag = meta.etag_for(&self.recorded.checksum).to_owned();
        let found = ObservedObject {
            size: meta.size,
            etag,
            has_opaque_etag: false,
            modified: Some(meta.last_modified),
        };
        Ok(self.recorded.judge(&found) == Verdict::Same)
    }

    async fn copy_if_unchanged<F: Future<Output = Result<PutResult, ObjectError>>>(
        &self,
        is_whole: bool,
        copy: impl Fn(String) -> F,
    ) -> Result<PutResult, DataError> {
        if looks_like_etag(&self.recorded.checksum) {
            match copy(self.recorded.checksum.clone()).await {
                Err(ObjectError::Changed { .. }) => {}
                copied => return copied.map_err(|error| self.failed(error)),
            }
        }
        let etag = self.checked_etag(is_whole).await?;
        copy(etag).await.map_err(|error| self.failed(error))
    }

    /// Returns the ETag that the data has now. A large object is hashed only if it was written after its entry, and not for each
    /// of the thousands of ranges in which a client may copy it.
    async fn checked_etag(&self, is_whole: bool) -> Result<String, DataError> {
        let (recorded, found) = (&self.recorded, self.check_headers().await?);
        let needs_md5 = recorded.judge(&found) == Verdict::Unproven && recorded.has_md5(&found);
        let is_worth_it =
            recorded.size <= ALWAYS_HASHED_BYTES || (is_whole && found.modified > Some(recorded.modified));
        if needs_md5 && is_worth_it { self.check_whole().await } else { Ok(found.etag) }
    }
}
