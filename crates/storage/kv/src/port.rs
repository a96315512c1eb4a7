//! The port: an ordered, transactional, multi-version key-value store.
//!
//! Every backend follows these rules, and `conformance` checks them:
//!
//! 1. **Snapshot isolation, exactly.** A transaction reads one state, that of [`KvRead::timestamp`],
//!    overlaid with its own writes. It commits only if no key that it writes or locks has been written or
//!    locked by another since then. Keys that it only read are not checked, so write skew is possible: every
//!    key that a decision relies on must be written or [locked](Transaction::lock).
//! 2. **All or nothing.** A reader sees all writes of a transaction or none.
//! 3. **Acknowledged is durable and visible.** After [`Outcome::Committed`], every later snapshot sees the writes, and
//!    they survive a crash. The reverse need not hold: a state can be readable and still be lost in a fail-over, until
//!    [`Kv::confirm_durable`] has returned or a later transaction has committed.
//! 4. **Timestamps only grow**, also across restarts: a transaction that began after another was acknowledged
//!    has the greater commit timestamp. Equal timestamps identify equal states.
//! 5. **Every failed write reports whether it may have happened**: only [`Outcome::Unknown`] may have.
//! 6. **Pessimistic locks exclude.** While a transaction holds a key for update, no other one commits a write or a lock
//!    of that key: it waits, or conflicts.

use crate::{Fetched, KeyRange, KvError, Prefetch};
use braid_boxed::boxed;
use braid_types::Clock;
use bytes::Bytes;
use std::{fmt, sync::Arc, time::Duration};
use tokio::time::Instant;

/// Identifies one state of the store. Ordered, otherwise opaque; fits in page tokens as a `u64`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timestamp(u64);

impl From<u64> for Timestamp {
    fn from(value: u64) -> Self {
        Self(value)
    }
}

impl From<Timestamp> for u64 {
    fn from(timestamp: Timestamp) -> Self {
        timestamp.0
    }
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Options of a scan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScanOptions {
    /// Maximum number of pairs. Fewer are returned only at the end of the range.
    pub limit: usize,
    /// Scan in descending key order.
    pub reverse: bool,
    /// Return empty values.
    pub keys_only: bool,
}

impl ScanOptions {
    /// Selects the first `limit` pairs, in ascending order, with values.
    pub fn first(limit: usize) -> Self {
        Self { limit, reverse: false, keys_only: false }
    }

    /// Selects the last `limit` pairs, in descending order, with values.
    pub fn last(limit: usize) -> Self {
        Self { limit, reverse: true, keys_only: false }
    }

    /// Omits the values.
    #[must_use]
    pub fn keys_only(self) -> Self {
        Self { keys_only: true, ..self }
    }
}

/// The concurrency control mode of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Conflicts are detected at commit.
    Optimistic,
    /// [`Transaction::lock_for_update`] waits for other transactions. Keys not locked that way are checked at
    /// commit.
    Pessimistic,
}

