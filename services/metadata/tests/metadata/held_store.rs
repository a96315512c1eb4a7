//! An object store that blocks requests until a test releases them.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_objects::{
    ByteRange, MemoryStore, ObjectError, ObjectMeta, ObjectStore, PresignGetOptions, Presigned, Transfers,
    forward_store,
};
use bytes::Bytes;
use tokio::sync::{Semaphore, mpsc};

/// A store with a gate for each kind of request that can be blocked.
#[derive(Debug)]
pub(super) struct Held {
    inner: Arc<MemoryStore>,
    pub(super) gets: Gate,
    pub(super) heads: Gate,
    pub(super) presigned_gets: Gate,
}

impl Held {
    /// Returns a store whose gates are open, and the events of the requests that it blocks.
    pub(super) fn new(inner: Arc<MemoryStore>) -> (Arc<Self>, mpsc::UnboundedReceiver<Seen>) {
        let (sender, seen) = mpsc::unbounded_channel();
        let open = || Gate { permits: Semaphore::new(Semaphore::MAX_PERMITS), seen: sender.clone() };
        (Arc::new(Self { inner, gets: open(), heads: open(), presigned_gets: open() }), seen)
    }
}

#[derive(Debug, PartialEq)]
pub(super) enum Seen {
    Asked,
    GaveUp,
}

#[derive(Debug)]
pub(super) struct Gate {
    permits: Semaphore,
    seen: mpsc::UnboundedSender<Seen>,
}

impl Gate {
    /// Blocks all further requests.
    pub(super) fn close(&self) {
        self.permits.forget_permits(Semaphore::MAX_PERMITS);
    }

    /// Lets this many requests through a closed gate.
    pub(super) fn admit(&self, requests: usize) {
        self.permits.add_permits(requests);
    }

    async fn pass(&self) {
        if self.permits.forget_permits(1) == 1 {
            return;
        }
        self.seen.send(Seen::Asked).unwrap();
        let question = Question(self.seen.clone());
        self.permits.acquire().await.unwrap().forget();
        std::mem::forget(question);
    }
}

/// Reports when its request is dropped.
struct Question(mpsc::UnboundedSender<Seen>);

impl Drop for Question {
    fn drop(&mut self) {
        let _ = self.0.send(Seen::GaveUp);
    }
}

impl Transfers for Held {}

#[boxed]
impl ObjectStore for Held {
    forward_store!(inner: put, delete, erase, leftovers, keys_with_versions, retention, list, presign_put);
    forward_store!(inner: delete_many, list_all, probe);

    async fn reach(&self) -> Result<(), ObjectError> {
        self.heads.pass().await;
        self.inner.reach().await
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        self.gets.pass().await;
        self.inner.get(key, range).await
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        self.heads.pass().await;
        self.inner.head(key).await
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        self.presigned_gets.pass().await;
        self.inner.presign_get(key, ttl, options).await
    }
}
