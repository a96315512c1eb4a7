//! Transactions: snapshot reads overlaid with buffered writes, and their commit.

mod buffer;
mod committer;
mod finish;
mod heartbeat;
mod hold;
mod holding;
mod lock;
mod prewrite;
mod rollback;

use std::sync::Arc;

use braid_boxed::boxed;
use bytes::Bytes;
use tokio::time::Instant;
use tracing::Instrument;

use self::buffer::{Buffer, Change};
use self::committer::Committer;
use self::holding::Holding;
use crate::core::Core;
use crate::outcome::{Conflict, Outcome};
use crate::range::{KeyRange, ScanOptions};
use crate::snapshot::Snapshot;
use crate::{Error, Timestamp};

/// The concurrency control mode of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Conflicts are detected at commit.
    Optimistic,
    /// [`Transaction::lock_for_update`] waits for other transactions. Keys not locked that way are checked at
    /// commit.
    Pessimistic,
}

/// A transaction. It reads at one timestamp, overlaid with its own writes, which are applied atomically at
/// [`commit`](Transaction::commit).
///
/// Dropping a transaction rolls it back. A later write to a key replaces an earlier one, but preconditions
/// accumulate: a key once [inserted](Transaction::insert) must still be absent, whatever is written
/// afterwards.
#[derive(Debug)]
pub struct Transaction {
    core: Arc<Core>,
    mode: Mode,
    start: Timestamp,
    begun: Instant,
    reads_at: Timestamp,
    buffer: Buffer,
    holding: Option<Holding>,
    /// A conflict detected after the write was buffered. The commit reports it.
    doomed: Option<Conflict>,
}

impl Transaction {
    /// `begun` is no later than the time at which `start` was issued.
    pub(crate) fn new(core: Arc<Core>, mode: Mode, start: Timestamp, begun: Instant) -> Self {
        let buffer = Buffer::default();
        Self { core, mode, start, begun, reads_at: start, buffer, holding: None, doomed: None }
    }

    /// Returns the start timestamp, which identifies the transaction.
    pub fn start(&self) -> Timestamp {
        self.start
    }

    /// Returns the read timestamp. Only [`lock_for_update`](Self::lock_for_update) advances it.
    pub fn timestamp(&self) -> Timestamp {
        self.reads_at
    }

    /// Returns the value of a key, taking this transaction's writes into account.
    ///
    /// # Errors
    /// Any error of the client.
    #[boxed]
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, Error> {
        match self.buffer.get(key) {
            Some(own) => Ok(own),
            None => self.state().get(key).await,
        }
    }

    /// Returns the values of `keys`, in the same order.
    ///
    /// # Errors
    /// Any error of the client.
    #[boxed]
    pub async fn batch_get(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, Error> {
        let foreign = keys.iter().filter(|key| self.buffer.get(key).is_none());
        let foreign: Vec<Bytes> = foreign.cloned().collect();
        let mut below = self.state().batch_get(&foreign).await?.into_iter();
        let value = |key: &Bytes| self.buffer.get(key).unwrap_or_else(|| below.next().flatten());
        Ok(keys.iter().map(value).collect())
    }

    /// Returns the keys and values of a range in order, taking this transaction's writes into account.
    ///
    /// # Errors
    /// Any error of the client.
    #[boxed]
    pub async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, Error> {
        let wanted = ScanOptions { limit: self.buffer.limit_below(range, options), ..options };
        let below = self.state().scan(range, wanted).await?;
        Ok(self.buffer.merge(range, options, below))
    }

    fn state(&self) -> Snapshot {
        Snapshot::new(Arc::clone(&self.core), self.reads_at)
    }

    /// Writes a value.
    pub fn put(&mut self, key: Bytes, value: Bytes) {
        self.buffer.record(key, Change::Put(value), false, self.reads_at);
    }

    /// Removes a key.
    pub fn delete(&mut self, key: Bytes) {
        self.buffer.record(key, Change::Delete, false, self.reads_at);
    }

    /// Writes a value under a key that must not exist: the commit conflicts if it does.
    pub fn insert(&mut self, key: Bytes, value: Bytes) {
        self.buffer.record(key, Change::Put(value), true, self.reads_at);
    }

    /// Declares a dependency on a key without writing it. The commit conflicts if the key was written or
    /// locked since [`timestamp`](Self::timestamp). It also leaves a mark, so that a concurrent writer that
    /// began earlier conflicts too.
    pub fn lock(&mut self, key: Bytes) {
        self.buffer.record(key, Change::Lock, false, self.reads_at);
    }

    /// Applies the writes atomically. Once this future has been polled, the commit runs to completion even if
    /// the future is dropped. A transaction that neither writes nor locks is committed at once, at its own
    /// timestamp.
    #[boxed]
    pub async fn commit(mut self) -> Outcome {
        let mutations = self.buffer.len() as u64;
        let outcome = self.hand_over().await;
        let word = outcome.word();
        if let Outcome::Committed(_) = outcome {
            metrics::counter!(crate::meters::MUTATIONS).increment(mutations);
        }
        metrics::counter!(crate::meters::COMMITS, "outcome" => word).increment(1);
        outcome
    }

    async fn hand_over(&mut self) -> Outcome {
        if let Err(closed) = self.core.check_open() {
            return Outcome::Refused(closed);
        }
        if let Some(doomed) = self.doomed.take() {
            return Outcome::Conflict(doomed);
        }
        if self.buffer.is_empty() {
            return Outcome::Committed(self.reads_at);
        }
        if let Err(refused) = self.buffer.check(&self.core.settings.limits) {
            return Outcome::Refused(refused);
        }
        let (core, buffer) = (Arc::clone(&self.core), std::mem::take(&mut self.buffer));
        let committer = Committer::new(core, self.start, self.begun, buffer, self.holding.take());
        let committing = self.core.tasks.spawn(committer.run().in_current_span());
        committing
            .await
            .unwrap_or_else(|error| Outcome::Unknown(format!("the commit was interrupted: {error}")))
    }

    /// Discards the writes and releases the locks. Dropping does the same without waiting.
    #[boxed]
    pub async fn rollback(mut self) {
        if let Some(holding) = self.holding.take() {
            holding.release().await;
        }
    }
}

impl Drop for Transaction {
    fn drop(&mut self) {
        if let Some(holding) = self.holding.take() {
            self.core.tasks.spawn_on(holding.release(), &self.core.runtime);
        }
    }
}
