//! The beginning of a table.

use std::collections::HashMap;

use serde::{Deserialize, Serialize};

/// Maximum number of rows in a preview.
pub(crate) const ROWS: usize = 100;
/// Maximum size of a cell.
const CELL_BYTES: usize = 1024;

/// The columns and the first rows of a table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Table {
    /// The columns. Each field of a nested one is a column.
    pub columns: Vec<Column>,
    /// The number of further columns.
    pub unlisted_columns: usize,
    /// The names above the rows.
    pub header: Vec<String>,
    /// The first rows, each as long as the header. `None` is null.
    pub rows: Vec<Vec<Option<String>>>,
    /// The number of all rows, if it is known.
    pub row_count: Option<u64>,
    /// The delimiter of CSV.
    pub delimiter: Option<char>,
    /// Short facts about the file, such as its compression.
    pub facts: Vec<String>,
    /// What is left out, in sentences.
    pub notes: Vec<String>,
}

/// A column. What is not known is empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Column {
    /// Its name.
    pub name: String,
    /// Its type.
    pub kind: String,
    /// The number of nulls.
    pub nulls: Option<u64>,
    /// The least value.
    pub min: String,
    /// The greatest value.
    pub max: String,
}

/// A column that was added, removed, or given another type.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ColumnChange {
    /// Its name.
    pub name: String,
    /// Its type before; `None` if it was added.
    pub before: Option<String>,
    /// Its type after; `None` if it was removed.
    pub after: Option<String>,
}

impl Table {
    /// Returns the number of all columns.
    pub fn column_count(&self) -> u64 {
        (self.columns.len() + self.unlisted_columns) as u64
    }

    /// Returns how the columns of `after` differ from these.
    pub fn column_changes(&self, after: &Self) -> Vec<ColumnChange> {
        let [old, new] = [self, after].map(|table| {
            table.columns.iter().map(|column| (&column.name, &column.kind)).collect::<HashMap<_, _>>()
        });
        let added = after.columns.iter().filter(|column| !old.contains_key(&column.name));
        let change = |Column { name, .. }: &Column| ColumnChange {
            name: name.clone(),
            before: old.get(name).copied().cloned(),
            after: new.get(name).copied().cloned(),
        };
        self.columns.iter().chain(added).map(change).filter(|change| change.before != change.after).collect()
    }
}

/// Cuts a value to the size of a cell.
pub(crate) fn cell(text: &str) -> String {
    let end = text.floor_char_boundary(CELL_BYTES);
    [&text[..end], if end < text.len() { "…" } else { "" }].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn added_removed_and_retyped_columns_are_changes() {
        let table = |columns: &[(&str, &str)]| Table {
            columns: columns
                .iter()
                .map(|(name, kind)| Column {
                    name: (*name).into(),
                    kind: (*kind).into(),
                    ..Column::default()
                })
                .collect(),
            ..Table::default()
        };
        let before = table(&[("id", "int32"), ("old", "string"), ("same", "date")]);
        let changes = before.column_changes(&table(&[("same", "date"), ("new", "double"), ("id", "int64")]));
        let changes: Vec<_> = changes
            .iter()
            .map(|change| (&*change.name, change.before.as_deref(), change.after.as_deref()))
            .collect();
        assert_eq!(
            changes,
            [
                ("id", Some("int32"), Some("int64")),
                ("old", Some("string"), None),
                ("new", None, Some("double"))
            ]
        );
    }
}
