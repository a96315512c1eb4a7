//! Finds the changed cells of pairs of rows, and how each has changed.
//!
//! A first reading keeps a digest of each cell. Only cells whose digests resemble each other are read again, for their texts.

use super::matching::Pair;
use super::tally::Tally;
use super::{AFTER, BEFORE, Comparison, on_both_sides};
use crate::rows::Result;
use crate::spelling::{Sketch, Texts, Verdict};
use crate::value::Value;

/// The memory of a row beside that of its cells.
pub(super) const ROW_BYTES: usize = 128;

/// A cell that is not null. The default is one that is.
#[derive(Clone, Copy, Default)]
struct Digest {
    hash: u64,
    /// The index of its pair.
    row: u32,
    sketch: Sketch,
}

/// The cells of one column on one side.
#[derive(Clone, Default)]
struct Digests {
    cells: Vec<Digest>,
    /// The size of the longest text that has a sketch.
    longest: usize,
}

/// A changed cell: the index of its column in the diff, and that of its pair.
type ChangedCellIndex = (u32, u32);

/// The changed cells that may not be edits, in order, and the most bytes that the two texts of one have.
#[derive(Default)]
struct Resembling {
    places: Vec<ChangedCellIndex>,
    longest: usize,
}

impl Comparison<'_> {
    pub(super) fn compare_cells(&self, pairs: &[Pair], columns: &[usize], tally: &mut Tally) -> Result<()> {
        let cells: usize = self.sides.iter().map(|side| side.width().min(columns.len())).sum();
        let rows_at_once = self.memory() / (ROW_BYTES + cells * size_of::<Digest>());
        for pairs in pairs.chunks(rows_at_once.max(1)) {
            tally.begin(pairs.len());
            let Resembling { places, longest } = self.count_edits(pairs, columns, tally)?;
            let cells_at_once = self.memory() * 3 / 4 / (longest + 2 * Texts::ENTRY_BYTES);
            for places in places.chunks(cells_at_once.max(1)) {
                self.judge(pairs, places, tally)?;
            }
            tally.finish(pairs);
        }
        Ok(())
    }

    /// Counts the cells that are plainly edited, and returns the other changed ones.
    fn count_edits(&self, pairs: &[Pair], columns: &[usize], tally: &mut Tally) -> Result<Resembling> {
        let [before, after] = on_both_sides(|side| self.digests(side, pairs, columns))?;
        let mut resembling = Resembling::default();
        let mut unmatched = vec![Digest::default(); pairs.len()];
        for ((column, before), after) in columns.iter().zip(before).zip(after) {
            before.cells.iter().for_each(|old| unmatched[old.row as usize] = *old);
            for new in after.cells {
                let old = std::mem::take(&mut unmatched[new.row as usize]);
                if old.hash == new.hash {
                    continue;
                }
                if old.sketch.resembles(new.sketch) {
                    resembling.places.push((*column as u32, new.row));
                    resembling.longest = resembling.longest.max(before.longest + after.longest);
                } else {
                    tally.add_edit(*column, new.row);
                }
            }
            for old in before.cells {
                if std::mem::take(&mut unmatched[old.row as usize]).hash != 0 {
                    tally.add_edit(*column, old.row);
                }
            }
        }
        resembling.places.sort_unstable();
        Ok(resembling)
    }

    fn digests(&self, side: usize, pairs: &[Pair], columns: &[usize]) -> Result<Vec<Digests>> {
        let mut digests = vec![Digests::default(); columns.len()];
        self.fetch(side, pairs.iter().map(|pair| Some(pair[side])), columns, &mut |row, index, value| {
            if value.is_null() {
                return;
            }
            let column = &self.columns[columns[index]];
            let Digests { cells, longest } = &mut digests[index];
            let mut digest =
                Digest { hash: column.hasher.hash(value) as u64, row: row as u32, ..Digest::default() };
            if let Some(written) = column.written(side, value) {
                digest.sketch = written.sketch();
                *longest = written.text.len().max(*longest);
            }
            cells.push(digest);
        })?;
        Ok(digests)
    }

    fn judge(&self, pairs: &[Pair], places: &[ChangedCellIndex], tally: &mut Tally) -> Result<()> {
        let texts = on_both_sides(|side| self.texts(side, pairs, places))?;
        let cell = |index| texts.each_ref().map(|side| side.get(index));
        for (index, (column, _)) in places.iter().enumerate() {
            tally.conventions[*column as usize].learn(&cell(index));
        }
        for (index, &(column, row)) in places.iter().enumerate() {
            let cell = cell(index);
            match tally.conventions[column as usize].judge(&cell) {
                Verdict::Edited => tally.add_edit(column as usize, row),
                verdict => tally.add(column as usize, row, verdict, [&cell[BEFORE].text, &cell[AFTER].text]),
            }
        }
        Ok(())
    }

    fn texts(&self, side: usize, pairs: &[Pair], places: &[ChangedCellIndex]) -> Result<Texts> {
        let of_columns = places.chunk_by(|a, b| a.0 == b.0);
        let columns: Vec<_> = of_columns.map(|places| places[0].0 as usize).collect();
        let mut rows: Vec<_> = places.iter().map(|(_, row)| *row).collect();
        rows.sort_unstable();
        rows.dedup();
        let mut texts = Texts::new(places.len());
        let positions = rows.iter().map(|row| Some(pairs[*row as usize][side]));
        self.fetch(side, positions, &columns, &mut |row, column, value| {
            if let Ok(index) = places.binary_search(&(columns[column] as u32, rows[row]))
                && let Some(written) = self.columns[columns[column]].written(side, value)
            {
                texts.set(index, &written);
            }
        })?;
        Ok(texts)
    }

    /// Reads columns that a side has, at positions in any order. Gives an index into each of the two lists, and the value.
    /// Nulls may be left out.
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
