//! The order of the merged rows, and which rows must be read for each.

use super::index::Index;
use super::links::{Links, NumberSet};
use super::{BASE, DESTINATION, SIDES, SOURCE, other};

/// What becomes of one key, or of one row of a repeated key.
pub(super) struct Step {
    pub(super) kind: StepKind,
    /// The rows that must be read.
    pub(super) rows: [Option<u32>; 3],
}

#[derive(Clone, Copy)]
pub(super) enum StepKind {
    /// Neither side has touched the row.
    Copy,
    /// One side has deleted the row, and the other has not touched it.
    Remove { deleter: usize },
    /// The cells decide. `base` is a version that has the row as the base has it.
    Combine { base: Option<usize> },
    /// A row of a repeated key, which is written if its side has won the key.
    Repeat { is_won: bool },
}

pub(super) struct Order<'a> {
    pub(super) index: &'a Index,
    lead: usize,
    /// For the base and the side that follows, the row of each key that is not repeated.
    rows_of_keys: [Links; 3],
    repeats_of_source: NumberSet,
}

impl<'a> Order<'a> {
    pub(super) fn new(index: &'a Index, repeats_of_source: NumberSet) -> Self {
        let lead = choose_lead(|side| is_reordered(index, side));
        let mut rows_of_keys: [Links; 3] = Default::default();
        for version in [BASE, other(lead)] {
            for row in 0..index.row_counts[version] {
                let key = index.key_at(version, row);
                if !index.repeated.contains(key) {
                    rows_of_keys[version].insert(key, row);
                }
            }
        }
        Self { index, lead, rows_of_keys, repeats_of_source }
    }

    pub(super) fn memory(&self) -> usize {
        let links: usize = self.rows_of_keys.iter().map(Links::memory).sum();
        self.index.memory() + links + self.repeats_of_source.memory()
    }

    pub(super) fn is_order_of_source_lost(&self) -> bool {
        let keys = list_keys_of_base(self.index, DESTINATION);
        self.lead == DESTINATION
            && is_reordered(self.index, SOURCE)
            && !keys.filter_map(|key| self.rows_of_keys[SOURCE].get(key)).is_sorted()
    }

    pub(super) fn for_each_step<E>(&self, mut take: impl FnMut(&Step) -> Result<(), E>) -> Result<(), E> {
        let (index, lead, follower) = (self.index, self.lead, other(self.lead));
        interleave(
            [index.row_counts[lead], index.row_counts[follower]],
            |row| self.rows_of_keys[follower].get(index.key_at(lead, row)),
            |row| {
                let key = index.key_at(follower, row);
                index.keys[lead].contains(key) && !index.repeated.contains(key)
            },
            |leading, following| {
                let mut rows = [None; 3];
                (rows[lead], rows[follower]) = (leading, following);
                take(&self.plan_step(rows))
            },
        )
    }

    fn plan_step(&self, mut rows: [Option<u32>; 3]) -> Step {
        let index = self.index;
        let side = if rows[self.lead].is_some() { self.lead } else { other(self.lead) };
        let key = index.key_at(side, rows[side].expect("a side has the row"));
        if index.repeated.contains(key) {
            let is_won = self.repeats_of_source.contains(key) == (side == SOURCE);
            return Step { kind: StepKind::Repeat { is_won }, rows };
        }
        let is_untouched = |side: usize| index.untouched[side].contains(key);
        let kind = if is_untouched(side) && is_untouched(other(side)) {
            rows[other(side)] = None;
            StepKind::Copy
        } else if is_untouched(side) && rows[other(side)].is_none() {
            rows[side] = None;
            StepKind::Remove { deleter: other(side) }
        } else if let Some(untouched) = SIDES.into_iter().find(|side| is_untouched(*side)) {
            StepKind::Combine { base: Some(untouched) }
        } else {
            rows[BASE] = self.rows_of_keys[BASE].get(key);
            StepKind::Combine { base: rows[BASE].map(|_| BASE) }
        };
        Step { kind, rows }
    }
}

/// The keys of the base are numbered in its order.
fn is_reordered(index: &Index, side: usize) -> bool {
    !list_keys_of_base(index, side).is_sorted()
}

/// Returns the keys of a side that the base has too, without repeated ones.
fn list_keys_of_base(index: &Index, side: usize) -> impl Iterator<Item = u32> {
    let keys = (0..index.row_counts[side]).map(move |row| index.key_at(side, row));
    keys.filter(|key| index.keys[BASE].contains(*key) && !index.repeated.contains(*key))
}

/// The destination leads, unless only the source has changed the order.
pub(super) fn choose_lead(is_reordered: impl Fn(usize) -> bool) -> usize {
    if is_reordered(SOURCE) && !is_reordered(DESTINATION) { SOURCE } else { DESTINATION }
}

/// Visits the items of two lists in the order of the first, which leads. An item that both have is visited once, with both its places.
///
/// An item of the second list alone follows the last shared item before it, and what the first list alone has there. Items at the end
/// of the second list stay at the end.
pub(super) fn interleave<E>(
    [leading, following]: [u32; 2],
    find_twin: impl Fn(u32) -> Option<u32>,
    has_twin: impl Fn(u32) -> bool,
    mut visit: impl FnMut(Option<u32>, Option<u32>) -> Result<(), E>,
) -> Result<(), E> {
    let tail = (0..following).rfind(|place| has_twin(*place)).map_or(0, |last| last + 1);
    let list_unshared = |start: u32| (start..tail).take_while(|place| !has_twin(*place));
    let mut next = 0;
    for place in 0..leading {
        let twin = find_twin(place);
        if let Some(twin) = twin {
            if twin != next {
                list_unshared(next).try_for_each(|place| visit(None, Some(place)))?;
            }
            next = twin + 1;
        }
        visit(Some(place), twin)?;
    }
    list_unshared(next).chain(tail..following).try_for_each(|place| visit(None, Some(place)))
}
