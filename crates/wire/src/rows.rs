//! Differences by rows and cells.

use braid_types::{DiffMode, Error, PathPrefix, RefExpression, RepositoryName};

use crate::field::{Field, record};
use crate::page::batch;
use crate::proto;

record! {
    /// Compares the rows of a file, a folder of files or a table at two refs.
    DiffRows = DiffRowsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The old side.
        left: RefExpression,
        /// The new side. With `$`, a branch includes its uncommitted changes.
        right: RefExpression,
        /// A three-dot diff compares the right side with the merge base.
        mode: DiffMode,
        /// A file, the entry of an Iceberg table, or a folder with its final `/`. One side may lack it.
        path: PathPrefix,
        /// The columns that identify a row. The default is an Iceberg table's identifier fields, or else none.
        key: Vec<String>,
        /// How a file is read on both sides.
        options: Option<ReadOptions> as optional,
        /// Maximum number of examples of each kind of change. The default is 20, and the limit 1,000.
        examples: Option<u64>,
        /// The time after which the comparison ends with what it has found. The default is 600, and the limit 3,600.
        max_seconds: Option<u32>,
        /// The same for the bytes that it reads. The default is no limit.
        max_bytes: Option<u64>,
    }, new(repository: RepositoryName, left: RefExpression, right: RefExpression, mode: DiffMode, path: PathPrefix)
    without key, options, examples, max_seconds, max_bytes
}

record! {
    /// How a file is read. What is `None` is detected.
    #[derive(Default)]
    ReadOptions = ReadOptions {
        /// `csv`, `jsonl` or `parquet`.
        format: Option<String>,
        /// The ASCII character between the fields of CSV.
        delimiter: Option<String>,
        /// Whether the first record of CSV names the columns.
        header: Option<bool>,
        /// The encoding of text, such as `shift_jis`.
        encoding: Option<String>,
        /// Whether quotation marks enclose fields of CSV.
        quoting: Option<bool>,
        /// The number of lines above the table in CSV.
        skip_lines: Option<u64>,
    }
}

record! {
    /// How far a [`DiffRows`] has come.
    #[derive(Default)]
    RowDiffProgress = RowDiffProgress {
        /// The pass over the files, from 1. It is 0 until the first rows are read.
        pass_number: u32,
        /// The rows of both sides that this pass has read.
        rows: u64,
        /// The bytes that all passes have read.
        bytes_read: u64,
        /// The result, in the last item.
        result: Option<RowDiff> as optional,
    }
}

batch!(RowDiffProgress = DiffRowsResponse.progress);

record! {
    /// How the rows of two sides differ. Counts and statistics leave out the skipped files.
    #[derive(Default)]
    RowDiff = RowDiff {
        /// The old side; `None` if it lacks the path.
        before: Option<RowSource> as optional,
        /// The new side; `None` if it lacks the path.
        after: Option<RowSource> as optional,
        /// The columns after, in their order, and then the removed ones.
        columns: Vec<ColumnDiff>,
        /// Whether the columns that both sides have are in another order.
        reordered: bool,
        /// The number of added rows.
        added: u64,
        /// The number of removed rows.
        removed: u64,
        /// The number of changed rows.
        changed: u64,
        /// The number of rows that were read on both sides.
        unchanged: u64,
        /// The first changed rows, then the first removed and added ones. If there are none, a few unchanged rows show the values of
        /// added and removed columns. Within each kind, rows that differ only in spelling come last.
        examples: Vec<RowChange>,
        /// Sentences on differences that are not in cells, such as order, encoding and compression.
        other_differences: Vec<String>,
        /// Sentences on what was not compared. If there is one, the sides may differ in more than is shown.
        not_compared: Vec<String>,
        /// Sentences on how the files were read, and on what the numbers cover.
        notes: Vec<String>,
        /// The number of files that were skipped, because both sides have them.
        skipped_files: u64,
        /// The bytes that were read of data and delete files.
        bytes_read: u64,
        /// Whether a row or a column was found to differ.
        differs: bool,
        /// How many of the changed rows differ only in spelling, such as `4.50` and `4.5`.
        respelled: u64,
        /// How many of the removed rows are among the added ones in another spelling.
        respelled_pairs: u64,
    }
}

record! {
    /// One side of a [`RowDiff`].
    RowSource = RowSource {
        /// `csv`, `jsonl`, `parquet`, `folder`, `iceberg` or `delta`.
        format: String,
        /// The number of data files that were not skipped.
        files: u64,
        /// The rows that were read of them.
        rows: u64,
    } with new
}

record! {
    /// A column on both sides.
    ColumnDiff = ColumnDiff {
        /// The column before; `None` if it was added.
        before: Option<ColumnSummary> as optional,
        /// The column after; `None` if it was removed.
        after: Option<ColumnSummary> as optional,
        /// Whether it is part of the key.
        is_key: bool,
        /// The number of changed rows in which it differs.
        changed_cells: u64,
    } with new and {
        /// How many of the changed cells differ only in spelling.
        respelled_cells: u64,
    }
}

record! {
    /// A column on one side. What is not known is empty.
    ColumnSummary = ColumnSummary {
        /// Its name.
        name: String,
        /// Its type.
        kind: String,
        /// The number of nulls.
        nulls: Option<u64>,
        /// The least value.
        min: String,
        /// The greatest value.
        max: String,
    } with new
}

record! {
    /// A row that differs.
    RowChange = RowChange {
        /// The row before; `None` if it was added.
        before: Option<Row> as optional,
        /// The row after; `None` if it was removed.
        after: Option<Row> as optional,
        /// The indexes of the changed cells.
        changed: Vec<u32>,
    } with new and {
        /// The indexes of those changed cells that differ only in spelling.
        respelled: Vec<u32>,
    }
}

/// A row on one side.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// Its cells, in the order of [`RowDiff::columns`]. `None` is null, or a column that the side lacks. A long cell is cut to the
    /// part around its first change, with `…` for the rest.
    pub cells: Vec<Option<String>>,
}

impl Row {
    /// Creates it from its cells.
    pub fn new(cells: Vec<Option<String>>) -> Self {
        Self { cells }
    }
}

impl Field for Row {
    type Wire = proto::Row;

    fn read(wire: proto::Row) -> Result<Self, Error> {
        Ok(Self::new(wire.cells.into_iter().map(|cell| cell.text).collect()))
    }

    fn write(self) -> proto::Row {
        proto::Row { cells: self.cells.into_iter().map(|text| proto::Cell { text }).collect() }
    }
}

impl RowDiff {
    /// Returns whether all was compared, and rows and columns are the same.
    pub fn is_same(&self) -> bool {
        !self.differs && self.not_compared.is_empty()
    }

    /// Returns whether the comparison found examples but counted no rows, so that its counts of 0 say nothing.
    pub fn is_uncounted(&self) -> bool {
        [self.added, self.removed, self.changed, self.unchanged] == [0; 4] && !self.examples.is_empty()
    }
}

impl ColumnDiff {
    /// Returns its latest name.
    pub fn name(&self) -> &str {
        self.after.as_ref().or(self.before.as_ref()).map_or("", |column| &column.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_examples_without_any_count_are_uncounted() {
        let example = RowChange::new(None, Row::new(Vec::new()), []);
        let diff = RowDiff { examples: vec![example], ..RowDiff::default() };
        assert!(diff.is_uncounted());
        assert!(!RowDiff { added: 1, ..diff.clone() }.is_uncounted());
        assert!(!RowDiff { unchanged: 1, ..diff }.is_uncounted());
        assert!(!RowDiff::default().is_uncounted());
    }
}
