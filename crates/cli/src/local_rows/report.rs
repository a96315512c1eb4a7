//! What the engine has found, in the form in which a server reports it.

use braid_client::{ColumnDiff, ColumnSummary, Row, RowChange, RowDiff, RowSource};
use braid_preview::{self as preview, Format};

/// Returns the diff of two versions with these formats. `limit` is the reason for which the comparison ended early.
pub(super) fn report(
    formats: &[Option<Format>; 2],
    found: Option<preview::RowDiff>,
    limit: Option<&str>,
) -> RowDiff {
    let mut diff = RowDiff::default();
    diff.not_compared.extend(limit.map(|limit| format!("The comparison ended early: {limit}.")));
    diff.not_compared.extend(found.is_none().then(|| "No rows were compared.".to_owned()));
    let found = found.unwrap_or_default();
    let source =
        |format: &Option<Format>, rows: u64| Some(RowSource::new(name(format.as_ref()?), 1_u64, rows));
    (diff.before, diff.after) =
        (source(&formats[0], found.rows_before), source(&formats[1], found.rows_after));
    diff.differs = formats.contains(&None)
        || [found.added, found.removed, found.changed] != [0; 3]
        || found.reordered
        || found.columns.iter().any(preview::ColumnDiff::is_redefined);
    (diff.added, diff.removed, diff.changed) = (found.added, found.removed, found.changed);
    (diff.unchanged, diff.reordered) = (found.unchanged, found.reordered);
    (diff.respelled, diff.respelled_pairs) = (found.respelled, found.respelled_pairs);
    diff.columns = found.columns.into_iter().map(column).collect();
    diff.examples = found.examples.into_iter().map(example).collect();
    (diff.other_differences, diff.notes) = (found.other_differences, found.notes);
    diff.not_compared.extend(found.not_compared);
    diff
}

fn name(format: &Format) -> &'static str {
    match format {
        Format::Parquet => "parquet",
        Format::Csv(_) => "csv",
        Format::JsonLines(_) => "jsonl",
    }
}

fn column(found: preview::ColumnDiff) -> ColumnDiff {
    let [before, after] = [found.before, found.after].map(|side| {
        side.map(|column| ColumnSummary::new(column.name, column.kind, column.nulls, column.min, column.max))
    });
    let mut column = ColumnDiff::new(before, after, found.is_key, found.changed_cells);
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
