//! The changes of a fold, kept for the diff of its two trees.
//!
//! A fold sees the old and the new record of every path that it changes. A diff that finds them kept reads no range.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;

use crate::run::Bounds;
use crate::value::data;
use crate::{Difference, DifferenceKind, Record, Value};

/// All paths whose stored records differ between two trees, in key order.
#[derive(Debug)]
pub struct KeptChanges {
    bytes: Bytes,
    places: Vec<ChangeOffsets>,
}

/// The offsets of a change in a buffer: its key, its old value and its new value follow each other. A missing value is empty.
#[derive(Debug, Clone, Copy)]
struct ChangeOffsets {
    key: usize,
    old: usize,
    new: usize,
    end: usize,
}

impl KeptChanges {
    /// Returns the approximate size in memory, in bytes.
    pub fn memory_bytes(&self) -> usize {
        self.bytes.len() + size_of_val(&self.places[..])
    }

    /// Returns the indices of the changes within `bounds`.
    pub(crate) fn within(&self, bounds: &Bounds) -> std::ops::Range<usize> {
        let before = |key: &Bytes| self.places.partition_point(|at| self.bytes[at.key..at.old] < key[..]);
        bounds.from.as_ref().map_or(0, before)..bounds.until.as_ref().map_or(self.places.len(), before)
    }

    pub(crate) fn key(&self, index: usize) -> Bytes {
        self.bytes.slice(self.places[index].key..self.places[index].old)
    }

    /// Returns a change. Its two records may have the same content.
    pub(crate) fn difference(&self, index: usize) -> Difference {
        let ChangeOffsets { old, new, end, .. } = self.places[index];
        let key = self.key(index);
        let [left, right] = [old..new, new..end].map(|span| {
            (!span.is_empty()).then(|| {
                let value = Value::from_bytes(self.bytes.slice(span)).expect("only framed values are noted");
                Record { key: key.clone(), value }
            })
        });
        let kind = DifferenceKind::of(left.is_some(), right.is_some());
        Difference { key, kind, conflict: false, left, right }
    }
}

/// Collects the changes of a fold from its units, which run concurrently.
#[derive(Debug)]
pub(crate) struct ChangeLog {
    most_bytes: u64,
    bytes: AtomicU64,
    /// Whether a change is missing, so that the others are of no use.
    is_abandoned: AtomicBool,
    units: Mutex<Vec<Noted>>,
}

/// The changes of one unit.
#[derive(Debug, Default)]
struct Noted {
    bytes: Vec<u8>,
    places: Vec<ChangeOffsets>,
}

impl Noted {
    fn first_key(&self) -> Option<&[u8]> {
        self.places.first().map(|at| &self.bytes[at.key..at.old])
    }
}

impl ChangeLog {
    /// Creates a log that is abandoned if its changes take more than `most_bytes`.
    pub(crate) fn new(most_bytes: u64) -> Self {
        Self {
            most_bytes,
            bytes: AtomicU64::new(0),
            is_abandoned: AtomicBool::new(false),
            units: Mutex::default(),
        }
    }

    /// Returns all changes, once every unit has finished. Returns `None` if the log was abandoned.
    pub(crate) fn finish(&self) -> Option<KeptChanges> {
        if self.is_abandoned.load(Ordering::Relaxed) {
            return None;
        }
        let mut units = std::mem::take(&mut *self.units.lock());
        units.sort_by(|one, other| one.first_key().cmp(&other.first_key()));
        let mut bytes = Vec::with_capacity(units.iter().map(|unit| unit.bytes.len()).sum());
        let mut places = Vec::with_capacity(units.iter().map(|unit| unit.places.len()).sum());
        for unit in units {
            let start = bytes.len();
            places.extend(unit.places.iter().map(|at| ChangeOffsets {
                key: start + at.key,
                old: start + at.old,
                new: start + at.new,
                end: start + at.end,
            }));
            bytes.extend_from_slice(&unit.bytes);
        }
        Some(KeptChanges { bytes: bytes.into(), places })
    }

    /// Counts the memory of a change, and returns whether it fits.
    fn admits(&self, bytes: usize) -> bool {
        let bytes = (bytes + size_of::<ChangeOffsets>()) as u64;
        self.bytes.fetch_add(bytes, Ordering::Relaxed) + bytes <= self.most_bytes
    }
}

/// Notes the changes of one unit, if its fold has a log.
pub(crate) struct UnitLog {
    log: Option<Arc<ChangeLog>>,
    noted: Noted,
}

impl UnitLog {
    pub(crate) fn new(log: Option<Arc<ChangeLog>>) -> Self {
        Self { log, noted: Noted::default() }
    }

    /// Notes the stored values of the next path.
    pub(crate) fn note(&mut self, key: &[u8], old: Option<&[u8]>, new: Option<&Value>) {
        let Some(log) = &self.log else { return };
        let new = new.map(|value| &value.as_bytes()[..]);
        if old == new {
            return;
        }
        let parts = [key, old.unwrap_or_default(), new.unwrap_or_default()];
        // The diff of the ranges reports a damaged value.
        let is_damaged = old.is_some_and(|old| data(old).is_err());
        if is_damaged || !log.admits(parts.iter().map(|part| part.len()).sum()) {
            log.is_abandoned.store(true, Ordering::Relaxed);
            *self = Self::new(None);
            return;
        }
        let Noted { bytes, places } = &mut self.noted;
        let [key, old, new] = parts.map(|part| {
            bytes.extend_from_slice(part);
            bytes.len() - part.len()
        });
        places.push(ChangeOffsets { key, old, new, end: bytes.len() });
    }

    /// Hands the unit's changes to the log.
    pub(crate) fn finish(self) {
        if let Some(log) = self.log {
            log.units.lock().push(self.noted);
        }
    }
}
