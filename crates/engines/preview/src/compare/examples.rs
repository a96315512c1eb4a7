//! The first rows that differ, with their cells as text.

use std::collections::{BTreeSet, HashMap};

use super::matching::{FirstRows, Pair};
use super::{AFTER, BEFORE, Comparison, on_both_sides};
use crate::diff::{excerpts, hidden_change};
use crate::row_diff::{RowChange, RowDiff};
use crate::rows::Result;
use crate::sentences::Sentences;
use crate::table::{CELLS_BYTES, cells_bytes};

/// The most cells that a side has in the examples of one kind.
const MAX_CELLS: usize = 25_000;

/// The positions of an example before and after.
type Positions = [Option<u32>; 2];
/// The index of an example, and that of a column.
type ExampleCellIndex = (usize, usize);
/// For each side, the cells of each example.
type Cells = [Vec<Vec<Cell>>; 2];

/// The rows to show, in their order.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Chosen {
    /// Each with the columns in which it differs only in spelling.
    pub(super) changed: Vec<(Pair, Vec<usize>)>,
    /// The removed and the added rows.
    pub(super) alone: [Vec<u32>; 2],
}

impl Chosen {
    pub(super) fn by_position(first: &FirstRows) -> Self {
        Self {
            changed: first.changed.iter().map(|pair| (*pair, Vec::new())).collect(),
            alone: first.alone.each_ref().map(|rows| rows.iter().map(|(position, _)| *position).collect()),
        }
    }
}

#[derive(Clone, Default)]
struct Cell {
    text: Option<String>,
    kind: &'static str,
    hash: u128,
    /// The size of the whole text if `text` is not all of it, and else 0.
    whole_bytes: usize,
}

impl Comparison<'_> {
    pub(super) fn example_limit(&self) -> usize {
        self.job.examples.min(MAX_CELLS.div_ceil(self.columns.len().max(1)))
    }

    pub(super) fn examples(&self, first: &Chosen) -> Result<Vec<RowChange>> {
        let removed = first.alone[BEFORE].iter().map(|position| [Some(*position), None]);
        let added = first.alone[AFTER].iter().map(|position| [None, Some(*position)]);
        let rows: Vec<_> =
            first.changed.iter().map(|(pair, _)| pair.map(Some)).chain(removed).chain(added).collect();
        let mut cells = on_both_sides(|side| self.cells(side, &rows))?;
        let places =
            (0..first.changed.len()).flat_map(|row| (0..self.columns.len()).map(move |column| (row, column)));
        let differs = |&(row, column): &ExampleCellIndex| {
            self.columns[column].is_shared()
                && cells[BEFORE][row][column].hash != cells[AFTER][row][column].hash
        };
        let changed: Vec<_> = places.filter(differs).collect();
        for long in long_cells(&changed, &cells, self.memory() / 4) {
            self.cut_around_changes(&long, &rows, &mut cells)?;
        }
        changed.iter().for_each(|place| tell_apart(*place, &mut cells));

        let mut examples = vec![RowChange::default(); rows.len()];
        for (row, example) in examples.iter_mut().enumerate() {
            [example.before, example.after] = [BEFORE, AFTER].map(|side| {
                rows[row][side].map(|_| cells[side][row].drain(..).map(|cell| cell.text).collect())
            });
        }
        changed.into_iter().for_each(|(row, column)| examples[row].changed.push(column));
        for (example, (_, respelled)) in examples.iter_mut().zip(&first.changed) {
            example.respelled.clone_from(respelled);
        }
        Ok(within_size(examples))
    }

    fn cells(&self, side: usize, rows: &[Positions]) -> Result<Vec<Vec<Cell>>> {
        let columns: Vec<_> =
            (0..self.columns.len()).filter(|column| self.columns[*column].fields[side].is_some()).collect();
        let mut cells = vec![vec![Cell::default(); self.columns.len()]; rows.len()];
        self.fetch(side, rows.iter().map(|row| row[side]), &columns, &mut |row, column, value| {
            let (column, text, whole) = (columns[column], value.to_cell(), value.to_text());
            let whole_bytes = if text.as_ref().is_some_and(|text| *text != whole) { whole.len() } else { 0 };
            cells[row][column] =
                Cell { text, kind: value.kind(), hash: self.columns[column].hasher.hash(value), whole_bytes };
        })?;
        Ok(cells)
    }

    /// Reads long cells again as a whole, and keeps the part where they differ.
    fn cut_around_changes(
        &self,
        places: &[ExampleCellIndex],
        rows: &[Positions],
        cells: &mut Cells,
    ) -> Result<()> {
        let columns = Vec::from_iter(places.iter().map(|(_, column)| *column).collect::<BTreeSet<_>>());
        let examples = Vec::from_iter(places.iter().map(|(row, _)| *row).collect::<BTreeSet<_>>());
        let [old, new] = on_both_sides(|side| {
            let mut texts = vec![String::new(); places.len()];
            self.fetch(
                side,
                examples.iter().map(|row| rows[*row][side]),
                &columns,
                &mut |row, column, value| {
                    if let Ok(index) = places.binary_search(&(examples[row], columns[column])) {
                        texts[index] = value.to_text();
                    }
                },
            )?;
            Ok(texts)
        })?;
        for (index, &(row, column)) in places.iter().enumerate() {
            [cells[BEFORE][row][column].text, cells[AFTER][row][column].text] =
                excerpts(&old[index], &new[index]).map(Some);
        }
        Ok(())
    }
}

