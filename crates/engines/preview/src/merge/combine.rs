//! Combines the versions of each row, cell by cell.

use super::cells::{SplitRow, WrittenCell};
use super::columns::{Column, Columns};
use super::conflicts::{Conflicts, name_side, show_row};
use super::index::Index;
use super::order::{Step, StepKind};
use super::output::Output;
use super::versions::Versions;
use super::{BASE, DESTINATION, SIDES, SOURCE, VERSIONS, choose_changed, other};
use crate::job::MergeJob;
use crate::row_merge::{Contribution, MergeOutcome, RowConflictKind};
use crate::rows::{Result, VerbatimRow};
use crate::table::cell;
use crate::value::Hasher;

pub(super) struct Combiner<'a, 'job, 'out> {
    versions: &'a Versions<'a>,
    columns: &'a mut Columns,
    conflicts: &'a mut Conflicts<'job>,
    output: Output<'out>,
    hasher: Hasher,
    /// The number of columns of CSV that are written.
    width: usize,
    row_count: u64,
    contributions: [Contribution; 3],
}

/// The versions of one row.
struct Triple<'r> {
    rows: [Option<&'r VerbatimRow>; 3],
    split: [SplitRow<'r>; 3],
}

impl<'r> Triple<'r> {
    fn new(versions: &Versions, rows: [Option<&'r VerbatimRow>; 3]) -> Self {
        let split = |version: usize| rows[version].map(|row| versions.all[version].split(row));
        Self { rows, split: VERSIONS.map(|version| split(version).unwrap_or_default()) }
    }

    fn cells_in(&self, column: &Column) -> [WrittenCell<'r>; 3] {
        VERSIONS.map(|version| self.split[version].cell_at(column.places[version]))
    }

    /// Returns the side that has a cell in this column, if the other has none.
    fn find_only_side(&self, column: &Column) -> Option<usize> {
        let lacks = |side: usize| self.rows[side].is_none() || !column.is_in[side];
        SIDES.into_iter().find(|side| lacks(other(*side)))
    }

    /// Returns a part of the row that cannot conflict, and the side from which it is.
    fn choose_part(&self, part: fn(&VerbatimRow) -> &[u8]) -> (&'r [u8], usize) {
        let parts = self.rows.map(|row| row.map(part));
        let side = match parts {
            [base, Some(destination), Some(_)] => choose_changed(base.as_ref(), &destination),
            [_, None, _] => SOURCE,
            [_, _, None] => DESTINATION,
        };
        (parts[side].unwrap_or_default(), side)
    }

    fn label_key(&self, versions: &Versions) -> Vec<String> {
        let first = VERSIONS.into_iter().find(|version| self.rows[*version].is_some()).unwrap_or(SOURCE);
        versions.all[first].label_key(&self.split[first])
    }
}

impl<'a, 'job, 'out> Combiner<'a, 'job, 'out> {
    /// Writes what is above the first row.
    pub(super) fn start(
        job: &MergeJob,
        versions: &'a Versions<'a>,
        columns: &'a mut Columns,
        conflicts: &'a mut Conflicts<'job>,
        mut output: Output<'out>,
    ) -> Result<Self> {
        output.push(versions.merge_preambles()?);
        let width = columns.all.iter().filter(|column| columns.is_written(column)).count();
        let hasher = Hasher::new(job.seed, 0);
        let contributions = Default::default();
        let mut combiner =
            Self { versions, columns, conflicts, output, hasher, width, row_count: 0, contributions };
        if versions.all[DESTINATION].header().is_some() {
            combiner.write_header()?;
        }
        Ok(combiner)
    }

    pub(super) fn combine(&mut self, step: &Step, mut rows: [Option<&VerbatimRow>; 3]) -> Result<()> {
        if self.conflicts.has_undecided() {
            self.output.discard();
        }
        match step.kind {
            StepKind::Copy => {
                let row = rows.into_iter().flatten().next().expect("the leading row was read");
                self.row_count += 1;
                self.output.copy_row(row)
            }
            StepKind::Remove { deleter } => {
                self.contributions[deleter].removed += 1;
                Ok(())
            }
            StepKind::Combine { base } => {
                rows[BASE] = base.and_then(|version| rows[version]);
                self.combine_cells(&Triple::new(self.versions, rows), step.kind)
            }
            StepKind::Repeat { .. } => self.combine_cells(&Triple::new(self.versions, rows), step.kind),
        }
    }

    /// Writes what is below the last row.
    pub(super) fn finish(mut self, index: &Index) -> Result<MergeOutcome> {
        self.columns.deletions.iter().for_each(|deletion| self.conflicts.decide_deletion(deletion));
        if self.conflicts.has_undecided() {
            self.output.discard();
        }
        let ends = index.ends.each_ref().map(|end| (&end.gap, end.lacks_last_line_end));
        let side = choose_changed(Some(&ends[BASE]), &ends[DESTINATION]);
        if !index.ends[side].lacks_last_line_end {
            self.write_gap(&index.ends[side].gap, side);
        }
        self.count_the_rest(index);
        self.output.finish()?;
        let [_, destination, source] = self.contributions;
        Ok(MergeOutcome::Merged { rows: self.row_count, destination, source })
    }

    /// Counts the changes that no step shows.
    fn count_the_rest(&mut self, index: &Index) {
        let is_gone = |key: &u32| {
            SIDES.iter().all(|side| !index.keys[*side].contains(*key)) && !index.repeated.contains(*key)
        };
        self.contributions[DESTINATION].removed += (0..index.key_count).filter(is_gone).count() as u64;
        for column in &self.versions.columns {
            match column.is_in {
                [false, true, _] => self.contributions[DESTINATION].added_columns += 1,
                [false, false, _] => self.contributions[SOURCE].added_columns += 1,
                [true, false, false] => self.contributions[DESTINATION].removed_columns += 1,
                [true, _, _] => {}
            }
        }
        for deletion in self.columns.deletions.iter().filter(|deletion| !deletion.is_undone) {
            self.contributions[other(deletion.keeper)].removed_columns += 1;
        }
    }

    fn write_header(&mut self) -> Result<()> {
        let triple = Triple::new(self.versions, self.versions.all.each_ref().map(|version| version.header()));
        let choose = |column: &Column| {
            let names = triple.cells_in(column).map(|cell| cell.bytes);
            let changed = choose_changed(Some(&names[BASE]), &names[DESTINATION]);
            names[triple.find_only_side(column).unwrap_or(changed)]
        };
        let written = self.columns.all.iter().filter(|column| self.columns.is_written(column));
        let cells: Vec<_> = written.map(choose).collect();
        self.write_row(&triple, &cells)
    }

    fn combine_cells(&mut self, triple: &Triple, kind: StepKind) -> Result<()> {
        if self.versions.columns.is_empty() {
            self.columns.align_members(&triple.split);
        }
        // Rows that are not written count too, so that no decision changes the list of conflicts.
        self.note_edits_of_deleted_columns(triple);
        if let StepKind::Repeat { is_won: false } = kind {
            return Ok(());
        }
        if let Some(deleter) = SIDES.into_iter().find(|side| triple.rows[*side].is_none())
            && triple.rows[BASE].is_some()
            && self.is_deleted(triple, deleter)
        {
            self.contributions[deleter].removed += 1;
            return Ok(());
        }
        let (cells, has_changed) = self.choose_cells(triple);
        if let StepKind::Combine { .. } = kind {
            self.count_row(triple, has_changed);
        }
        self.row_count += 1;
        self.write_row(triple, &cells)
    }

    fn note_edits_of_deleted_columns(&mut self, triple: &Triple) {
        let Columns { all, deletions, .. } = &mut *self.columns;
        for column in all.iter() {
            let Some(deletion) = column.deletion.map(|index| &mut deletions[index]) else { continue };
            let cells = triple.cells_in(column);
            let kept = &cells[deletion.keeper];
            if deletion.first_edit.is_none()
                && !kept.is_absent()
                && kept.is_edit_of(&cells[BASE], &self.hasher)
            {
                // The conflict has no key, because it is decided for all rows at once. So its values tell where they are.
                let key = self.versions.all[DESTINATION].key.iter().zip(triple.label_key(self.versions));
                let place = Vec::from_iter(key.map(|(name, value)| format!("{name}={value}"))).join(", ");
                let locate = |value: String| cell(&format!("{place}, {}={value}", column.label));
                deletion.first_edit = Some(cells.map(|written| written.show().map(locate)));
            }
        }
    }

    /// Returns whether a row that one side has deleted stays deleted.
    fn is_deleted(&mut self, triple: &Triple, deleter: usize) -> bool {
        let keeper = other(deleter);
        let is_edited = self.columns.all.iter().filter(|column| column.is_in[keeper]).any(|column| {
            let cells = triple.cells_in(column);
            cells[keeper].is_edit_of(&cells[BASE], &self.hasher)
        });
        let kind = RowConflictKind::DeletedRow(name_side(deleter));
        let show = || triple.rows.map(|row| row.map(show_row));
        !is_edited || self.conflicts.decide(kind, &triple.label_key(self.versions), None, show) == deleter
    }

    /// Returns the bytes of the cells to write, and whether they have a new value from each side.
    fn choose_cells<'r>(&mut self, triple: &Triple<'r>) -> (Vec<&'r [u8]>, [bool; 3]) {
        let mut chosen = Vec::with_capacity(self.columns.all.len());
        let mut has_changed = [false; 3];
        let mut key = None;
        let has_base = triple.rows[BASE].is_some();
        for column in self.columns.all.iter().filter(|column| self.columns.is_written(column)) {
            let cells = triple.cells_in(column);
            let side = triple.find_only_side(column).or_else(|| merge_cell(&cells, has_base, &self.hasher));
            let side = side.unwrap_or_else(|| {
                let kind = if has_base { RowConflictKind::ChangedCell } else { RowConflictKind::AddedCell };
                let key = key.get_or_insert_with(|| triple.label_key(self.versions));
                self.conflicts.decide(kind, key, Some(&column.label), || cells.map(|cell| cell.show()))
            });
            let before = if has_base { BASE } else { DESTINATION };
            let is_given = triple.rows[side].is_some() && column.is_in[side];
            has_changed[side] |= is_given && !cells[side].has_value_of(&cells[before], &self.hasher);
            chosen.push(cells[side].bytes);
        }
        (chosen, has_changed)
    }

    fn count_row(&mut self, triple: &Triple, has_changed: [bool; 3]) {
        let adder =
            SIDES.into_iter().find(|side| triple.rows[BASE].is_none() && triple.rows[*side].is_some());
        for side in SIDES {
            if adder == Some(side) {
                self.contributions[side].added += 1;
            } else if has_changed[side] {
                self.contributions[side].changed += 1;
            }
        }
    }

    fn write_row(&mut self, triple: &Triple, cells: &[&[u8]]) -> Result<()> {
        let (gap, side) = triple.choose_part(VerbatimRow::gap);
        self.write_gap(gap, side);
        match self.versions.all[DESTINATION].delimiter {
            Some(delimiter) => self.output.push_joined(cells.iter().copied(), &[delimiter]),
            None => self.write_object(triple, cells),
        }
        self.output.end_row(triple.choose_part(VerbatimRow::line_end).0)
    }

    /// Writes a line of JSON. It is that of a side if that has just these members.
    fn write_object(&mut self, triple: &Triple, cells: &[&[u8]]) {
        let members = || cells.iter().copied().filter(|member| !member.is_empty());
        let (_, preferred) = triple.choose_part(VerbatimRow::body);
        let sides = [preferred, other(preferred)];
        let is_whole = |side: &usize| triple.split[*side].cells.iter().map(|cell| cell.bytes).eq(members());
        if let Some(row) = sides.into_iter().filter(is_whole).find_map(|side| triple.rows[side]) {
            return self.output.push(row.body());
        }
        let separator = sides.into_iter().find_map(|side| triple.split[side].separator);
        self.output.push(triple.split[preferred].opening);
        self.output.push_joined(members(), separator.unwrap_or(b","));
        self.output.push(triple.split[preferred].closing);
    }

    /// Writes the gap of a side. Its rows of empty cells get the width of the merged file.
    fn write_gap(&mut self, gap: &[u8], side: usize) {
        self.output.begin_line();
        let version = &self.versions.all[side];
        let Some(delimiter) = version.delimiter.filter(|_| version.names.len() != self.width) else {
            return self.output.push(gap);
        };
        for line in gap.split_inclusive(|byte| b"\r\n".contains(byte)) {
            if line.contains(&delimiter) {
                self.output.push(&vec![delimiter; self.width - 1]);
                self.output.push(line.last().filter(|last| b"\r\n".contains(last)).copied().as_slice());
            } else {
                self.output.push(line);
            }
        }
    }
}

/// Returns the side from which to take a cell that both have, or `None` for a conflict.
fn merge_cell(
    [base, destination, source]: &[WrittenCell; 3],
    has_base: bool,
    hasher: &Hasher,
) -> Option<usize> {
    if destination.has_value_of(source, hasher) {
        let is_respelled = has_base && destination.has_value_of(base, hasher);
        Some(choose_changed(is_respelled.then_some(&base.bytes), &destination.bytes))
    } else if !has_base {
        let with_null = if destination.is_absent() { SOURCE } else { DESTINATION };
        (destination.is_void() && source.is_void()).then_some(with_null)
    } else if destination.has_value_of(base, hasher) {
        Some(SOURCE)
    } else if source.has_value_of(base, hasher) {
        Some(DESTINATION)
    } else if base.is_absent() && destination.is_void() != source.is_void() {
        // Both have added a member, and one has left it null, as it would leave a new column of CSV empty.
        Some(if destination.is_void() { SOURCE } else { DESTINATION })
    } else {
        None
    }
}
