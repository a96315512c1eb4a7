//! How the rows of two sides differ.
//!
//! Rows are compared in the columns that both sides have. Equal rows cancel one for one, as with `EXCEPT ALL`. If exactly one row of
//! each side is then left with some key, that row is changed. All other rows that are left are removed or added.

use serde::{Deserialize, Serialize};

/// The result of a [`DiffJob`](crate::DiffJob).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowDiff {
    /// The columns after, in their order, and then the removed ones.
    pub columns: Vec<ColumnDiff>,
    /// Whether the columns that both sides have are in another order.
    pub reordered: bool,
    /// The number of rows in the listed files before.
    pub rows_before: u64,
    /// The number of rows in the listed files after.
    pub rows_after: u64,
    /// The number of added rows.
    pub added: u64,
    /// The number of removed rows.
    pub removed: u64,
    /// The number of changed rows.
    pub changed: u64,
    /// How many of the changed rows differ only in spelling.
    pub respelled: u64,
    /// How many of the removed rows are among the added ones in another spelling.
    pub respelled_pairs: u64,
    /// The number of rows that both sides have.
    pub unchanged: u64,
    /// The first changed rows, then the first removed and added ones. If there are none, a few unchanged rows show the values of
    /// added and removed columns. Within each kind, rows that differ only in spelling come last.
    pub examples: Vec<RowChange>,
    /// Sentences on differences that are not in cells, such as order, encoding and compression.
    pub other_differences: Vec<String>,
    /// Sentences on what was not compared. If there is one, the sides may differ in more than is shown.
    pub not_compared: Vec<String>,
    /// Sentences on how the files were read, and on what the numbers cover.
    pub notes: Vec<String>,
}

/// A column on both sides.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ColumnDiff {
    /// The column before; `None` if it was added.
    pub before: Option<crate::Column>,
    /// The column after; `None` if it was removed.
    pub after: Option<crate::Column>,
    /// Whether it is part of the key.
    pub is_key: bool,
    /// The number of changed rows in which it differs.
    pub changed_cells: u64,
    /// How many of those cells differ only in spelling.
    pub respelled_cells: u64,
}

/// A row that differs. Its cells are in the order of [`RowDiff::columns`], and `None` is null or a column that the side lacks.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowChange {
    /// The cells before; `None` if the row was added.
    pub before: Option<Vec<Option<String>>>,
    /// The cells after; `None` if the row was removed.
    pub after: Option<Vec<Option<String>>>,
    /// The indexes of the changed cells. A long one is cut to the part around its first change, with `…` for the rest.
    pub changed: Vec<usize>,
    /// Those of them that differ only in spelling.
    pub respelled: Vec<usize>,
}

/// How far a diff has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The pass over the files, from 1.
    pub pass: u32,
    /// The rows of both sides that this pass has read.
    pub rows: u64,
}

impl RowDiff {
    /// Returns whether all was compared, and rows and columns are the same.
    pub fn is_same(&self) -> bool {
        self.added + self.removed + self.changed == 0
            && !self.reordered
            && self.not_compared.is_empty()
            && !self.columns.iter().any(ColumnDiff::is_redefined)
    }
}

impl ColumnDiff {
    /// Returns its latest name.
    pub fn name(&self) -> &str {
        self.after.as_ref().or(self.before.as_ref()).map_or("", |column| &column.name)
    }

    /// Returns whether it was added, removed, renamed or retyped.
    pub fn is_redefined(&self) -> bool {
        let both = self.before.as_ref().zip(self.after.as_ref());
        both.is_none_or(|(before, after)| before.name != after.name || before.kind != after.kind)
    }
}
