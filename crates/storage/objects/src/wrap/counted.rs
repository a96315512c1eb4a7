//! Request counters for a store. Requests cost money, and tests check them against budgets.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_stopwatch::Part;
use braid_types::Deletions;
use bytes::Bytes;
use futures::TryStreamExt;

use crate::{
    Abilities, BucketRetention, ByteRange, ByteStream, Leftover, MAX_DELETIONS, MAX_PAGE, ObjectError,
    ObjectMeta, ObjectStore, Page, PartPage, PartPlace, PresignGetOptions, PresignPutOptions, Presigned,
    PutOptions, PutResult, Reading, Source, Transfers, Transport, UploadMeta,
};

/// Counts each call to the wrapped store, whether or not it succeeds, and its time for the request that makes it.
#[derive(Debug, Clone)]
pub struct Counted {
    inner: Arc<dyn ObjectStore>,
    counters: Arc<Counters>,
}

/// Shared, monotonic request counters of a store.
#[derive(Debug, Default)]
pub struct Counters {
    puts: AtomicU64,
    gets: AtomicU64,
    heads: AtomicU64,
    deletes: AtomicU64,
    lists: AtomicU64,
    presigned: AtomicU64,
    written: AtomicU64,
    read: AtomicU64,
    failures: AtomicU64,
}

/// A snapshot of [`Counters`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// Requests to write an object.
    pub puts: u64,
    /// Requests to read one.
    pub gets: u64,
    /// Requests for its metadata.
    pub heads: u64,
    /// Requests to remove one, or a batch.
    pub deletes: u64,
    /// Requests for a page of a listing.
    pub lists: u64,
    /// URLs presigned; no request is sent for them.
    pub presigned: u64,
    /// Bytes sent in writes.
    pub written: u64,
    /// Bytes received from reads that succeeded.
    pub read: u64,
    /// Requests that [failed](ObjectError::is_failure) through a fault of the store.
    pub failures: u64,
}

impl Counts {
    /// Returns the number of requests sent to the store.
    #[must_use]
    pub fn requests(&self) -> u64 {
        self.puts + self.gets + self.heads + self.deletes + self.lists
    }

    /// Returns the counts since `earlier`.
    #[must_use]
    pub fn since(&self, earlier: &Self) -> Self {
        Self {
            puts: self.puts - earlier.puts,
            gets: self.gets - earlier.gets,
            heads: self.heads - earlier.heads,
            deletes: self.deletes - earlier.deletes,
            lists: self.lists - earlier.lists,
            presigned: self.presigned - earlier.presigned,
            written: self.written - earlier.written,
            read: self.read - earlier.read,
            failures: self.failures - earlier.failures,
        }
    }
}

impl Counters {
    /// Returns the counts so far.
    #[must_use]
    pub fn counts(&self) -> Counts {
        let load = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        Counts {
            puts: load(&self.puts),
            gets: load(&self.gets),
            heads: load(&self.heads),
            deletes: load(&self.deletes),
            lists: load(&self.lists),
            presigned: load(&self.presigned),
            written: load(&self.written),
            read: load(&self.read),
            failures: load(&self.failures),
        }
    }
}

impl Counted {
    /// Counts the requests to `inner`.
    #[must_use]
    pub fn new(inner: Arc<dyn ObjectStore>) -> Self {
        Self::with(inner, Arc::default())
    }

    /// Counts the requests to `inner` in the shared `counters`.
    #[must_use]
    pub fn with(inner: Arc<dyn ObjectStore>, counters: Arc<Counters>) -> Self {
        Self { inner, counters }
    }

    /// Returns the counters, which outlive the store.
    #[must_use]
    pub fn counters(&self) -> Arc<Counters> {
        Arc::clone(&self.counters)
    }

    fn checked<T>(&self, answer: Result<T, ObjectError>) -> Result<T, ObjectError> {
        answer.inspect_err(|error| add(&self.counters.failures, u64::from(error.is_failure())))
    }

    fn counted(&self, source: Source) -> Source {
        let counters = Arc::clone(&self.counters);
        source.inspected(move |chunk| add(&counters.written, chunk.len() as u64))
    }
}

fn add(counter: &AtomicU64, count: u64) {
    counter.fetch_add(count, Ordering::Relaxed);
}