/// A store. Cheap to share as `Arc<dyn Kv>`.
#[boxed]
pub trait Kv: Send + Sync + 'static {
    /// Returns the newest state, which includes every commit acknowledged before the call.
    async fn snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError>;

    /// As [`snapshot`](Kv::snapshot), for a caller that will read these rows. A store that can read them in the round trip which
    /// chooses the state does so, and then serves them from memory.
    async fn snapshot_expecting(&self, rows: &Prefetch) -> Result<Arc<dyn Snapshot>, KvError> {
        let _ = rows;
        self.snapshot().await
    }

    /// Returns the state at an earlier [`KvRead::timestamp`] while it is [pinned](Snapshot::pin) and not
    /// older than [`max_snapshot_age`](Kv::max_snapshot_age); afterwards [`KvError::SnapshotExpired`].
    async fn snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError>;

    /// Returns a state that includes everything up to `timestamp`, at which a transaction of this process has
    /// just read, or a pessimistic one has committed. Needs no round trip if that exact state can be read.
    async fn snapshot_since(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        let _ = timestamp;
        self.snapshot().await
    }

    /// Begins a transaction on the newest state.
    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError>;

    /// As [`begin`](Kv::begin), with the rows of [`snapshot_expecting`](Kv::snapshot_expecting).
    async fn begin_expecting(&self, mode: Mode, rows: &Prefetch) -> Result<Box<dyn Transaction>, KvError> {
        let _ = rows;
        self.begin(mode).await
    }

    /// Returns once every state that this process has read is durable. Whoever answers a write by what it has read, and not by a
    /// commit of its own, must call this first. A store that shows only durable states returns at once.
    async fn confirm_durable(&self) -> Result<(), KvError>;

    /// Returns a random number that changes whenever the store may have lost commits by itself, as in a restart or a fail-over, and is 0 before
    /// that. A transaction cannot commit across a change. Needs no round trip, and is never behind a state that this process has read.
    fn lineage(&self) -> u32;

    /// Removes every key of the range, bypassing transactions and history. The caller guarantees that the
    /// range is no longer read or written: old snapshots may or may not still see it. Idempotent; must be
    /// retried after an error.
    async fn destroy(&self, range: KeyRange) -> Result<(), KvError>;

    /// Lets the store discard versions that no state within its retention period needs. That period is longer
    /// than [`max_snapshot_age`](Kv::max_snapshot_age). Older locks left by dead transactions are resolved
    /// first. Several processes may call this concurrently. Does nothing on a store that discards old
    /// versions by itself.
    async fn collect_garbage(&self) -> Result<(), KvError> {
        Ok(())
    }

    /// Returns the newest state, for a reader that may need it for longer than [`max_snapshot_age`](Kv::max_snapshot_age). A
    /// cluster keeps it as long as it is scanned. On other stores it is an ordinary snapshot.
    async fn held_snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.snapshot().await
    }

    /// Returns a state that some process got as a [held snapshot](Kv::held_snapshot), and holds it too. This call or the first
    /// read fails with [`KvError::SnapshotExpired`] if old versions were discarded since. A [destroyed](Kv::destroy) range is
    /// not noticed.
    async fn held_snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.snapshot_at(timestamp).await
    }

    /// Makes later commits have greater timestamps than this one, if the store assigns them itself.
    fn skip_past(&self, timestamp: Timestamp) {
        let _ = timestamp;
    }

    /// Returns a bound for the state at `timestamp`: every transaction that read before the bound is in that state, or never
    /// commits. So a queue in the order of read timestamps gets no more rows before it, and scans can skip its deleted ones.
    /// Zero for a store whose scans do not pass deleted rows.
    fn settled(&self, timestamp: Timestamp) -> Timestamp {
        let _ = timestamp;
        Timestamp::default()
    }

    /// Returns the store's clock, which all of its users share. Leases, deadlines and delays before destruction are judged by it
    /// alone. Reading it needs no round trip, and it is never behind the last snapshot or transaction that this process began.
    fn clock(&self) -> Arc<dyn Clock>;

    /// Returns whether a read costs a round trip, so that prefetching pays off.
    fn is_remote(&self) -> bool {
        true
    }

    /// Returns the error with which the store is known to refuse all writes now. Needs no round trip.
    fn writable(&self) -> Result<(), KvError> {
        Ok(())
    }

    /// Returns a sentence for each setting of the store that can lose acknowledged commits. Needs no round trip.
    fn warnings(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns the number of lanes that a new [`Fence`](crate::Fence) should have on this store.
    fn lanes(&self) -> u16;

    /// Returns how long a snapshot can be read after it was taken.
    fn max_snapshot_age(&self) -> Duration;

    /// Waits for submitted commits, then stops. Later calls return [`KvError::Closed`].
    async fn close(&self);
}

/// The reads of a [`Snapshot`], and those of a [`Transaction`], which take its own writes into account.
#[boxed]
pub trait KvRead: Send + Sync {
    /// Returns the timestamp of the state that is read. Only [`Transaction::lock_for_update`] advances it.
    fn timestamp(&self) -> Timestamp;

    /// As [`Kv::is_remote`].
    fn is_remote(&self) -> bool {
        true
    }

    /// Returns the value of a key.
    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError>;

    /// Returns the values of `keys`, in the same order.
    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError>;

    /// Returns the keys and values of a range, in order.
    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError>;

    /// Reads keys and ranges together, in one request if the store has such.
    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        rows.fetch_apart(self).await
    }
}

/// One state of the store; it never changes.
///
/// Reads return [`KvError::SnapshotExpired`] once the snapshot is older than [`Kv::max_snapshot_age`].
pub trait Snapshot: KvRead {
    /// Keeps this state reachable by [`Kv::snapshot_at`] until it is [`Kv::max_snapshot_age`] old. A store holds a
    /// bounded number of pins and drops the oldest first.
    fn pin(&self);
}

