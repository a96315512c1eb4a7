//! A store with fault injection. Faults are data, so that a test can place each one.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::Deletions;
use bytes::Bytes;
use futures::TryStreamExt;
use parking_lot::Mutex;

use crate::port::{ABSENT_KEY, delete_singly};
use crate::{
    Abilities, Behaviour, BucketRetention, ByteRange, ByteStream, Leftover, ObjectError, ObjectMeta,
    ObjectStore, Page, PartPage, PartPlace, PresignGetOptions, PresignPutOptions, Presigned, PutOptions,
    PutResult, Reading, Source, Transfers, Transport, UploadMeta,
};

/// The kinds of request that can be made to fail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    /// Writing an object.
    Put,
    /// Reading one.
    Get,
    /// Reading its metadata.
    Head,
    /// Removing one.
    Delete,
    /// Listing.
    List,
    /// Starting, completing or aborting a multipart upload.
    Upload,
    /// Writing a part.
    Part,
}

/// The way in which a request fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    /// The store reports that it is busy, and does nothing.
    Unavailable,
    /// The request is lost. It has no effect, but the caller cannot know that.
    LostRequest,
    /// The response is lost. The request takes effect, but the caller cannot know that.
    LostReply,
    /// No response ever arrives.
    Silence,
    /// The disk is full.
    NoSpace,
    /// A read succeeds with one bit flipped.
    FlippedBit,
}

/// Fails the configured requests and forwards all others.
#[derive(Debug)]
pub struct Faulty {
    inner: Arc<dyn ObjectStore>,
    faults: Mutex<Vec<Fault>>,
}

#[derive(Debug)]
struct Fault {
    operation: Operation,
    failure: Failure,
    key_part: String,
    times: usize,
}

impl Faulty {
    /// Forwards all requests to `inner` until a fault is added.
    #[must_use]
    pub fn new(inner: Arc<dyn ObjectStore>) -> Self {
        Self { inner, faults: Mutex::default() }
    }

    /// Fails the next `times` requests of this kind. Faults apply in the order in which they were added.
    pub fn fail(&self, operation: Operation, times: usize, failure: Failure) {
        self.fail_on("", operation, times, failure);
    }

    /// Fails the next `times` requests of this kind about keys that contain `key_part`.
    pub fn fail_on(&self, key_part: &str, operation: Operation, times: usize, failure: Failure) {
        let fault = Fault { operation, failure, key_part: key_part.to_owned(), times };
        self.faults.lock().push(fault);
    }

    /// Removes all pending faults.
    pub fn heal(&self) {
        self.faults.lock().clear();
    }

    fn next(&self, operation: Operation, key: &str) -> Option<Failure> {
        let mut faults = self.faults.lock();
        let meets = |fault: &Fault| fault.operation == operation && key.contains(&fault.key_part);
        let at = faults.iter().position(|fault| fault.times > 0 && meets(fault))?;
        faults[at].times -= 1;
        Some(faults[at].failure)
    }

    /// Runs a request about several keys, which fails as a whole with the first fault that one of them meets.
    async fn run_batch<T>(
        &self,
        operation: Operation,
        keys: &[String],
        request: impl Future<Output = Result<T, ObjectError>> + Send,
    ) -> Result<T, ObjectError> {
        let met = keys.iter().find_map(|key| Some((self.next(operation, key)?, key)));
        match met {
            Some((failure, key)) => under(Some(failure), key, request).await,
            None => request.await,
        }
    }

    async fn run<T>(
        &self,
        operation: Operation,
        key: &str,
        request: impl Future<Output = Result<T, ObjectError>> + Send,
    ) -> Result<T, ObjectError> {
        under(self.next(operation, key), key, request).await
    }
}

/// Runs `request` with `failure` applied.
async fn under<T>(
    failure: Option<Failure>,
    key: &str,
    request: impl Future<Output = Result<T, ObjectError>> + Send,
) -> Result<T, ObjectError> {
    let lost = |what: &str| ObjectError::Unknown { key: key.to_owned(), reason: format!("{what} lost") };
    match failure {
        None | Some(Failure::FlippedBit) => request.await,
        Some(Failure::Unavailable) => {
            Err(ObjectError::Unavailable { key: key.to_owned(), reason: "slow down".to_owned() })
        }
        Some(Failure::Silence) => std::future::pending().await,
        Some(Failure::NoSpace) => Err(ObjectError::NoSpace { key: key.to_owned() }),
        Some(Failure::LostRequest) => Err(lost("request")),
        Some(Failure::LostReply) => {
            request.await?;
            Err(lost("reply"))
        }
    }
}

fn with_a_flipped_bit(body: &Bytes) -> Bytes {
    let mut body = body.to_vec();
    let middle = body.len() / 2;
    if let Some(byte) = body.get_mut(middle) {
        *byte ^= 1;
    }
    body.into()
}

