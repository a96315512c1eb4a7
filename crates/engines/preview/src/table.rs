//! A page of a table.

use serde::{Deserialize, Serialize};

use crate::dialect::CsvOptions;
use crate::job::Field;

/// Maximum size of a cell.
pub(crate) const CELL_BYTES: usize = 1024;
/// Maximum size of all cells of a result.
pub(crate) const CELLS_BYTES: usize = 3 << 20;

/// The columns and some consecutive rows of a table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Table {
    /// The first columns. In a single Parquet file, each field of a nested one is listed in its place.
    pub columns: Vec<Column>,
    /// The number of all columns. A nested one counts once.
    pub column_count: u64,
    /// The names above the rows.
    pub header: Vec<String>,
    /// The rows, each as long as the header. `None` is null.
    pub rows: Vec<Vec<Option<String>>>,
    /// The number of all rows, if it is known.
    pub row_count: Option<u64>,
    /// Whether further rows follow these.
    pub has_more: bool,
    /// How the first file was read, if it is text.
    pub options: CsvOptions,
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

/// Cuts a value to the size of a cell.
pub(crate) fn cell(text: &str) -> String {
    let end = text.floor_char_boundary(CELL_BYTES);
    [&text[..end], if end < text.len() { "…" } else { "" }].concat()
}

/// Returns the size of a row, with what a message adds to each cell.
pub(crate) fn cells_bytes(row: &[Option<String>]) -> usize {
    row.iter().map(|cell| 8 + cell.as_ref().map_or(0, String::len)).sum()
}

impl Column {
    pub(crate) fn of(field: &Field) -> Self {
        Self { name: cell(&field.name), kind: cell(&field.kind), ..Self::default() }
    }
}
