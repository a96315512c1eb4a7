//! What the decoder is asked to do.

pub use braid_tables::scan::{Field, Literal};
use serde::{Deserialize, Serialize};

use crate::dialect::CsvOptions;

/// A piece of work for a decoder process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Job {
    /// Reads some rows.
    Page(PageJob),
    /// Compares the rows of two lists of files.
    Diff(DiffJob),
    /// Merges the rows of two versions of a file.
    Merge(MergeJob),
    /// Copies the pages of a PDF into a new one, without anything that acts.
    Pdf(Blob),
    /// Sends the records of the blob 0 in [batches](crate::FromDecoder::Batch).
    Records {
        /// What the blob is.
        contents: Contents,
        /// The number of its bytes.
        size: u64,
    },
}

/// What a blob of Parquet holds, and so what its records are.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Contents {
    /// A Delta checkpoint, of which the actions with these names are wanted. A record is a name and a content, as
    /// [`Checkpoints`](braid_tables::delta::Checkpoints) describes them.
    Checkpoint(Vec<String>),
    /// A file of an S3 Inventory. A record is a [`Row`](braid_tables::inventory::Row).
    Inventory,
    /// The start of a footer. A record is an [`Element`](crate::Element) of its schema.
    Footer,
}

/// Asks for consecutive rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PageJob {
    /// The files, in the order of their rows.
    pub rows: RowSet,
    /// The number of rows to skip.
    pub offset: u64,
    /// The most rows to return. A page ends early at 1,000 rows or 3 MiB.
    pub limit: usize,
}

/// Asks how rows differ.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiffJob {
    /// The old rows.
    pub before: RowSet,
    /// The new rows.
    pub after: RowSet,
    /// The names of the columns that identify a row. Without any, rows are only added and removed.
    pub key: Vec<String>,
    /// Whether the sides are different tables. Their field ids then have nothing in common, and columns are paired by name.
    pub is_another_table: bool,
    /// The number of files that are in neither list, because both sides have them.
    pub skipped_files: u64,
    /// The most examples of each kind: added, removed and changed rows.
    pub examples: usize,
    /// The memory of the process. Half is for matching rows, which takes several passes if that is too little.
    pub memory_bytes: u64,
    /// The most passes. If more are needed, the result covers a share of the rows.
    pub max_passes: u32,
    /// Seeds the hashes. It must be random, so that nobody can prepare two rows with one hash.
    pub seed: u64,
}

/// Asks for the three-way merge of a CSV or JSON Lines file. The merged bytes depend on neither the memory nor the seed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MergeJob {
    /// The version from which both sides began, unless both added the file.
    pub base: Option<Blob>,
    /// The version that is merged into.
    pub destination: Blob,
    /// The incoming version.
    pub source: Blob,
    /// The format of all three.
    pub format: Format,
    /// The names of the columns that identify a row.
    pub key: Vec<String>,
    /// Decisions of conflicts.
    pub decisions: Vec<RowDecision>,
    /// The side that wins the conflicts that no decision names.
    pub fallback: Option<MergeSide>,
    /// Whether the merged bytes are sent, in [batches](crate::FromDecoder::Batch). They count only if the outcome is a merge.
    pub sends_bytes: bool,
    /// The most conflicts to list, up to [`MAX_LISTED_CONFLICTS`](crate::MAX_LISTED_CONFLICTS).
    pub listed_conflicts: usize,
    /// The memory to plan with. If a side is in another order than the base, the process can take half as much again.
    pub memory_bytes: u64,
    /// The most passes over a version for matching keys, and again for writing. A merge that needs more is refused.
    pub max_passes: u32,
    /// Seeds the hashes. It must be random, so that nobody can prepare two rows with one hash.
    pub seed: u64,
}

/// One of the two versions that are merged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MergeSide {
    /// The version that is merged into.
    Destination,
    /// The incoming version.
    Source,
}

/// Picks a side for the conflicts of a cell, of a row or of a column.
///
/// A decision for a cell goes before one for its row, and that before one for its column. Of two with the same names, the later counts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowDecision {
    /// The values of the key columns, whole or as a [conflict](crate::RowConflict) gives them. It is empty for a whole column.
    pub key: Vec<String>,
    /// The name of the column, whole or as a conflict gives it. It is `None` for a whole row.
    pub column: Option<String>,
    /// The side that wins.
    pub side: MergeSide,
}

/// The rows of a list of files.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowSet {
    /// The files.
    pub files: Vec<DataFile>,
    /// The schema of a table. Without one, the columns are those of all files, matched by name.
    pub schema: Option<Vec<Field>>,
    /// A skipped file, whose columns count though its rows do not.
    pub columns_of: Option<DataFile>,
}

/// Bytes that the parent process serves.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Blob {
    /// The number by which the decoder asks for them.
    pub id: usize,
    /// The name in messages.
    pub name: String,
    /// The number of bytes.
    pub size: u64,
}

/// A file of rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DataFile {
    /// Its bytes.
    pub blob: Blob,
    /// Its format.
    pub format: Format,
    /// The values of columns that the file lacks, by name or physical name.
    pub partition: Vec<(String, Literal)>,
    /// The rows that do not count.
    pub deletes: Vec<Delete>,
}

/// The format of a file. Text may be compressed with gzip or Zstandard, which its first bytes tell.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Format {
    /// Parquet.
    #[default]
    Parquet,
    /// CSV or TSV.
    Csv(CsvOptions),
    /// One JSON value on each line. Of the options, only the encoding applies.
    JsonLines(CsvOptions),
}

/// Rows of a data file that a table has deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Delete {
    /// A Parquet file of Iceberg's position deletes.
    Positions {
        /// The delete file.
        blob: Blob,
        /// The data file, as the column `file_path` names it.
        path: String,
    },
    /// A deletion vector of Delta or Iceberg.
    Vector {
        /// The file that holds it.
        blob: Blob,
        /// Where its length is: Delta's `offset`, or Iceberg's `content_offset`.
        offset: u64,
    },
    /// A deletion vector from Delta's log, decoded from Z85.
    InlineVector(Vec<u8>),
    /// Deletes that cannot be applied, such as "the equality deletes of 'x.parquet'". The result names them.
    Unapplied(String),
}
