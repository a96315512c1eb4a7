//! A key-value store that counts what costs a remote one a round trip.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Kv, KvError, Mode, Snapshot, Transaction, forward_kv};
use parking_lot::Mutex;

use crate::installation::{Installation, install_with_kv};

#[derive(Debug, Default)]
pub(crate) struct KvCounts {
    pub(crate) snapshots: usize,
    pub(crate) confirmations: usize,
    /// The most snapshots that were awaited at once.
    pub(crate) most_waiting: usize,
    waiting: usize,
}

struct CountedKv {
    inner: Arc<dyn Kv>,
    counts: Arc<Mutex<KvCounts>>,
}

#[boxed]
impl Kv for CountedKv {
    forward_kv!(inner: snapshot_at, lineage, destroy, clock, lanes, max_snapshot_age, close);

    async fn snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        {
            let mut counts = self.counts.lock();
            counts.snapshots += 1;
            counts.waiting += 1;
            counts.most_waiting = counts.most_waiting.max(counts.waiting);
        }
        tokio::task::yield_now().await;
        self.counts.lock().waiting -= 1;
        self.inner.snapshot().await
    }

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        self.inner.begin(mode).await
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        self.counts.lock().confirmations += 1;
        self.inner.confirm_durable().await
    }
}

/// Returns an installation, and a function that returns the counts since its last call.
pub(crate) async fn install_counted() -> (Installation, impl Fn() -> KvCounts) {
    let counts = Arc::new(Mutex::new(KvCounts::default()));
    let wrap =
        |inner: Arc<dyn Kv>| -> Arc<dyn Kv> { Arc::new(CountedKv { inner, counts: Arc::clone(&counts) }) };
    let installed = Box::pin(install_with_kv(braid_metadata::Settings::default(), wrap)).await;
    let take_counts = move || {
        let mut counts = counts.lock();
        let fresh = KvCounts { waiting: counts.waiting, ..KvCounts::default() };
        std::mem::replace(&mut *counts, fresh)
    };
    (installed, take_counts)
}
