//! The result of a comparison.

use braid_wire::{ColumnDiff, ColumnSummary, Row, RowChange, RowDiff};

/// Adds to an outline what a comparison has found, if anything. `limit` is the reason for which it ended early.
pub fn complete(diff: &mut RowDiff, found: Option<crate::RowDiff>, limit: Option<&str>) {
    diff.not_compared.extend(limit.map(|limit| format!("The comparison ended early: {limit}.")));
    let Some(found) = found else { return diff.not_compared.push("No rows were compared.".to_owned()) };
    diff.differs |= [found.added, found.removed, found.changed] != [0; 3]
        || found.reordered
        || found.columns.iter().any(crate::ColumnDiff::is_redefined);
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

fn column(found: crate::ColumnDiff) -> ColumnDiff {
    let summary = |column: crate::Column| {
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

fn example(found: crate::RowChange) -> RowChange {
    let indexes = |found: Vec<usize>| Vec::from_iter(found.into_iter().map(|index| index as u32));
    let mut example =
        RowChange::new(found.before.map(Row::new), found.after.map(Row::new), indexes(found.changed));
    example.respelled = indexes(found.respelled);
    example
}
