//! The path-by-path comparison of a three-way merge.

use std::cmp::Ordering;

use crate::intervals::Interval;
use crate::merge_address::with_merged_address;
use crate::merge_entries::merge_entries;
use crate::merge_markers::drops_marker;
use crate::run::{Run, skip_equal, skip_equal_records};
use crate::{DifferenceKind, TreeError, Value};

/// Index of the destination among the three trees. It is first, so that intervals end where its ranges start.
pub(crate) const DEST: usize = 0;
/// Index of the common ancestor.
pub(crate) const BASE: usize = 1;
/// Index of the source.
pub(crate) const SOURCE: usize = 2;

/// Arranges three trees, or per-tree values, by these indices.
pub(crate) fn in_order<T>(base: T, dest: T, source: T) -> [T; 3] {
    [dest, base, source]
}

/// The outcome for a path whose record in the source differs from both the base and the destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Outcome {
    /// The destination did not change the path, so it gets the source's content.
    TakeSource,
    /// The two sides changed only attributes, and different ones, or a directory's marker. The path gets [`Sides::merged`].
    Combine,
    /// The destination changed it to something else.
    Conflict,
    /// The destination's content stays, but it may get the source's address.
    Relocate,
}

/// Three runs positioned at one path.
pub(crate) struct Sides<'a> {
    runs: &'a [Run; 3],
    has: [bool; 3],
}

impl Sides<'_> {
    /// Returns one side's run, if that side has the path.
    pub(crate) fn get(&self, side: usize) -> Option<&Run> {
        self.has[side].then_some(&self.runs[side])
    }

    /// Returns a side that has the path.
    pub(crate) fn any(&self) -> &Run {
        let side = self.has.iter().position(|has| *has).expect("a path is on one side at least");
        &self.runs[side]
    }

    /// Returns how the source differs from the destination.
    pub(crate) fn kind(&self) -> DifferenceKind {
        DifferenceKind::of(self.has[DEST], self.has[SOURCE])
    }

    /// Returns the entry with the attributes of both sides, if they can be combined.
    pub(crate) fn merged(&self) -> Option<Value> {
        merge_entries(self.any().key()?, self.value(BASE).as_ref(), &self.value(DEST)?, &self.value(SOURCE)?)
    }

    /// Returns the value for a path that gets the content of `winner`, with the address that the merge keeps.
    pub(crate) fn addressed(&self, winner: Value) -> Value {
        match (self.value(DEST), self.value(SOURCE)) {
            (Some(dest), Some(source)) => {
                with_merged_address(winner, self.value(BASE).as_ref(), dest, source)
            }
            _ => winner,
        }
    }

    /// Returns whether the destination has the base's record, address included.
    pub(crate) fn is_dest_untouched(&self) -> bool {
        self.same_record(DEST, BASE)
    }

    fn drops_marker(&self) -> bool {
        let Some(key) = self.any().key().filter(|key| key.ends_with(b"/")) else { return false };
        drops_marker(key, [BASE, DEST, SOURCE].map(|side| self.value(side)).each_ref().map(Option::as_ref))
    }

    fn value(&self, side: usize) -> Option<Value> {
        Value::from_bytes(self.get(side)?.value()).ok()
    }

    fn same_record(&self, one: usize, other: usize) -> bool {
        self.get(one).and_then(Run::stored) == self.get(other).and_then(Run::stored)
    }

    fn same(&self, one: usize, other: usize) -> bool {
        self.get(one).map(Run::identity) == self.get(other).map(Run::identity)
    }

    fn outcome(&self) -> Option<Outcome> {
        if self.same(SOURCE, BASE) || self.same(SOURCE, DEST) {
            let is_new = !self.same_record(SOURCE, BASE) && !self.same_record(SOURCE, DEST);
            return (is_new && self.has[DEST]).then_some(Outcome::Relocate);
        }
        match self.same(DEST, BASE) {
            true => Some(Outcome::TakeSource),
            false if self.merged().is_some() || self.drops_marker() => Some(Outcome::Combine),
            false => Some(Outcome::Conflict),
        }
    }
}

/// Calls `step` at each path that the merge must handle, in key order.
pub(crate) fn three_way(
    mut runs: [Run; 3],
    mut step: impl FnMut(Outcome, &Sides<'_>) -> Result<(), TreeError>,
) -> Result<(), TreeError> {
    skip_unchanged(&mut runs)?;
    let [dest, base, source] = &mut runs;
    base.advance()?;
    source.advance()?;
    follow(dest, base, source)?;
    while let Some(has) = at_lowest(&runs) {
        let [dest, base, source] = &mut runs;
        if has == ONLY_DEST {
            if base.key().is_none() && source.key().is_none() {
                return Ok(());
            }
            follow(dest, base, source)?;
            continue;
        }
        let sides = Sides { runs: &runs, has };
        if let Some(outcome) = sides.outcome() {
            step(outcome, &sides)?;
        }
        if has[BASE] && has[SOURCE] {
            skip_unchanged(&mut runs)?;
        }
        for (run, has) in runs.iter_mut().zip(has) {
            if has {
                run.advance()?;
            }
        }
    }
    Ok(())
}

/// A path that only the destination has, which the merge ignores.
const ONLY_DEST: [bool; 3] = [true, false, false];

/// Advances the destination to its first path that is not before those of the other two runs. Earlier paths
/// need no action.
fn follow(dest: &mut Run, base: &Run, source: &Run) -> Result<(), TreeError> {
    let next = match compare_ends(base.key(), source.key()) {
        Ordering::Greater => source.key(),
        _ => base.key(),
    };
    next.map_or(Ok(false), |next| dest.advance_to(next)).map(drop)
}

/// Skips paths that the source did not change. Paths that only the destination has in that span need no
/// action either.
fn skip_unchanged(runs: &mut [Run; 3]) -> Result<(), TreeError> {
    let [_, base, source] = runs;
    skip_equal_records(base, source)?;
    skip_equal(base, source)
}

/// Returns which runs are at the lowest key; `None` if all have ended.
fn at_lowest(runs: &[Run; 3]) -> Option<[bool; 3]> {
    let keys = [runs[0].key(), runs[1].key(), runs[2].key()];
    let (lowest, [first, second]) = match compare_ends(keys[0], keys[1]) {
        Ordering::Less => (keys[0], [true, false]),
        Ordering::Equal => (keys[0], [true, true]),
        Ordering::Greater => (keys[1], [false, true]),
    };
    match compare_ends(lowest, keys[2]) {
        Ordering::Less => Some([first, second, false]),
        Ordering::Equal => lowest.map(|_| [first, second, true]),
        Ordering::Greater => Some([false, false, true]),
    }
}

/// Compares keys. The end of a run sorts after all keys.
fn compare_ends(left: Option<&[u8]>, right: Option<&[u8]>) -> Ordering {
    match (left, right) {
        (Some(left), Some(right)) => left.cmp(right),
        (left, right) => left.is_none().cmp(&right.is_none()),
    }
}

/// Returns whether a merge keeps the destination in an interval: the source is unchanged, or equals the
/// destination.
pub(crate) fn keeps_dest(interval: &Interval<3>) -> bool {
    interval.same(SOURCE, BASE) || interval.same(SOURCE, DEST)
}

/// Returns whether a merge takes the source unchanged in an interval: the destination changed nothing.
pub(crate) fn takes_source(interval: &Interval<3>) -> bool {
    interval.same(DEST, BASE)
}
