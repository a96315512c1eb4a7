//! The part of a transaction that does not depend on the backend: its writes, its locks, and the state it reads.

use crate::{
    Fetched, KeyRange, KvError, KvRead, Limits, Mode, Outcome, Prefetch, ScanOptions, Snapshot, Timestamp,
    Transaction,
    locks::Owner,
    writes::{Change, Writes},
};
use braid_boxed::boxed;
use braid_stopwatch::Part;
use bytes::Bytes;
use std::{sync::Arc, time::Duration};
use tokio::time::Instant;
use tracing::{Instrument, debug_span};

/// Counts the keys that commits wrote or locked.
const MUTATIONS: &str = "braid_kv_mutations_total";
/// Counts commits, by `outcome`.
const COMMITS: &str = "braid_kv_commits_total";
/// Duration of commits, in seconds.
const COMMIT_SECONDS: &str = "braid_kv_commit_seconds";

/// The time that a call may wait for its keys.
#[derive(Clone, Copy, Debug)]
pub struct Wait {
    /// When the call began.
    pub begun: Instant,
    /// How long it may wait in all.
    pub limit: Duration,
}

/// The backend-specific part of a transaction.
#[boxed]
pub trait Engine: Send + Sync + 'static {
    /// Backend state of a transaction, held from its start until its commit is decided.
    type Open: Send + Sync + 'static;

    /// Returns the transaction limits.
    fn limits(&self) -> &Limits;

    /// Returns the newest state once no commit of any of `keys` is in progress. The caller holds the keys in this
    /// process. A store that has other processes also takes them from those, and notes that in `open`.
    async fn settled(
        self: Arc<Self>,
        keys: &[Bytes],
        open: &mut Self::Open,
        wait: Wait,
    ) -> Result<Arc<dyn Snapshot>, KvError>;

    /// As [`Kv::confirm_durable`](crate::Kv::confirm_durable).
    async fn confirm_durable(&self) -> Result<(), KvError>;

    /// Applies the writes unless they conflict, then drops `owner` and `open`. Runs to completion if dropped
    /// after its first poll.
    async fn commit(&self, writes: Writes, owner: Owner, open: Self::Open) -> Outcome;
}

/// A transaction of a backend whose lock table is in this process.
pub struct BufferedTransaction<E: Engine> {
    engine: Arc<E>,
    mode: Mode,
    state: Arc<dyn Snapshot>,
    writes: Writes,
    /// It is dropped first, so that the store lets go of the keys before the next owner asks it for them.
    open: E::Open,
    owner: Owner,
}

impl<E: Engine> BufferedTransaction<E> {
    /// Begins a transaction that reads `state`.
    pub fn new(engine: Arc<E>, mode: Mode, state: Arc<dyn Snapshot>, owner: Owner, open: E::Open) -> Self {
        Self { engine, mode, state, writes: Writes::default(), owner, open }
    }

    fn record(&mut self, key: Bytes, change: Change, insert: bool) {
        self.writes.record(key, change, insert, self.state.timestamp());
    }
}

#[boxed]
impl<E: Engine> KvRead for BufferedTransaction<E> {
    fn timestamp(&self) -> Timestamp {
        self.state.timestamp()
    }

    fn is_remote(&self) -> bool {
        self.state.is_remote()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        match self.writes.get(key) {
            Some(own) => Ok(own),
            None => self.state.get(key).await,
        }
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        let mut values = self.state.get_many(keys).await?;
        for (key, value) in keys.iter().zip(&mut values) {
            if let Some(own) = self.writes.get(key) {
                *value = own;
            }
        }
        Ok(values)
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        let wanted = ScanOptions { limit: self.writes.limit_below(range, options), ..options };
        let below = self.state.scan(range, wanted).await?;
        Ok(self.writes.merge(range, options, below))
    }

    /// Each read must see the transaction's own writes.
    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        rows.fetch_apart(self).await
    }
}

#[boxed]
impl<E: Engine> Transaction for BufferedTransaction<E> {
    fn put(&mut self, key: Bytes, value: Bytes) {
        self.record(key, Change::Put(value), false);
    }

    fn delete(&mut self, key: Bytes) {
        self.record(key, Change::Delete, false);
    }

    fn insert(&mut self, key: Bytes, value: Bytes) {
        self.record(key, Change::Put(value), true);
    }

    fn lock(&mut self, key: Bytes) {
        self.record(key, Change::Lock, false);
    }

    async fn lock_for_update(&mut self, key: &[u8], wait: Duration) -> Result<Option<Bytes>, KvError> {
        let mut values = self.lock_all_for_update(&[Bytes::copy_from_slice(key)], wait).await?;
        Ok(values.pop().flatten())
    }

    async fn lock_all_for_update(
        &mut self,
        keys: &[Bytes],
        wait: Duration,
    ) -> Result<Vec<Option<Bytes>>, KvError> {
        let _activity = Part::Database.begin();
        assert_eq!(self.mode, Mode::Pessimistic, "only a pessimistic transaction locks for update");
        let begun = Instant::now();
        self.owner.hold_all(keys, wait).await?;
        self.state =
            Arc::clone(&self.engine).settled(keys, &mut self.open, Wait { begun, limit: wait }).await?;
        self.state.get_many(keys).await
    }

    async fn commit(self: Box<Self>) -> Outcome {
        let _activity = Part::Database.begin();
        let Self { engine, state, writes, owner, open, .. } = *self;
        if writes.is_empty() {
            return match engine.confirm_durable().await {
                Ok(()) => Outcome::Committed(state.timestamp()),
                Err(error) => Outcome::Unknown(error.to_string()),
            };
        }
        if let Err(refused) = writes.check(engine.limits()) {
            return Outcome::Refused(refused);
        }
        let (mutations, begun) = (writes.iter().count() as u64, Instant::now());
        let span = debug_span!("kv.commit", mutations);
        let outcome = engine.commit(writes, owner, open).instrument(span).await;
        let word = match outcome {
            Outcome::Committed(_) => {
                metrics::counter!(MUTATIONS).increment(mutations);
                "committed"
            }
            Outcome::Conflict(_) => "conflict",
            Outcome::Refused(_) => "refused",
            Outcome::Unknown(_) => "unknown",
        };
        metrics::counter!(COMMITS, "outcome" => word).increment(1);
        metrics::histogram!(COMMIT_SECONDS).record(begun.elapsed());
        outcome
    }
}
