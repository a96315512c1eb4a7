//! The conflicts within a file whose rows are merged.

/// Why the rows of a file were not merged, or where they conflict.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RowConflicts {
    /// Why the file can only be taken whole; empty if only `conflicts` are in the way.
    pub reason: String,
    /// The columns by which rows are matched; empty if the file has no key.
    pub key_columns: Vec<String>,
    /// The number of conflicts that no choice decides.
    pub total: u64,
    /// The first of them.
    pub conflicts: Vec<RowConflict>,
}

/// A conflict within a file. Only a caller who may read the file sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RowConflict {
    /// Its kind.
    pub kind: RowConflictKind,
    /// The row's cells in the key columns; empty for a whole column.
    pub key: Vec<String>,
    /// `None` for a whole row.
    pub column: Option<String>,
    /// What the merge base has there, if anything. Long values are shortened.
    pub base: Option<String>,
    /// The same for the destination.
    pub destination: Option<String>,
    /// The same for the source.
    pub source: Option<String>,
}

/// The kind of a conflict within a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RowConflictKind {
    /// Both sides gave a cell different values.
    Cell,
    /// One side deleted a row that the other edited.
    DeletedRow,
    /// One side deleted a column that the other edited.
    DeletedColumn,
    /// Several rows of one version have the key.
    RepeatedKey,
}

impl RowConflict {
    /// Returns its approximate size in memory.
    pub fn count_bytes(&self) -> usize {
        let values = [&self.column, &self.base, &self.destination, &self.source].into_iter().flatten();
        size_of::<Self>()
            + values.chain(&self.key).map(|text| size_of::<String>() + text.len()).sum::<usize>()
    }
}
