//! The catalog's interface to what reads and writes the files of tables.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_types::erasure::Tombstone;
use braid_types::integrity::StorageHistory;
use braid_types::{Entry, Result};

use crate::ports::row_merge::{RowMerge, RowOutcome};
use crate::ports::table_merge::TableMerge;
use crate::view::commit_files::CommitFiles;

/// The directory of the entries of the Iceberg catalog.
pub const TABLE_ENTRIES: &str = "_tables/";

/// Reads and writes the files of tables.
#[boxed]
pub trait TableStore: Send + Sync + 'static {
    /// Merges the table of the Iceberg catalog at `path`, given its entries in the base, the destination and the source.
    async fn merge_entries(
        &self,
        merge: &TableMerge<'_>,
        path: &str,
        entries: [Option<Entry>; 3],
    ) -> Result<TableOutcome>;

    /// Merges the Delta table in `directory`; `None` if no side has one there.
    async fn merge_delta(&self, merge: &TableMerge<'_>, directory: &str) -> Result<Option<TableOutcome>>;

    /// Returns whether a file is in a format whose rows can be merged. It reads nothing.
    fn has_mergeable_rows(&self, path: &str, content_type: &str) -> bool;

    /// Merges the rows of such a file. Dropping the future ends the work.
    async fn merge_rows(&self, merge: &RowMerge) -> Result<RowOutcome>;

    /// Returns an erased file that a table needs in the second tree, and not in the first. `table` is the path of its entry in
    /// the Iceberg catalog, or the directory of a Delta table.
    async fn new_erased_need(
        &self,
        table: &str,
        trees: [&CommitFiles; 2],
        history: StorageHistory,
    ) -> Result<Option<(String, Tombstone)>>;

    /// Returns the files in the namespace's folder of tables that a file refers to; `None` if it is missing or malformed.
    async fn references(&self, namespace: &str, file: &TableFile) -> Result<Option<Vec<TableFile>>>;

    /// Returns the files that the last collection found to be garbage.
    async fn garbage(&self, namespace: &str) -> Result<TableGarbage>;

    /// Replaces that list.
    async fn set_garbage(&self, namespace: &str, garbage: &TableGarbage) -> Result<()>;
}

/// Keys of files, each with the start of its quarantine in Unix seconds; `None` for one that a writer may still commit.
pub type TableGarbage = BTreeMap<String, Option<i64>>;

/// A file of an Iceberg table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableFile {
    /// Its key in the storage namespace.
    pub key: String,
    /// What it is.
    pub kind: TableFileKind,
}

/// The kinds of files of an Iceberg table. Each refers to later ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum TableFileKind {
    /// A version of the table.
    Metadata,
    /// The manifests of a snapshot.
    ManifestList,
    /// The manifests of a snapshot before or after a compaction. Merges read them, but not their data files.
    CompactedList,
    /// A list of data files.
    Manifest,
    /// A file that refers to none.
    Data,
}

/// The outcome of merging a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TableOutcome {
    /// It is safe.
    Merged {
        /// Whether it has changes of both sides.
        is_combined: bool,
        /// How it differs from a merge by path in which the destination wins the conflicts of its entry or log.
        changes: Vec<(String, Option<Entry>)>,
    },
    /// It is not safe, for this reason.
    Refused(String),
}

impl TableOutcome {
    /// Returns that of a table that only one side changed.
    pub fn one_sided(changes: Vec<(String, Option<Entry>)>) -> Self {
        Self::Merged { is_combined: false, changes }
    }
}