/// Returns the changed cells that were cut, in groups whose whole texts fit into the memory.
fn long_cells(changed: &[ExampleCellIndex], cells: &Cells, memory: usize) -> Vec<Vec<ExampleCellIndex>> {
    let (mut groups, mut used): (Vec<Vec<ExampleCellIndex>>, _) = (Vec::new(), 0);
    for &(row, column) in changed {
        let [old, new] = cells.each_ref().map(|side| &side[row][column]);
        let bytes = old.whole_bytes + new.whole_bytes;
        if bytes == 0 || old.text.is_none() || new.text.is_none() {
            continue;
        }
        used += bytes;
        match groups.last_mut() {
            Some(group) if used <= memory => group.push((row, column)),
            _ => {
                groups.push(vec![(row, column)]);
                used = bytes;
            }
        }
    }
    groups
}

/// Adds the types to different values that look the same, such as 1 and "1".
fn tell_apart((row, column): ExampleCellIndex, cells: &mut Cells) {
    let [old, new] = cells.each_mut().map(|side| &mut side[row][column]);
    if old.text == new.text {
        for cell in [old, new] {
            cell.text = cell.text.take().map(|text| format!("{text} ({})", cell.kind));
        }
    }
}

/// Returns sentences on the changed cells of the examples that look as before.
pub(super) fn look_alikes(diff: &RowDiff) -> Vec<String> {
    let mut sentences = Sentences::default();
    for RowChange { before, after, changed, .. } in &diff.examples {
        for &column in changed {
            let [old, new] = [before, after].map(|row| row.as_ref()?[column].as_deref());
            if let Some(change) = old.zip(new).and_then(|(old, new)| hidden_change(old, new)) {
                let name = diff.columns[column].name();
                sentences.add(&format!("A value of '{name}' may look as before, but {change}."));
            }
        }
    }
    sentences.to_vec()
}

/// Gives each kind of example a third of the size of a result, and at least one row.
fn within_size(mut examples: Vec<RowChange>) -> Vec<RowChange> {
    let mut used = HashMap::new();
    examples.retain(|RowChange { before, after, .. }| {
        let used = used.entry((before.is_some(), after.is_some())).or_insert(0);
        let is_first = *used == 0;
        *used += before.iter().chain(after).map(|row| cells_bytes(row)).sum::<usize>();
        is_first || *used <= CELLS_BYTES / 3
    });
    examples
}
