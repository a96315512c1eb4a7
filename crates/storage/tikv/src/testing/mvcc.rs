//! An in-memory model of TiKV's MVCC engine: locks, versions and their rules.
//!
//! Every command is checked against the current rows, then applied atomically or refused without changes.
//! Callers hold one lock around a command, so there are no latches here and no table of pending locks. Values
//! are stored inline in locks and versions; a real store's data column only separates long values.
//!
//! Reads raise the store's *greatest timestamp seen*, from which one-phase and async commits choose their
//! commit timestamps. It is passed in because it belongs to one store, while rows are shared by all replicas.

mod commit;
mod pessimistic;
mod prewrite;
mod read;
mod refusal;
mod row;
mod status;
mod sweep;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;

pub(crate) use pessimistic::PessimisticLock;
pub(crate) use prewrite::{Check, Mutation, MutationKind, Prewrite};
pub(crate) use read::{Scan, View};
pub(crate) use refusal::{Abort, Conflict, ConflictReason, Refusal};
pub(crate) use row::{KeyOutcome, Lock, LockKind};
pub(crate) use status::{CheckTxn, Secondaries, TxnAction, TxnStatus};

use row::Row;

/// Bits of a timestamp below its milliseconds.
const LOGICAL_BITS: u32 = 18;

/// Returns the milliseconds of a timestamp.
pub(crate) fn physical(timestamp: u64) -> u64 {
    timestamp >> LOGICAL_BITS
}

/// Returns the first timestamp of a millisecond.
pub(crate) const fn at_millisecond(milliseconds: u64) -> u64 {
    milliseconds << LOGICAL_BITS
}

/// A key range: inclusive start and exclusive end. An empty end means unbounded.
pub(crate) type Range<'a> = (&'a [u8], &'a [u8]);

/// The rows of a cluster.
#[derive(Debug, Default)]
pub(crate) struct Mvcc {
    rows: BTreeMap<Bytes, Row>,
    /// Number of transactions whose primary was committed.
    pub(crate) commits: u64,
}

impl Mvcc {
    fn row(&self, key: &[u8]) -> Option<&Row> {
        self.rows.get(key)
    }

    fn lock(&self, key: &[u8]) -> Option<&Lock> {
        self.row(key)?.lock.as_ref()
    }

    fn row_mut(&mut self, key: &Bytes) -> &mut Row {
        self.rows.entry(key.clone()).or_default()
    }

    fn range(&self, range: Range<'_>) -> impl DoubleEndedIterator<Item = (&Bytes, &Row)> {
        let bounds = bounds(range);
        self.rows.range::<[u8], _>(bounds)
    }

    /// Returns the keys of a range that a transaction has locked.
    fn locked_by(&self, start: u64, range: Range<'_>) -> Vec<Bytes> {
        let held = |row: &Row| row.lock.as_ref().is_some_and(|lock| lock.start == start);
        self.range(range).filter(|(_, row)| held(row)).map(|(key, _)| key.clone()).collect()
    }

    /// Returns the transaction that holds a key.
    pub(crate) fn holder(&self, key: &[u8]) -> Option<u64> {
        self.lock(key).map(|lock| lock.start)
    }

    /// Returns the outcome of a transaction on a key.
    pub(crate) fn fate(&self, key: &[u8], start: u64) -> KeyOutcome {
        self.row(key).map_or(KeyOutcome::Unknown, |row| row.fate(start))
    }

    /// Returns the newest committed value of a key.
    pub(crate) fn committed(&self, key: &[u8]) -> Option<Bytes> {
        self.row(key)?.value(u64::MAX).cloned()
    }

    /// Returns the number of keys in a range that have a version or a lock, and the median key.
    pub(crate) fn middle(&self, range: Range<'_>) -> (usize, Option<Bytes>) {
        let count = self.range(range).count();
        (count, self.range(range).nth(count / 2).map(|(key, _)| key.clone()))
    }
}

/// Returns bounds that never make a map's `range` panic.
pub(crate) fn bounds<'a>((start, end): Range<'a>) -> (Bound<&'a [u8]>, Bound<&'a [u8]>) {
    let end = match end {
        [] => Bound::Unbounded,
        end => Bound::Excluded(end.max(start)),
    };
    (Bound::Included(start), end)
}
