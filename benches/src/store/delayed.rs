//! A store with simulated latency.

use std::sync::Arc;
use std::time::Duration;

use braid_objects::{ObjectStore, Transfers, forward_store};

/// A wrapper that adds a minimum latency to each request. Concurrent requests wait concurrently.
#[derive(Debug, Clone)]
pub(crate) struct Delayed {
    inner: Arc<dyn ObjectStore>,
    request: Duration,
}

impl Delayed {
    /// Wraps `inner` so that each request takes at least `request`.
    pub(crate) fn new(inner: Arc<dyn ObjectStore>, request: Duration) -> Self {
        Self { inner, request }
    }

    async fn slowly<T>(&self, answer: impl Future<Output = T>) -> T {
        futures::join!(answer, pause(self.request)).0
    }
}

/// The runtime's timer has millisecond resolution, too coarse for a request of a few milliseconds.
async fn pause(time: Duration) {
    let pause = tokio::task::spawn_blocking(move || std::thread::sleep(time));
    pause.await.expect("a sleep does not panic, and the runtime outlives its requests");
}

impl Transfers for Delayed {}

impl ObjectStore for Delayed {
    forward_store!(inner through slowly: put, get, head, delete, erase, leftovers, keys_with_versions, retention, list);
    forward_store!(inner through slowly: delete_many, list_all, reach, probe);
    forward_store!(inner: presign_get, presign_put);
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use braid_objects::{ByteRange, MemoryStore, PutOptions};
    use braid_types::SystemClock;
    use bytes::Bytes;

    use super::*;

    #[tokio::test]
    async fn no_request_takes_less_than_it_should() {
        let inner: Arc<dyn ObjectStore> = Arc::new(MemoryStore::new(Arc::new(SystemClock)));
        inner.put("key", Bytes::from_static(b"12345"), PutOptions::default()).await.unwrap();
        let store = Delayed::new(inner, Duration::from_millis(2));
        let started = Instant::now();
        assert_eq!(store.get("key", Some(ByteRange::Last(2))).await.unwrap(), "45");
        assert!(started.elapsed() >= Duration::from_millis(2));
    }
}
