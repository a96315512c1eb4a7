//! This client's transactions that are committed, but still have locks. Its reads tell the stores of them, and so need not
//! wait for those locks.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use crate::Timestamp;

/// Maximum number of transactions that one request names.
const NAMED: usize = 64;

/// Commit timestamps by start timestamp.
#[derive(Debug, Default)]
pub(crate) struct Finishing(Mutex<BTreeMap<Timestamp, Timestamp>>);

impl Finishing {
    pub(crate) fn add(&self, start: Timestamp, commit: Timestamp) {
        self.0.lock().insert(start, commit);
    }

    pub(crate) fn remove(&self, start: Timestamp) {
        self.0.lock().remove(&start);
    }

    /// Returns the newest of those that a read at a timestamp must see.
    pub(crate) fn seen_at(&self, at: Timestamp) -> Vec<u64> {
        let all = self.0.lock();
        all.iter()
            .rev()
            .filter(|(_, commit)| **commit <= at)
            .take(NAMED)
            .map(|(start, _)| (*start).into())
            .collect()
    }
}
