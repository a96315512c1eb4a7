//! The catalog's interface to what reads and writes the files of tables.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Diff, Pool, RangeStore, TreeId};
use braid_types::{Entry, Result};

use crate::record::RepositoryRecord;
use crate::view::Reads;

/// The directory of the entries of the Iceberg catalog.
pub const TABLE_ENTRIES: &str = "_tables/";

/// Reads and writes the files of tables.
#[boxed]
pub trait TableStore: Send + Sync + 'static {
    /// Combines the versions of a table of the Iceberg catalog: those of the base, the destination and the source.
    async fn combine_entries(
        &self,
        merge: &TableMerge<'_>,
        entries: [Option<Entry>; 3],
    ) -> Result<Combination>;

    /// Combines the logs of the Delta table in `directory`.
    async fn combine_logs(&self, merge: &TableMerge<'_>, directory: &str) -> Result<Combination>;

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
    /// A list of data files.
    Manifest,
    /// A file that refers to none.
    Data,
}

/// The outcome of combining a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Combination {
    /// The destination's entry or log stays.
    Kept,
    /// The destination's entry is replaced with this one.
    Replaced(Entry),
    /// The destination's log gets a file with this name.
    Extended(String, Entry),
    /// It is not safe, for this reason.
    Refused(String),
}

/// One of the three trees of a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MergedTree {
    /// The merge base.
    Base,
    /// The branch that is merged into.
    Destination,
    /// What is merged.
    Source,
}

/// A merge whose tables are combined.
pub struct TableMerge<'a> {
    /// The repository.
    pub repository: &'a RepositoryRecord,
    /// Whether only the outcome is asked for. Then nothing is written, and a success is [`Combination::Kept`].
    pub is_trial: bool,
    pub(crate) ranges: &'a Arc<dyn RangeStore>,
    pub(crate) reads: &'a dyn Reads,
    pub(crate) pool: &'a Pool,
    /// In the order of [`MergedTree`].
    pub(crate) trees: [TreeId; 3],
}

impl TableMerge<'_> {
    /// Returns the entry of a path.
    #[boxed]
    pub async fn entry(&self, tree: MergedTree, path: &str) -> Result<Option<Entry>> {
        let found = braid_tree::lookup(&**self.ranges, self.trees[tree as usize], path.as_bytes()).await?;
        Ok(found.map(|record| record.entry()).transpose()?)
    }

    /// Returns up to `limit` paths with a prefix that differ between the base and a tree, with their entries in both.
    #[boxed]
    pub async fn changes(
        &self,
        tree: MergedTree,
        prefix: &str,
        limit: usize,
    ) -> Result<Vec<(String, [Option<Entry>; 2])>> {
        let diff = Diff::new(Arc::clone(self.ranges), self.pool, self.trees[0], self.trees[tree as usize]);
        let (mut diff, mut changes) = (diff.under(prefix.as_bytes()), Vec::new());
        while changes.len() < limit
            && let Some(found) = diff.next().await?
        {
            let [old, new] =
                [found.left, found.right].map(|side| side.map(|record| record.entry()).transpose());
            changes.push((String::from_utf8_lossy(&found.key).into_owned(), [old?, new?]));
        }
        Ok(changes)
    }
}