#[boxed]
impl ObjectStore for Counted {
    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.puts, 1);
        add(&self.counters.written, body.len() as u64);
        self.checked(self.inner.put(key, body, options).await)
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.gets, 1);
        let body = self.checked(self.inner.get(key, range).await)?;
        add(&self.counters.read, body.len() as u64);
        Ok(body)
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.heads, 1);
        self.checked(self.inner.head(key).await)
    }

    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.deletes, 1);
        self.checked(self.inner.delete(key).await)
    }

    async fn delete_many(&self, keys: &[String]) -> Result<Deletions<ObjectError>, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.deletes, keys.len().div_ceil(MAX_DELETIONS) as u64);
        let deletions = self.checked(self.inner.delete_many(keys).await)?;
        add(&self.counters.failures, u64::from(!deletions.failed.is_empty()));
        Ok(deletions)
    }

    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.deletes, 1);
        self.checked(self.inner.erase(keys).await)
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.lists, 1);
        self.checked(self.inner.leftovers(keys).await)
    }

    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.lists, 1);
        self.checked(self.inner.keys_with_versions(prefix).await)
    }

    async fn retention(&self) -> Result<BucketRetention, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.heads, 1);
        self.checked(self.inner.retention().await)
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.lists, 1);
        self.checked(self.inner.list(prefix, after, limit).await)
    }

    /// The store's pages are not visible here, so they are counted as if they were full.
    async fn list_all(&self, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError> {
        let _activity = Part::Bucket.begin();
        let objects = self.checked(self.inner.list_all(prefix).await);
        add(&self.counters.lists, objects.as_ref().map_or(0, Vec::len).div_ceil(MAX_PAGE).max(1) as u64);
        objects
    }

    async fn reach(&self) -> Result<(), ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.heads, 1);
        self.checked(self.inner.reach().await)
    }

    async fn probe(&self, prefix: &str) -> Result<crate::Behaviour, ObjectError> {
        let _activity = Part::Bucket.begin();
        self.checked(self.inner.probe(prefix).await)
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        add(&self.counters.presigned, 1);
        self.checked(self.inner.presign_get(key, ttl, options).await)
    }

    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        add(&self.counters.presigned, 1);
        self.checked(self.inner.presign_put(key, ttl, options).await)
    }
}

#[boxed]
impl Transfers for Counted {
    fn abilities(&self) -> Abilities {
        self.inner.abilities()
    }

    fn transport(&self) -> Transport {
        self.inner.transport()
    }

    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.gets, 1);
        let reading = self.checked(self.inner.read(key, range).await)?;
        let counters = Arc::clone(&self.counters);
        let body = reading.body.inspect_ok(move |chunk| add(&counters.read, chunk.len() as u64));
        Ok(Reading { body: ByteStream::new(body), ..reading })
    }

    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.puts, 1);
        self.checked(self.inner.write(key, self.counted(source), options).await)
    }

    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.puts, 1);
        self.checked(self.inner.copy(from, key, if_etag).await)
    }

    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.puts, 1);
        self.checked(self.inner.start_upload(key, content_type).await)
    }

    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.puts, 1);
        self.checked(self.inner.put_part(part, self.counted(source)).await)
    }

    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.puts, 1);
        self.checked(self.inner.copy_part(part, from, range, if_etag).await)
    }

    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.puts, 1);
        self.checked(self.inner.complete_upload_with(key, upload, parts, if_absent).await)
    }

    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.deletes, 1);
        self.checked(self.inner.abort_upload(key, upload).await)
    }

    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.lists, 1);
        self.checked(self.inner.list_parts(key, upload, after, limit).await)
    }

    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        let _activity = Part::Bucket.begin();
        add(&self.counters.lists, 1);
        self.checked(self.inner.list_uploads(prefix, after).await)
    }

    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        add(&self.counters.presigned, 1);
        self.checked(self.inner.presign_part(part, ttl, length).await)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MemoryStore;
    use crate::testing::clock;

    #[tokio::test]
    async fn requests_and_bytes_are_counted() {
        let store = Counted::new(Arc::new(MemoryStore::new(clock())));
        let counters = store.counters();
        store.put("key", Bytes::from_static(b"12345"), PutOptions::default()).await.unwrap();
        let before = counters.counts();
        store.get("key", Some(ByteRange::Last(2))).await.unwrap();
        store.get("none", None).await.unwrap_err();
        store.head("key").await.unwrap();
        store.list("", None, 10).await.unwrap();
        store.presign_get("key", Duration::from_secs(9), PresignGetOptions::default()).await.unwrap();
        store.delete("key").await.unwrap();
        let reading = store.read("none", None).await;
        assert!(matches!(reading, Err(ObjectError::NotFound { .. })));
        assert_eq!(before, Counts { puts: 1, written: 5, ..Counts::default() });
        let counts = counters.counts().since(&before);
        let expected =
            Counts { gets: 3, heads: 1, lists: 1, presigned: 1, deletes: 1, read: 2, ..Counts::default() };
        assert_eq!(counts, expected);
        assert_eq!(counts.requests(), 6);
    }

    #[tokio::test]
    async fn content_is_counted_as_it_passes() {
        let store = Counted::new(Arc::new(MemoryStore::new(clock())));
        store.write("key", Bytes::from_static(b"12345").into(), PutOptions::default()).await.unwrap();
        let body = store.read("key", Some(ByteRange::From(1))).await.unwrap().body;
        let counts = store.counters().counts();
        assert_eq!((counts.written, counts.read), (5, 0));
        assert_eq!(body.try_collect::<Vec<_>>().await.unwrap().concat(), b"2345");
        assert_eq!(store.counters().counts().read, 4);
    }
}
