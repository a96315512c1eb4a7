//! Where key ranges and parts are cut, and which files a part gets. Nothing here does I/O.

use braid_kv::KeyRange;
use bytes::Bytes;

use crate::part::{self, Changes, PART_BYTES, PART_ROWS, Row};

/// Maximum number of files of a part. A restore and the next backup read them all.
const MOST_FILES: usize = 6;

/// The sizes at which new parts and indexes end.
#[derive(Clone, Copy)]
pub(crate) struct Sizes {
    pub(crate) part_rows: usize,
    pub(crate) part_bytes: usize,
    pub(crate) index_parts: usize,
}

impl Default for Sizes {
    fn default() -> Self {
        Self { part_rows: PART_ROWS, part_bytes: PART_BYTES, index_parts: 256 }
    }
}

impl Sizes {
    /// Returns the sizes to which an earlier part may grow, so that a few new rows do not move its end.
    pub(super) fn grown(self) -> Self {
        Self { part_rows: self.part_rows * 3 / 2, part_bytes: self.part_bytes * 3 / 2, ..self }
    }

    /// Returns whether neighbours with this content together should become one part.
    pub(super) fn is_tiny(self, rows: u64, size: u64) -> bool {
        rows <= self.part_rows as u64 / 16 && size <= self.part_bytes as u64 / 16
    }

    /// Returns how many of these rows a part takes.
    pub(super) fn fitting(self, rows: &[Row]) -> usize {
        let mut size = 0;
        let last = rows.iter().position(|(key, value)| {
            size += key.len() + value.len();
            size >= self.part_bytes
        });
        last.map_or(rows.len(), |last| last + 1).min(self.part_rows)
    }
}

/// Returns how many of its `earlier` files a part with these rows keeps, and the changes on top of those.
pub(super) fn reuse(earlier: &[Changes], rows: &[Row]) -> (usize, Changes) {
    let on_top_of = |kept: usize| (kept, Changes::between(&part::rows_of(&earlier[..kept]), rows));
    // Replaced and deleted rows may add half to what a part stores.
    let is_worthwhile = |(kept, changes): &(usize, Changes)| {
        let stored: usize = earlier[..*kept].iter().chain([changes]).map(Changes::size).sum();
        changes.is_empty() || (*kept < MOST_FILES && stored <= part::size(rows) * 3 / 2)
    };
    let choices = [earlier.len(), earlier.len().min(1)];
    choices.into_iter().map(on_top_of).find(is_worthwhile).unwrap_or_else(|| on_top_of(0))
}

/// Returns the ranges of all keys that are in none of these.
pub(super) fn complement(mut ranges: Vec<KeyRange>) -> Vec<KeyRange> {
    ranges.sort_by(|one, other| one.start.cmp(&other.start));
    let mut gaps = Vec::new();
    let mut from = Bytes::new();
    for range in ranges {
        if from < range.start {
            gaps.push(KeyRange::new(from.clone(), range.start));
        }
        if range.end.is_empty() {
            return gaps;
        }
        from = from.max(range.end);
    }
    gaps.push(KeyRange::new(from, Bytes::new()));
    gaps
}

/// Returns a key above `first` and not above `last`, about halfway; `None` if they are equal.
pub(super) fn midpoint(first: &[u8], last: &[u8]) -> Option<Vec<u8>> {
    let common = first.iter().zip(last).take_while(|(one, other)| one == other).count();
    let high = *last.get(common)?;
    let low = first.get(common).copied().unwrap_or(0);
    Some([&last[..common], &[high - (high - low) / 2]].concat())
}
