//! Matches the fingerprints of two sides within a limit of memory.
//!
//! Both sides are walked together. Equal rows at both cursors cancel at once, and any other row waits in a table for its match. So
//! sides in the same order take memory only for their differences.

use std::collections::hash_map::Entry;
use std::collections::{BTreeSet, HashMap};
use std::hash::{BuildHasherDefault, Hasher};

use super::cells::ROW_BYTES;
use super::fingerprints::Fingerprint;
use super::{AFTER, BEFORE};
use crate::row_diff::RowDiff;
use crate::sentences::counted;

/// The most rows of a side.
pub(super) const MAX_ROWS: u64 = i32::MAX as u64;
const PARTITIONS: usize = 256;
/// The most unchanged rows that are shown.
const UNCHANGED_EXAMPLES: usize = 5;
/// The memory is measured each time that this many more rows have come to wait.
const MEASURE_EVERY: u64 = 512;

/// The positions of a changed row before and after.
pub(super) type Pair = [u32; 2];

/// Equal rows of one side that have no match yet.
#[derive(Clone, Copy)]
struct Waiting {
    /// The position of one of them.
    position: u32,
    /// Their number, negative for the side before.
    count: i32,
}

impl Waiting {
    fn side(self) -> usize {
        if self.count < 0 { BEFORE } else { AFTER }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum State {
    #[default]
    Active,
    Postponed,
    TooLarge,
    Counted,
}

#[derive(Default)]
struct Partition {
    state: State,
    waiting: HashMap<Fingerprint, Waiting, BuildHasherDefault<Prehashed>>,
    unchanged: u64,
}

impl Partition {
    fn bytes(&self) -> usize {
        let slots =
            if self.waiting.capacity() == 0 { 0 } else { self.waiting.capacity().next_power_of_two() };
        slots * (size_of::<(Fingerprint, Waiting)>() + 1)
    }

    fn close(&mut self, state: State) -> Self {
        std::mem::replace(self, Self { state, ..Self::default() })
    }
}

/// The first rows of each kind.
#[derive(Default)]
pub(super) struct FirstRows {
    limit: usize,
    pub(super) changed: BTreeSet<Pair>,
    /// The removed and the added rows: a position, and a number that tells equal rows apart.
    pub(super) alone: [BTreeSet<(u32, u32)>; 2],
}

/// Keeps the least items, and returns whether this is one of them.
fn keep_least<T: Ord>(items: &mut BTreeSet<T>, limit: usize, item: T) -> bool {
    let is_kept =
        items.len() < limit || (items.last().is_some_and(|last| item < *last) && items.pop_last().is_some());
    is_kept && items.insert(item)
}

#[derive(Default)]
pub(super) struct Matching {
    memory: usize,
    /// If not, each row is removed or added, which takes no memory.
    can_match: bool,
    has_key: bool,
    partitions: Vec<Partition>,
    pub(super) first: FirstRows,
    /// The numbers of removed and added rows.
    alone: [u64; 2],
    /// Their positions, as long as the memory suffices to compare them all.
    alone_positions: [Vec<u32>; 2],
    /// The number of rows that had to wait.
    waited: u64,
    first_matches: Vec<Pair>,
    last_match: Pair,
    has_crossing_matches: bool,
    ambiguous_keys: u64,
}

impl Matching {
    pub(super) fn new(memory: usize, examples: usize, can_match: bool, has_key: bool) -> Self {
        let partitions = (0..PARTITIONS).map(|_| Partition::default()).collect();
        Self {
            memory,
            can_match,
            has_key,
            partitions,
            first: FirstRows { limit: examples, ..FirstRows::default() },
            ..Self::default()
        }
    }

    pub(super) fn is_done(&self) -> bool {
        !self.has(State::Active)
    }

    fn has(&self, state: State) -> bool {
        self.partitions.iter().any(|partition| partition.state == state)
    }

    fn partition(&mut self, fingerprint: Fingerprint) -> &mut Partition {
        &mut self.partitions[fingerprint.key as usize % PARTITIONS]
    }

    /// Takes all rows of both sides.
    pub(super) fn pass(&mut self, sides: [impl Iterator<Item = Fingerprint>; 2]) {
        let mut sides = sides.map(|side| side.zip(0_u32..));
        let mut next = |this: &mut Self, side: usize| {
            sides[side].find(|(row, _)| this.partition(*row).state == State::Active)
        };
        let (mut heads, mut side) = ([next(self, BEFORE), next(self, AFTER)], BEFORE);
        self.last_match = [0; 2];
        loop {
            match heads {
                [None, None] => return,
                [Some((old, before)), Some((new, after))] if old == new && self.can_match => {
                    self.matched(old, [before, after]);
                    heads = [next(self, BEFORE), next(self, AFTER)];
                }
                _ => {
                    // A side whose row was waited for is behind, so it goes on until the cursors meet again.
                    let is_behind = heads[side].is_some_and(|(row, position)| {
                        heads[side] = next(self, side);
                        self.offer(side, row, position)
                    });
                    side = if is_behind { side } else { 1 - side };
                }
            }
        }
    }

    #[inline]
    fn matched(&mut self, row: Fingerprint, pair: Pair) {
        self.partition(row).unchanged += 1;
        self.has_crossing_matches |=
            pair[BEFORE] < self.last_match[BEFORE] || pair[AFTER] < self.last_match[AFTER];
        self.last_match = pair;
        if self.first_matches.len() < UNCHANGED_EXAMPLES {
            self.first_matches.push(pair);
        }
    }

    /// Returns some unchanged rows in the place of changed ones.
    pub(super) fn first_unchanged(&self) -> FirstRows {
        let changed = self.first_matches.iter().copied().take(self.first.limit).collect();
        FirstRows { changed, ..FirstRows::default() }
    }

    /// Returns whether an equal row of the other side was waiting. If not, this one waits.
    fn offer(&mut self, side: usize, row: Fingerprint, position: u32) -> bool {
        let new = Waiting { position, count: if side == BEFORE { -1 } else { 1 } };
        if !self.can_match {
            self.count_alone(new);
            return false;
        }
        let mut known = match self.partition(row).waiting.entry(row) {
            Entry::Occupied(known) => known,
            Entry::Vacant(place) => {
                place.insert(new);
                self.waited += 1;
                if self.waited.is_multiple_of(MEASURE_EVERY) {
                    self.make_room();
                }
                return false;
            }
        };
        let other = *known.get();
        known.get_mut().count += new.count;
        if known.get().count == 0 {
            known.remove();
        }
        if other.side() != side {
            self.matched(
                row,
                if side == BEFORE { [position, other.position] } else { [other.position, position] },
            );
        }
        other.side() != side
    }

    /// Gives up the largest partitions. One may take half of the memory, since growing and sorting it take as much again.
    fn make_room(&mut self) {
        let mut total: usize = self.partitions.iter().map(Partition::bytes).sum();
        while let Some(largest) = self.partitions.iter_mut().max_by_key(|partition| partition.bytes()) {
            let bytes = largest.bytes();
            if total + bytes <= self.memory {
                return;
            }
            largest.close(match largest.state {
                State::Active if bytes > self.memory / 2 => State::TooLarge,
                State::Active => State::Postponed,
                closed => closed,
            });
            total -= bytes;
        }
    }

    /// Adds the partitions that this pass completed to the counts. Returns their changed rows in order.
    pub(super) fn finish_pass(&mut self, diff: &mut RowDiff) -> Vec<Pair> {
        let mut changed = Vec::new();
        for index in 0..PARTITIONS {
            match self.partitions[index].state {
                State::Active => {
                    let partition = self.partitions[index].close(State::Counted);
                    diff.unchanged += partition.unchanged;
                    self.pair_by_key(partition, &mut changed);
                }
                State::Postponed => self.partitions[index] = Partition::default(),
                State::TooLarge | State::Counted => {}
            }
        }
        diff.changed += changed.len() as u64;
        [diff.removed, diff.added] = self.alone;
        changed.sort_unstable();
        for pair in changed.iter().take(self.first.limit) {
            keep_least(&mut self.first.changed, self.first.limit, *pair);
        }
        changed
    }

    fn pair_by_key(&mut self, partition: Partition, changed: &mut Vec<Pair>) {
        if !self.has_key {
            return partition.waiting.into_values().for_each(|rows| self.count_alone(rows));
        }
        let mut left: Vec<_> = partition.waiting.into_iter().map(|(row, rows)| (row.key, rows)).collect();
        left.sort_unstable_by_key(|(key, rows)| (*key, rows.count));
        for of_key in left.chunk_by(|a, b| a.0 == b.0) {
            if let [(_, before @ Waiting { count: -1, .. }), (_, after @ Waiting { count: 1, .. })] = of_key {
                changed.push([before.position, after.position]);
            } else {
                self.ambiguous_keys += u64::from(of_key[0].1.side() != of_key[of_key.len() - 1].1.side());
                of_key.iter().for_each(|(_, rows)| self.count_alone(*rows));
            }
        }
    }

    fn count_alone(&mut self, rows: Waiting) {
        self.alone[rows.side()] += u64::from(rows.count.unsigned_abs());
        if self.can_match && self.can_keep_alone() {
            let copies = std::iter::repeat_n(rows.position, rows.count.unsigned_abs() as usize);
            self.alone_positions[rows.side()].extend(copies);
        }
        for copy in 0..rows.count.unsigned_abs() {
            if !keep_least(&mut self.first.alone[rows.side()], self.first.limit, (rows.position, copy)) {
                break;
            }
        }
    }

    fn can_keep_alone(&self) -> bool {
        self.alone.iter().sum::<u64>() <= (2 * self.memory / ROW_BYTES) as u64
    }

    /// Returns the positions of all removed and added rows; `None` if they are too many.
    pub(super) fn alone_positions(&self) -> Option<&[Vec<u32>; 2]> {
        self.can_keep_alone().then_some(&self.alone_positions)
    }

    /// Adds what the counts do not tell.
    pub(super) fn explain(&self, diff: &mut RowDiff) {
        if self.has_key && self.has(State::TooLarge) {
            diff.notes.push(
                "Many rows with one key take too much memory. Choose a key that tells rows apart, or none."
                    .to_owned(),
            );
        }
        if self.ambiguous_keys > 0 {
            diff.notes.push(format!(
                "The key is not unique. For {}, several rows of one side differ, and these count as removed and added.",
                counted(self.ambiguous_keys, "key value")
            ));
        }
        if self.waited > 0 && [diff.rows_before, diff.rows_after] == [diff.unchanged; 2] {
            diff.other_differences.push("The rows are in another order.".to_owned());
        } else if self.has_crossing_matches {
            diff.notes.push(
                "The order of the rows may differ too. A row that only moved counts as unchanged.".to_owned(),
            );
        }
    }
}

/// Takes the last word of a fingerprint as its hash, which is random already.
#[derive(Default)]
struct Prehashed(u64);

impl Hasher for Prehashed {
    fn write(&mut self, bytes: &[u8]) {
        self.0 = bytes.last_chunk().map_or(0, |word| u64::from_ne_bytes(*word));
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
