//! Sets of files that take a few bytes for each, so that whole tables can be compared.

use std::collections::HashMap;

use braid_resources::memory_budget::Budget;
use braid_types::Result;
use xxhash_rust::xxh3::xxh3_128;

use crate::memory::FileListMemory;

/// Stands for a name. It has no alignment, so a small value beside it needs no padding.
type Fingerprint = [u8; 16];

/// A map by the hashes of names, whose memory counts against a budget.
pub(crate) struct Fingerprints<T> {
    budget: &'static Budget,
    values: HashMap<Fingerprint, T>,
    memory: FileListMemory,
    /// The number of values for which memory is held.
    room: usize,
}

fn fingerprint(name: &str) -> Fingerprint {
    xxh3_128(name.as_bytes()).to_le_bytes()
}

impl<T> Fingerprints<T> {
    pub(crate) fn new(budget: &'static Budget) -> Self {
        Self { budget, values: HashMap::new(), memory: FileListMemory::default(), room: 0 }
    }

    /// Returns whether the name is new.
    pub(crate) fn insert(&mut self, name: &str, value: T) -> Result<bool> {
        let is_new = self.values.insert(fingerprint(name), value).is_none();
        if let more @ 1.. = self.values.capacity().saturating_sub(self.room) {
            // An eighth of a hash table stays empty, and each slot has a byte of its own.
            self.memory.add(self.budget, more * (size_of::<(Fingerprint, T)>() + 1) * 8 / 7)?;
            self.room += more;
        }
        Ok(is_new)
    }

    /// Returns whether it had the name.
    pub(crate) fn remove(&mut self, name: &str) -> bool {
        self.values.remove(&fingerprint(name)).is_some()
    }

    pub(crate) fn contains(&self, name: &str) -> bool {
        self.values.contains_key(&fingerprint(name))
    }

    pub(crate) fn get(&self, name: &str) -> Option<&T> {
        self.values.get(&fingerprint(name))
    }

    pub(crate) fn len(&self) -> usize {
        self.values.len()
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &T> {
        self.values.values()
    }
}

impl<T: PartialEq> PartialEq for Fingerprints<T> {
    fn eq(&self, other: &Self) -> bool {
        self.values == other.values
    }
}
