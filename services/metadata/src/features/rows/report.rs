//! The result of a diff, from its plan and from what the decoder has found.

use braid_preview as preview;
use braid_wire::{ColumnDiff, ColumnSummary, Row, RowChange, RowDiff, RowSource};

use super::plan::{Plan, obstacles};

/// Returns what a plan tells without reading rows.
pub(super) fn outline(plan: Plan) -> RowDiff {
    let mut diff = RowDiff::default();
    [diff.before, diff.after] = plan
        .sides
        .each_ref()
        .map(|side| Some(RowSource::new(side.format_name()?, side.files.len() as u64, 0_u64)));
    diff.differs = diff.before.is_none() || diff.after.is_none();
    diff.skipped_files = plan.skipped_files;
    diff.not_compared = [plan.not_compared, obstacles(&plan.sides)].concat();
    diff.other_differences = plan.other_differences;
    diff
}

/// Adds what the decoder has found.
pub(super) fn complete(diff: &mut RowDiff, found: preview::RowDiff) {
    diff.differs |= [found.added, found.removed, found.changed] != [0; 3]
        || found.reordered
        || found.columns.iter().any(preview::ColumnDiff::is_redefined);
    for (side, rows) in [(&mut diff.before, found.rows_before), (&mut diff.after, found.rows_after)] {
        if let Some(side) = side {
            side.rows = rows;
        }
    }
    (diff.added, diff.removed, diff.changed) = (found.added, found.removed, found.changed);
    (diff.unchanged, diff.reordered) = (found.unchanged, found.reordered);
    diff.respelled = found.respelled;
    diff.respelled_pairs = found.respelled_pairs;
    diff.columns = found.columns.into_iter().map(column).collect();
    diff.examples = found.examples.into_iter().map(example).collect();
    diff.other_differences.extend(found.other_differences);
    diff.not_compared.extend(found.not_compared);
    diff.notes.extend(found.notes);
}

fn column(found: preview::ColumnDiff) -> ColumnDiff {
    let summary = |column: preview::Column| {
        ColumnSummary::new(column.name, column.kind, column.nulls, column.min, column.max)
    };
    let mut column = ColumnDiff::new(
        found.before.map(summary),
        found.after.map(summary),
        found.is_key,
        found.changed_cells,
    );
    column.respelled_cells = found.respelled_cells;
    column
}

fn example(found: preview::RowChange) -> RowChange {
    let indexes = |found: Vec<usize>| Vec::from_iter(found.into_iter().map(|index| index as u32));
    let mut example =
        RowChange::new(found.before.map(Row::new), found.after.map(Row::new), indexes(found.changed));
    example.respelled = indexes(found.respelled);
    example
}

/// Leaves out the examples that make a result larger than `bytes`. Each kind of change gets an equal share.
pub(super) fn fit(diff: &mut RowDiff, bytes: usize) {
    let columns = diff.columns.iter().flat_map(|column| column.before.iter().chain(&column.after));
    let fixed: usize = columns
        .map(|column| 32 + column.name.len() + column.kind.len() + column.min.len() + column.max.len())
        .sum();
    let (share, count, mut used) = (bytes.saturating_sub(fixed) / 3, diff.examples.len(), [0; 4]);
    diff.examples.retain(|example| {
        let cells = example.before.iter().chain(&example.after).flat_map(|row| &row.cells);
        let used =
            &mut used[2 * usize::from(example.before.is_some()) + usize::from(example.after.is_some())];
        *used += cells.map(|cell| 8 + cell.as_ref().map_or(0, String::len)).sum::<usize>();
        *used <= share
    });
    if diff.examples.len() < count {
        diff.notes.push(format!("Only {} of {count} examples fit into the result.", diff.examples.len()));
    }
}
