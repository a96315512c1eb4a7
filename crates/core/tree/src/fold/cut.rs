//! Splitting of changes into units, by the ranges that they touch.
//!
//! A unit is either consecutive touched ranges with the changes up to their last key, or changes between or
//! after ranges. Where possible, a unit starts where a range of the new tree would start if nothing before it
//! changed. The ranges between units are untouched.

use std::mem;
use std::ops::Range;

use bytes::Bytes;

use crate::intervals::Ramp;
use crate::pages::Leaves;
use crate::run::Bounds;
use crate::{Change, RangeDescriptor, TreeFormat, key_after};

/// Factor by which a unit's changes may exceed the target size if there is no good place to end the unit.
const MAX_OVERSHOOT: u64 = 4;

/// Changes, and the base ranges that cover their keys.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Cut {
    /// The unit's bounds, where it starts or ends inside a range.
    pub(crate) bounds: Bounds,
    /// Indices of ranges of the base.
    pub(crate) ranges: Range<usize>,
    /// In key order. Contains deletions only for keys within the ranges.
    pub(crate) changes: Vec<Change>,
}

impl Cut {
    fn is_empty(&self) -> bool {
        self.ranges.is_empty() && self.changes.is_empty()
    }
}

fn record_bytes(change: &Change) -> usize {
    change.key.len() + change.value.as_ref().map_or(0, |value| value.as_bytes().len())
}

/// Returns the approximate size of a change in memory, in bytes.
pub(super) fn memory_bytes(change: &Change) -> u64 {
    (record_bytes(change) + size_of::<Change>()) as u64
}

/// Takes changes in key order and returns units.
pub(crate) struct Cutter {
    /// It must have the leaves of the bounds, and of each change that is pushed.
    pub(super) base: Leaves,
    format: TreeFormat,
    /// The exclusive upper bound of the folded keys, if any.
    until: Option<Bytes>,
    ramp: Ramp,
    unit: Cut,
    /// Bytes of the unit's ranges.
    range_bytes: u64,
    /// Bytes of its changes.
    change_bytes: u64,
    /// Bytes since the last range boundary in the unit's output, if the changes alone determine that.
    since_boundary: Option<u64>,
    /// Whether the last change lies after the unit's ranges.
    is_behind: bool,
}

impl Cutter {
    /// Creates a cutter for changes to `base` within `bounds`, with unit sizes from `ramp`. A range that a
    /// bound cuts is always part of a unit, even if unchanged, because its keys beyond the bound may change.
    pub(crate) fn new(base: Leaves, format: TreeFormat, ramp: Ramp, bounds: Bounds) -> Self {
        let Bounds { from, until } = bounds;
        let first = from.as_ref().map_or(0, |from| base.position(from));
        let mut cutter = Self {
            base,
            format,
            until,
            ramp,
            unit: Cut { ranges: first..first, ..Cut::default() },
            range_bytes: 0,
            change_bytes: 0,
            since_boundary: Some(0),
            is_behind: false,
        };
        if let Some(range) = cutter.base.get(first).cloned()
            && from.as_ref().is_some_and(|from| range.min_key < from)
        {
            cutter.unit.bounds.from = from;
            cutter.include(first, &range);
        }
        cutter
    }

    /// Takes the next change. Returns a unit if one ends before that change.
    pub(crate) fn push(&mut self, change: Change) -> Option<Cut> {
        let at = self.position(&change);
        let is_inside = self.base.get(at).is_some_and(|range| range.min_key <= change.key);
        if !is_inside && change.value.is_none() {
            return None;
        }
        let done = self.end_before(at);
        self.add(change, at, is_inside);
        done
    }

    /// Returns the remaining unit, and the range that the bounds cut if it is not part of that unit.
    pub(crate) fn finish(&mut self) -> Vec<Cut> {
        self.go_on_to_next_range();
        let mut rest: Vec<Cut> =
            (!self.unit.is_empty()).then(|| mem::take(&mut self.unit)).into_iter().collect();
        if let Some(until) = self.until.take()
            && let at = self.base.position(&until)
            && self.base.get(at).is_some_and(|range| range.min_key < until)
        {
            match rest.last_mut().filter(|unit| unit.ranges.end > at) {
                Some(unit) => unit.bounds.until = Some(until),
                None => {
                    let bounds = Bounds { from: None, until: Some(until) };
                    rest.push(Cut { bounds, ranges: at..at + 1, changes: Vec::new() });
                }
            }
        }
        rest
    }

