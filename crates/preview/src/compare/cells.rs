//! Counts the changed cells of changed rows.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use super::matching::Pair;
use super::{Comparison, on_both_sides};
use crate::row_diff::ColumnDiff;
use crate::rows::Result;
use crate::value::Value;

/// The memory of a changed row beside that of its cells.
const ROW_BYTES: usize = 64;

impl Comparison<'_> {
    pub(super) fn count_cells(&self, changed: &[Pair], counts: &mut [ColumnDiff]) -> Result<()> {
        let can_change = |index: &usize| self.columns[*index].is_shared() && !self.columns[*index].is_key;
        let columns: Vec<_> = (0..self.columns.len()).filter(can_change).collect();
        let rows_at_once = self.memory() / 2 / (ROW_BYTES + columns.len() * size_of::<u64>());
        for pairs in changed.chunks(rows_at_once.max(1)) {
            // Each side folds the hash of its cell in, so equal cells leave 0.
            let cells: Vec<_> = (0..columns.len() * pairs.len()).map(|_| AtomicU64::new(0)).collect();
            on_both_sides(|side| {
                self.fetch(
                    side,
                    pairs.iter().map(|pair| Some(pair[side])),
                    &columns,
                    &mut |row, column, value| {
                        let hash = self.columns[columns[column]].hasher.hash(value);
                        cells[column * pairs.len() + row].fetch_xor(hash as u64, Relaxed);
                    },
                )
            })?;
            for (column, cells) in columns.iter().zip(cells.chunks(pairs.len())) {
                counts[*column].changed_cells +=
                    cells.iter().filter(|cell| cell.load(Relaxed) != 0).count() as u64;
            }
        }
        Ok(())
    }

    /// Reads columns that a side has, at positions in any order. Gives an index into each of the two lists, and the value.
    pub(super) fn fetch(
        &self,
        side: usize,
        positions: impl Iterator<Item = Option<u32>>,
        columns: &[usize],
        on_cell: &mut dyn FnMut(usize, usize, &Value),
    ) -> Result<()> {
        let mut wanted: Vec<_> =
            positions.zip(0_u32..).filter_map(|(position, index)| Some((position?, index))).collect();
        wanted.sort_unstable();
        let groups: Vec<_> = wanted.chunk_by(|a, b| a.0 == b.0).collect();
        let positions: Vec<_> = groups.iter().map(|group| u64::from(group[0].0)).collect();
        let fields: Vec<_> = columns.iter().filter_map(|column| self.columns[*column].fields[side]).collect();
        self.sides[side].fetch(&positions, &fields, &mut |row, column, value| {
            groups[row].iter().for_each(|(_, index)| on_cell(*index as usize, column, value));
        })
    }
}
