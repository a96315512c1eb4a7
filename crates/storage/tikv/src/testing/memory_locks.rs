//! Locks that exist in a store's memory only: those of one-phase and async commits until they are replicated.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::mvcc::{Lock, Range, Refusal, View, bounds};

/// The locks in the memory of one store, by key.
#[derive(Clone, Debug, Default)]
pub(super) struct MemoryLocks(BTreeMap<Bytes, Lock>);

impl MemoryLocks {
    pub(super) fn add(&mut self, locks: Vec<(Bytes, Lock)>) {
        self.0.extend(locks);
    }

    /// Removes the locks of the transaction that began at `start`.
    pub(super) fn remove(&mut self, start: u64) {
        self.0.retain(|_, lock| lock.start != start);
    }

    pub(super) fn remove_range(&mut self, range: Range<'_>) {
        let keys: Vec<Bytes> = self.0.range::<[u8], _>(bounds(range)).map(|(key, _)| key.clone()).collect();
        keys.iter().for_each(|key| _ = self.0.remove(key));
    }

    /// Returns the commit timestamp chosen for the transaction that began at `start`.
    pub(super) fn commit_of(&self, start: u64) -> Option<u64> {
        self.0.values().filter(|lock| lock.start == start).map(|lock| lock.min_commit).max()
    }

    /// Returns whether one of `keys` is locked.
    pub(super) fn holds_any(&self, keys: &[Bytes]) -> bool {
        keys.iter().any(|key| self.0.contains_key(key))
    }

    /// Fails with the first lock on one of `keys` that blocks a reader.
    pub(super) fn check(&self, keys: &[Bytes], view: &View) -> Result<(), Refusal> {
        let locks = keys.iter().filter_map(|key| self.0.get_key_value(key));
        check(locks, |lock| view.stops_at(lock))
    }

    /// Fails with the first lock in `range` that blocks a reader.
    pub(super) fn check_range(&self, range: Range<'_>, view: &View) -> Result<(), Refusal> {
        check(self.0.range::<[u8], _>(bounds(range)), |lock| view.stops_at(lock))
    }

    /// Fails with the first lock in `range` of a transaction that began at or before `before`.
    pub(super) fn check_older(&self, range: Range<'_>, before: u64) -> Result<(), Refusal> {
        check(self.0.range::<[u8], _>(bounds(range)), |lock| lock.start <= before)
    }
}

fn check<'a>(
    mut locks: impl Iterator<Item = (&'a Bytes, &'a Lock)>,
    stops: impl Fn(&Lock) -> bool,
) -> Result<(), Refusal> {
    match locks.find(|(_, lock)| stops(lock)) {
        Some((key, lock)) => Err(Refusal::locked(key, lock)),
        None => Ok(()),
    }
}