/// A transaction. It reads one state overlaid with its own writes, which are applied atomically at
/// [`commit`](Transaction::commit).
///
/// Dropping a transaction rolls it back and releases its locks. A later write to a key replaces an earlier
/// one, but preconditions accumulate: a key once [inserted](Transaction::insert) must still be absent,
/// whatever is written afterwards.
#[boxed]
pub trait Transaction: KvRead {
    /// Writes a value.
    fn put(&mut self, key: Bytes, value: Bytes);

    /// Removes a key.
    fn delete(&mut self, key: Bytes);

    /// Writes a value under a key that must not exist: the commit conflicts ([`ConflictReason::Exists`]) if it does.
    fn insert(&mut self, key: Bytes, value: Bytes);

    /// Declares a dependency on a key without writing it. The commit conflicts if the key was written or
    /// locked since [`timestamp`](KvRead::timestamp). It also leaves a mark, so that a concurrent writer
    /// of the key that began earlier conflicts too. Two transactions that lock the same key conflict with
    /// each other. A key that is also written needs no lock.
    fn lock(&mut self, key: Bytes);

    /// Holds a key until the transaction ends and returns its newest committed value. Advances
    /// [`timestamp`](KvRead::timestamp) to now, for all later reads. Earlier reads must be repeated;
    /// earlier writes are still checked as of when they were made.
    ///
    /// The lock ends with the transaction and is not guaranteed to leave a mark. To make writers from an
    /// older state conflict, also put or [lock](Transaction::lock) the key.
    ///
    /// # Errors
    /// [`KvError::LockTimeout`] if others held the key for `wait`, [`KvError::Deadlock`] if waiting would
    /// never end. The transaction and its earlier locks stay usable after both.
    ///
    /// # Panics
    /// If the transaction is optimistic.
    async fn lock_for_update(&mut self, key: &[u8], wait: Duration) -> Result<Option<Bytes>, KvError>;

    /// Locks several keys like [`lock_for_update`](Transaction::lock_for_update), all within `wait`, and
    /// returns their values in the order of the keys. After an error, some of the keys may be locked. A store
    /// may lock uncontended keys in a batch.
    async fn lock_all_for_update(
        &mut self,
        keys: &[Bytes],
        wait: Duration,
    ) -> Result<Vec<Option<Bytes>>, KvError> {
        let deadline = Instant::now() + wait;
        let mut values = Vec::with_capacity(keys.len());
        for key in keys {
            let left = deadline.saturating_duration_since(Instant::now());
            values.push(self.lock_for_update(key, left).await?);
        }
        Ok(values)
    }

    /// Applies the writes atomically. Once this future has been polled, the commit runs to completion even if
    /// the future is dropped. A transaction that neither writes nor locks commits at its own
    /// timestamp, once that state is [durable](Kv::confirm_durable).
    async fn commit(self: Box<Self>) -> Outcome;
}

/// The outcome of a commit.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "only `Committed` means that the writes were done"]
pub enum Outcome {
    /// The writes are durable, and visible from this timestamp on.
    Committed(Timestamp),
    /// Nothing was written, because of another transaction. A new transaction may succeed.
    Conflict(Conflict),
    /// Nothing was written, for another reason: a limit, a closed store, a failed disk.
    Refused(KvError),
    /// The writes may have been applied, may still be, or may never be. The text gives the cause.
    Unknown(String),
}

impl Outcome {
    /// Returns whether the writes may be applied, now or later.
    pub fn may_have_happened(&self) -> bool {
        matches!(self, Self::Committed(_) | Self::Unknown(_))
    }
}

/// A conflict between two transactions.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the key '{}' {reason}", key.escape_ascii())]
pub struct Conflict {
    /// One of the keys concerned.
    pub key: Bytes,
    /// The reason.
    pub reason: ConflictReason,
}

/// The reason for a conflict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConflictReason {
    /// The key was written or locked since this transaction read. On a store that leaves extra marks, another
    /// transaction may also just have held the key, or failed to write it.
    Written,
    /// The key was to be inserted and exists.
    Exists,
    /// A pessimistic transaction holds the key.
    Held,
}

impl fmt::Display for ConflictReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Written => "was written by another transaction",
            Self::Exists => "exists already",
            Self::Held => "is held by another transaction",
        })
    }
}
