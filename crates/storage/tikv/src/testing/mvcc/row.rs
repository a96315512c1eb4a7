//! One key's state: its lock and its versions.

use std::collections::BTreeMap;

use bytes::Bytes;

/// The operation that a lock's transaction intends for the key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LockKind {
    Put,
    Delete,
    /// No change, but the key counts as written.
    Lock,
    /// Not known yet: the key is only reserved.
    Pessimistic,
}

/// A transaction's lock on a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Lock {
    /// The key whose lock decides the transaction.
    pub(crate) primary: Bytes,
    /// Start timestamp of the transaction.
    pub(crate) start: u64,
    /// Time to live, in milliseconds since `start`.
    pub(crate) ttl: u64,
    pub(crate) kind: LockKind,
    /// The value of a put.
    pub(crate) value: Bytes,
    /// 0: the transaction is optimistic.
    pub(crate) for_update: u64,
    pub(crate) txn_size: u64,
    pub(crate) min_commit: u64,
    /// Set by an async commit; empty except in the primary's lock.
    pub(crate) secondaries: Option<Vec<Bytes>>,
}

impl Lock {
    /// Returns whether the lock has expired at `current`. It is alive through its last millisecond.
    pub(crate) fn expired(&self, current: u64) -> bool {
        super::physical(self.start).saturating_add(self.ttl) < super::physical(current)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WriteKind {
    Put,
    Delete,
    Lock,
    /// The transaction that started at this timestamp was rolled back.
    Rollback,
}

/// A version, keyed by its commit timestamp, or by the start timestamp for a rollback.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Write {
    pub(super) kind: WriteKind,
    pub(super) start: u64,
    pub(super) value: Bytes,
    /// Whether the transaction that started at this version's commit timestamp was rolled back. Its own
    /// record would have the same key.
    pub(super) overlapped_rollback: bool,
    /// For a rollback: whether later rollbacks of the key must not collapse it.
    pub(super) protected: bool,
}

impl Write {
    fn rollback(start: u64, protected: bool) -> Self {
        let value = Bytes::new();
        Self { kind: WriteKind::Rollback, start, value, overlapped_rollback: false, protected }
    }

    /// Returns the version that committing a lock creates; `None` if the lock only reserved the key.
    pub(super) fn of(lock: &Lock) -> Option<Self> {
        let kind = match lock.kind {
            LockKind::Put => WriteKind::Put,
            LockKind::Delete => WriteKind::Delete,
            LockKind::Lock => WriteKind::Lock,
            LockKind::Pessimistic => return None,
        };
        let (start, value) = (lock.start, lock.value.clone());
        Some(Self { kind, start, value, overlapped_rollback: false, protected: false })
    }

    pub(super) fn is_data(&self) -> bool {
        matches!(self.kind, WriteKind::Put | WriteKind::Delete)
    }
}

/// The outcome of a transaction on a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeyOutcome {
    Committed(u64),
    RolledBack,
    /// There is no record.
    Unknown,
}

#[derive(Debug, Default)]
pub(super) struct Row {
    pub(super) lock: Option<Lock>,
    pub(super) writes: BTreeMap<u64, Write>,
    /// No put or delete is newer. Reads thereby skip the records of a key that is often locked and seldom written.
    last_change: u64,
}

impl Row {
    pub(super) fn is_empty(&self) -> bool {
        self.lock.is_none() && self.writes.is_empty()
    }

    /// Returns the recorded outcome of the transaction that began at `start`.
    pub(super) fn fate(&self, start: u64) -> KeyOutcome {
        let own = self.writes.range(start..).find(|(_, write)| write.start == start);
        match own {
            Some((_, write)) if write.kind == WriteKind::Rollback => KeyOutcome::RolledBack,
            Some((&commit, _)) => KeyOutcome::Committed(commit),
            None if self.rolled_back(start) => KeyOutcome::RolledBack,
            None => KeyOutcome::Unknown,
        }
    }

    /// Returns whether a rollback of the transaction is recorded.
    pub(super) fn rolled_back(&self, start: u64) -> bool {
        let record = self.writes.get(&start);
        record.is_some_and(|write| write.kind == WriteKind::Rollback || write.overlapped_rollback)
    }

    /// Returns the newest record of any kind.
    pub(super) fn newest(&self) -> Option<(u64, &Write)> {
        self.writes.iter().next_back().map(|(&commit, write)| (commit, write))
    }

    /// Returns the newest put at or before `at` that no delete hides, with its commit timestamp.
    pub(super) fn version(&self, at: u64) -> Option<(u64, &Write)> {
        let (&commit, write) =
            self.writes.range(..=at.min(self.last_change)).rev().find(|(_, write)| write.is_data())?;
        (write.kind == WriteKind::Put).then_some((commit, write))
    }

    /// Returns the value at `at`.
    pub(super) fn value(&self, at: u64) -> Option<&Bytes> {
        self.version(at).map(|(_, write)| &write.value)
    }

    /// Records a commit. Another transaction's rollback at the same timestamp is preserved.
    pub(super) fn commit(&mut self, commit: u64, mut write: Write) {
        write.overlapped_rollback = self.rolled_back(commit);
        if write.is_data() {
            self.last_change = self.last_change.max(commit);
        }
        self.writes.insert(commit, write);
    }

    /// Records the rollback of the transaction that began at `start`. Only a protected record is merged into
    /// another transaction's version. An unprotected one collapses the previous one, to limit garbage in the
    /// store.
    pub(super) fn record_rollback(&mut self, start: u64, protected: bool) {
        match self.writes.get_mut(&start) {
            Some(other) => other.overlapped_rollback |= protected,
            None => {
                self.writes.insert(start, Write::rollback(start, protected));
            }
        }
    }

    /// Removes the newest record before `start` if it is an unprotected rollback.
    pub(super) fn collapse_rollback(&mut self, start: u64) {
        let before = self.writes.range(..start).next_back();
        let swallowed = before.filter(|(_, write)| write.kind == WriteKind::Rollback && !write.protected);
        if let Some(commit) = swallowed.map(|(&commit, _)| commit) {
            self.writes.remove(&commit);
        }
    }
}