    /// Returns the index of the first range that does not lie before the change.
    fn position(&self, change: &Change) -> usize {
        let nearest = self.unit.ranges.end.saturating_sub(1);
        // Usually this is the range of the previous change.
        match self.base.get(nearest) {
            Some(range) if change.key <= range.max_key => nearest,
            _ => self.base.position(&change.key),
        }
    }

    /// Ends the unit if a change in or before the range at `at` should not be part of it.
    fn end_before(&mut self, at: usize) -> Option<Cut> {
        if self.unit.is_empty() {
            self.begin(at);
            return None;
        }
        if at > self.unit.ranges.end {
            self.go_on_to_next_range();
            return Some(self.end(at));
        }
        let is_full = self.range_bytes + self.change_bytes >= self.ramp.size();
        let is_long = self.change_bytes >= self.ramp.size().saturating_mul(MAX_OVERSHOOT);
        if at < self.unit.ranges.end {
            return is_long.then(|| self.split(at));
        }
        let at_boundary = match self.is_behind {
            true => self.since_boundary == Some(0),
            // Usually the base range still ends at a boundary, unless it ended only because the tree did.
            false => at < self.base.len(),
        };
        ((is_full && at_boundary) || is_long).then(|| self.end(at))
    }

    /// Starts a unit at or before the range at `at`.
    fn begin(&mut self, at: usize) {
        let first = self.unit.ranges.end;
        self.unit.ranges = at..at;
        self.since_boundary = Some(0);
        // Keys after the tree's last range belong in that range if it ended only because the tree did.
        if at == self.base.len()
            && first < at
            && let last = &self.base[at - 1]
            && !self.format.is_closed(last)
        {
            self.unit.ranges = at - 1..at;
            self.range_bytes = last.size;
            self.since_boundary = Some(last.size);
            self.is_behind = true;
        }
    }

    /// Ends the unit ahead of a change in or before the range at `at`.
    fn end(&mut self, at: usize) -> Cut {
        let done = mem::take(&mut self.unit);
        self.unit.ranges = done.ranges.end..done.ranges.end;
        self.ramp.step();
        (self.range_bytes, self.change_bytes) = (0, 0);
        self.is_behind = false;
        self.begin(at);
        done
    }

    /// Ends the unit inside a range, after the last change.
    fn split(&mut self, at: usize) -> Cut {
        let behind = self.unit.changes.last().map(|change| key_after(&change.key));
        let mut done = self.end(at);
        done.bounds.until.clone_from(&behind);
        self.unit.bounds.from = behind;
        let range = self.base[at].clone();
        self.include(at, &range);
        done
    }

    fn add(&mut self, change: Change, at: usize, is_inside: bool) {
        let record = record_bytes(&change);
        self.change_bytes += memory_bytes(&change);
        self.is_behind = !is_inside && at == self.unit.ranges.end;
        if is_inside && at == self.unit.ranges.end {
            let range = self.base[at].clone();
            self.include(at, &range);
        }
        if let Some(size) = &mut self.since_boundary {
            *size += record as u64;
            if self.format.ends_after(*size, &change.key) {
                *size = 0;
            }
        }
        self.unit.changes.push(change);
    }

    fn include(&mut self, at: usize, range: &RangeDescriptor) {
        self.unit.ranges.end = at + 1;
        self.range_bytes += range.size;
        self.since_boundary = None;
    }

    /// Extends the unit to the next range if records inserted before that range run on into it.
    fn go_on_to_next_range(&mut self) {
        if self.is_behind
            && self.since_boundary != Some(0)
            && let Some(next) = self.base.get(self.unit.ranges.end)
            && self.until.as_ref().is_none_or(|until| next.min_key < until)
        {
            self.unit.ranges.end += 1;
        }
    }
}
