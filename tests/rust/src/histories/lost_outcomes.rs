//! A store that often hides the outcome of a transaction with staged entries. TiKV's client finds most outcomes by itself, so
//! faults of the cluster alone would seldom make a node retry.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Kv, KvError, KvRead, Mode, Outcome, Transaction, forward_kv};
use bytes::Bytes;
use parking_lot::Mutex;
use rand::RngExt;
use rand::rngs::StdRng;

use super::flawed::is_staged;

pub(super) struct LostOutcomesKv {
    pub(super) inner: Arc<dyn Kv>,
    pub(super) rng: Mutex<StdRng>,
}

struct LostOutcomeTransaction {
    inner: Box<dyn Transaction>,
    stages: bool,
}

#[boxed]
impl Kv for LostOutcomesKv {
    forward_kv!(inner: snapshot, snapshot_at, snapshot_since, settled, confirm_durable, lineage, destroy, clock, lanes, max_snapshot_age, close);

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        let (inner, is_lost) = (self.inner.begin(mode).await?, self.rng.lock().random_bool(0.3));
        Ok(if is_lost { Box::new(LostOutcomeTransaction { inner, stages: false }) } else { inner })
    }
}

#[boxed]
impl KvRead for LostOutcomeTransaction {
    forward_kv!(inner: timestamp, get, get_many, scan);
}

#[boxed]
impl Transaction for LostOutcomeTransaction {
    forward_kv!(inner: delete, insert, lock, lock_for_update);

    fn put(&mut self, key: Bytes, value: Bytes) {
        self.stages |= is_staged(&key);
        self.inner.put(key, value);
    }

    /// A conflict is hidden too, so a retry meets attempts that have committed and attempts that have not.
    async fn commit(self: Box<Self>) -> Outcome {
        let outcome = self.inner.commit().await;
        if self.stages { Outcome::Unknown("the answer was lost".to_owned()) } else { outcome }
    }
}