#[boxed]
impl ObjectStore for Faulty {
    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        self.run(Operation::Put, key, self.inner.put(key, body, options)).await
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        let failure = self.next(Operation::Get, key);
        let body = under(failure, key, self.inner.get(key, range)).await?;
        Ok(if failure == Some(Failure::FlippedBit) { with_a_flipped_bit(&body) } else { body })
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        self.run(Operation::Head, key, self.inner.head(key)).await
    }

    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        self.run(Operation::Delete, key, self.inner.delete(key)).await
    }

    /// Each key meets its own fault.
    async fn delete_many(&self, keys: &[String]) -> Result<Deletions<ObjectError>, ObjectError> {
        delete_singly(self, keys).await
    }

    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.run_batch(Operation::Delete, keys, self.inner.erase(keys)).await
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.run_batch(Operation::List, keys, self.inner.leftovers(keys)).await
    }

    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        self.run(Operation::List, prefix, self.inner.keys_with_versions(prefix)).await
    }

    async fn retention(&self) -> Result<BucketRetention, ObjectError> {
        self.run(Operation::Head, "", self.inner.retention()).await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        self.run(Operation::List, prefix, self.inner.list(prefix, after, limit)).await
    }

    async fn list_all(&self, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError> {
        self.run(Operation::List, prefix, self.inner.list_all(prefix)).await
    }

    async fn reach(&self) -> Result<(), ObjectError> {
        self.run(Operation::Head, ABSENT_KEY, self.inner.reach()).await
    }

    async fn probe(&self, prefix: &str) -> Result<Behaviour, ObjectError> {
        self.inner.probe(prefix).await
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        self.inner.presign_get(key, ttl, options).await
    }

    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        self.inner.presign_put(key, ttl, options).await
    }
}

#[boxed]
impl Transfers for Faulty {
    /// It can flip bits, whatever protects the way from its store.
    fn transport(&self) -> Transport {
        Transport::Plain
    }

    fn abilities(&self) -> Abilities {
        self.inner.abilities()
    }

    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        let failure = self.next(Operation::Get, key);
        let reading = under(failure, key, self.inner.read(key, range)).await?;
        if failure != Some(Failure::FlippedBit) {
            return Ok(reading);
        }
        Ok(Reading {
            body: ByteStream::new(reading.body.map_ok(|chunk| with_a_flipped_bit(&chunk))),
            ..reading
        })
    }

    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        self.run(Operation::Put, key, self.inner.write(key, source, options)).await
    }

    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        self.run(Operation::Put, key, self.inner.copy(from, key, if_etag)).await
    }

    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        self.run(Operation::Upload, key, self.inner.start_upload(key, content_type)).await
    }

    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        self.run(Operation::Part, part.key, self.inner.put_part(part, source)).await
    }

    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        self.run(Operation::Part, part.key, self.inner.copy_part(part, from, range, if_etag)).await
    }

    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        self.run(Operation::Upload, key, self.inner.complete_upload_with(key, upload, parts, if_absent)).await
    }

    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        self.run(Operation::Upload, key, self.inner.abort_upload(key, upload)).await
    }

    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        self.run(Operation::List, key, self.inner.list_parts(key, upload, after, limit)).await
    }

    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        self.run(Operation::List, prefix, self.inner.list_uploads(prefix, after)).await
    }

    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        self.inner.presign_part(part, ttl, length).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MemoryStore;
    use crate::testing::clock;

    fn faulty() -> Faulty {
        Faulty::new(Arc::new(MemoryStore::new(clock())))
    }

    async fn put(store: &Faulty) -> Result<PutResult, ObjectError> {
        store.put("dir/key", Bytes::from_static(b"body"), PutOptions::default()).await
    }

    #[tokio::test]
    async fn a_lost_request_did_nothing_and_a_lost_reply_did_all() {
        for (failure, happened) in [(Failure::LostRequest, false), (Failure::LostReply, true)] {
            let store = faulty();
            store.fail(Operation::Put, 1, failure);
            assert!(put(&store).await.unwrap_err().may_have_happened());
            assert_eq!(store.head("dir/key").await.is_ok(), happened, "{failure:?}");
        }
    }

    #[tokio::test]
    async fn faults_end_and_meet_only_their_keys() {
        let store = faulty();
        store.fail_on("other", Operation::Put, 9, Failure::NoSpace);
        store.fail_on("dir/", Operation::Put, 2, Failure::Unavailable);
        for _ in 0..2 {
            assert!(matches!(put(&store).await, Err(ObjectError::Unavailable { .. })));
        }
        put(&store).await.unwrap();
        store.fail(Operation::Head, 9, Failure::Unavailable);
        store.heal();
        store.head("dir/key").await.unwrap();
    }

    #[tokio::test]
    async fn a_bit_is_flipped_in_one_read() {
        let store = faulty();
        put(&store).await.unwrap();
        store.fail(Operation::Get, 1, Failure::FlippedBit);
        assert_ne!(store.get("dir/key", None).await.unwrap(), "body");
        assert_eq!(store.get("dir/key", None).await.unwrap(), "body");
    }
}
