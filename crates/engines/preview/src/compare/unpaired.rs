//! Finds the removed rows that were added again in another spelling, as happens without a key, or if the key is respelled.
//!
//! They still count as removed and added, but the other rows are shown first.

use super::examples::Chosen;
use super::matching::Pair;
use super::tally::{Rank, Tally};
use super::{AFTER, BEFORE, Comparison, on_both_sides};
use crate::row_diff::RowDiff;
use crate::rows::Result;
use crate::value::Value;

pub(super) const TOO_MANY: &str = "Too many rows were removed and added to tell which of them differ only in spelling. A key can pair them.";

impl Comparison<'_> {
    /// Takes the positions of all removed and added rows. Adds its findings to the diff, and chooses the examples anew.
    pub(super) fn pair_respelled(
        &self,
        alone: &[Vec<u32>; 2],
        diff: &mut RowDiff,
        chosen: &mut Chosen,
    ) -> Result<()> {
        let columns: Vec<_> =
            (0..self.columns.len()).filter(|index| self.columns[*index].is_shared()).collect();
        let hashes = on_both_sides(|side| self.loose_hashes(side, &alone[side], &columns))?;
        let (pairs, strangers) = pair_equal(hashes);
        let mut tally = Tally::new(self.columns.len(), self.example_limit());
        self.compare_cells(&pairs, &columns, &mut tally)?;
        diff.respelled_pairs = tally.respelled;
        diff.notes.extend([tally.losses(&diff.columns), tally.spellings(&diff.columns)].concat());
        for (side, strangers) in strangers.into_iter().enumerate() {
            let paired = tally.first.keys().map(|(rank, pair)| (*rank, pair[side]));
            let mut ranked: Vec<_> =
                strangers.into_iter().map(|row| (Rank::Edited, row)).chain(paired).collect();
            ranked.sort_unstable();
            chosen.alone[side] = ranked.into_iter().take(self.example_limit()).map(|(_, row)| row).collect();
        }
        Ok(())
    }

    /// Returns the hash and the position of each row, in their order.
    fn loose_hashes(&self, side: usize, positions: &[u32], columns: &[usize]) -> Result<Vec<(u64, u32)>> {
        let mut rows: Vec<_> = positions.iter().map(|position| (0_u64, *position)).collect();
        self.fetch(side, positions.iter().copied().map(Some), columns, &mut |row, column, value| {
            let column = &self.columns[columns[column]];
            let loose =
                column.written(side, value).map(|written| Value::Decimal(written.loose_hash().into(), 0));
            rows[row].0 =
                rows[row].0.wrapping_add(column.hasher.hash(loose.as_ref().unwrap_or(value)) as u64);
        })?;
        rows.sort_unstable();
        Ok(rows)
    }
}

/// Returns the pairs of rows with one hash, and the other rows of each side.
fn pair_equal(sides: [Vec<(u64, u32)>; 2]) -> (Vec<Pair>, [Vec<u32>; 2]) {
    let [before, mut after] = sides.map(|side| side.into_iter().peekable());
    let mut pairs = Vec::new();
    let mut strangers = [Vec::new(), Vec::new()];
    for (hash, old) in before {
        while let Some((_, new)) = after.next_if(|(other, _)| *other < hash) {
            strangers[AFTER].push(new);
        }
        match after.next_if(|(other, _)| *other == hash) {
            Some((_, new)) => pairs.push([old, new]),
            None => strangers[BEFORE].push(old),
        }
    }
    strangers[AFTER].extend(after.map(|(_, new)| new));
    pairs.sort_unstable();
    (pairs, strangers)
}
