//! Tables and views of the Iceberg catalog. Pages tell their rows, files and columns, which their entries have.

use braid_preview::{Column, Table};
use braid_tables::{Kind, TableSummary};
use braid_wire::Object;

use crate::format::{counted, size};

/// The prefix of the attributes in which the catalog keeps that.
const ATTRIBUTES: &str = "table.";

pub(crate) fn summary(object: &Object) -> Option<TableSummary> {
    TableSummary::of(object.path.as_str(), &object.entry)
}

/// A view has none.
pub(crate) fn has_rows(summary: &TableSummary) -> bool {
    summary.kind == Kind::Table
}

/// Returns the attributes of an object, without those that the catalog has written.
pub(crate) fn attributes(object: &Object) -> impl Iterator<Item = (&String, &String)> {
    let is_table = summary(object).is_some();
    object.entry.metadata.iter().filter(move |(key, _)| !is_table || !key.starts_with(ATTRIBUTES))
}

/// Returns the size of an object in a few words: for a table, its rows.
pub(crate) fn size_of(object: &Object) -> String {
    match summary(object) {
        Some(summary) => summary.rows.map_or_else(|| summary.kind.to_string(), |rows| counted(rows, "row")),
        None => size(object.entry.size),
    }
}

/// Returns a table with its columns, and without rows.
pub(crate) fn described(summary: TableSummary) -> Table {
    let mut table = Table { row_count: summary.rows, ..Table::default() };
    let deletes = summary.delete_files.filter(|files| *files > 0);
    table.facts.extend(summary.files.map(|files| counted(files, "file")));
    table.facts.extend(
        deletes.map(|files| counted(files, "delete file")).into_iter().chain(summary.bytes.map(size)),
    );
    table
        .notes
        .extend(deletes.map(|_| "The number of rows includes those that delete files hide.".to_owned()));
    table.notes.extend(
        summary
            .columns
            .is_none()
            .then(|| "It has too many columns for this page: `braid table show` lists them.".to_owned()),
    );
    let columns = summary.columns.into_iter().flatten();
    table.columns =
        columns.map(|column| Column { name: column.name, kind: column.kind, ..Column::default() }).collect();
    table
}
