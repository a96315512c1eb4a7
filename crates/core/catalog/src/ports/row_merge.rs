//! The merge of the rows of one file, as the store of tables is asked for it and answers.

use std::sync::Arc;

use braid_tree::Side;
use braid_types::{Entry, ObjectPath, RowConflict};

use crate::model::choices::RowChoice;
use crate::record::RepositoryRecord;

/// Asks for the rows of a file to be merged. It needs no tree and no snapshot, so it can be done outside of a branch's queue.
#[derive(Debug, Clone)]
pub struct RowMerge {
    /// The repository.
    pub repository: Arc<RepositoryRecord>,
    /// The file.
    pub path: ObjectPath,
    /// Its versions. The caller may read them, and none was known to be erased.
    pub versions: FileVersions,
    /// The columns by which rows are matched.
    pub key_columns: Vec<String>,
    /// The choices that name a row or a column of it.
    pub choices: Vec<Arc<RowChoice>>,
    /// The side that wins all other conflicts.
    pub rest: Option<Side>,
    /// The content type of the merged file.
    pub content_type: String,
    /// Whether only the outcome is asked for. Then nothing is written.
    pub is_trial: bool,
}

/// The three versions of a file.
#[derive(Debug, Clone)]
pub struct FileVersions {
    /// That of the merge base.
    pub base: BaseVersion,
    /// That of the destination.
    pub destination: Entry,
    /// That of the source.
    pub source: Entry,
}

/// The version of a file in a merge base.
#[derive(Debug, Clone)]
pub enum BaseVersion {
    /// Both sides added the file.
    Absent,
    /// A commit has it.
    Stored(Entry),
    /// Two merge bases changed the file. It is the merge of their rows, by the same key and without any choice.
    Merged(Box<FileVersions>),
}

/// The answer to a [`RowMerge`]. Equal requests get equal rows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RowOutcome {
    /// What has become of the file.
    pub rows: MergedRows,
    /// The positions of the choices that have matched a conflict.
    pub used_choices: Vec<usize>,
    /// Whether a choice or [`RowMerge::rest`] has decided a conflict.
    pub has_decided: bool,
    /// What the caller should know about the merged file, in sentences.
    pub notes: Vec<String>,
}

/// What has become of a file whose rows were to be merged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MergedRows {
    /// They cannot be merged, for this reason. Only what follows its first quotation mark may be taken from the file.
    Refused(String),
    /// Conflicts remain.
    Conflicts {
        /// Their number.
        total: u64,
        /// The first of them.
        first: Vec<RowConflict>,
    },
    /// The result has the bytes of one side's file.
    Unchanged(Side),
    /// A trial has found no conflict.
    Unwritten,
    /// The result is new data, which GC keeps for as long as a new upload. The entry has no attributes yet.
    Written(Entry),
}

impl FileVersions {
    /// Returns the version of one side.
    pub fn get_side(&self, side: Side) -> &Entry {
        match side {
            Side::Dest => &self.destination,
            Side::Source => &self.source,
        }
    }

    /// Returns all stored versions.
    pub fn list_entries(&self) -> Vec<&Entry> {
        let mut entries = match &self.base {
            BaseVersion::Absent => Vec::new(),
            BaseVersion::Stored(entry) => vec![entry],
            BaseVersion::Merged(versions) => versions.list_entries(),
        };
        entries.extend([&self.destination, &self.source]);
        entries
    }

    /// Returns the size of all stored versions.
    pub fn count_bytes(&self) -> u64 {
        self.list_entries().iter().map(|entry| entry.size).fold(0, u64::saturating_add)
    }
}

impl RowOutcome {
    /// Returns an outcome for which no conflict was decided.
    pub fn without_choices(rows: MergedRows) -> Self {
        Self { rows, used_choices: Vec::new(), has_decided: false, notes: Vec::new() }
    }

    /// Returns its approximate size in memory.
    pub(crate) fn count_bytes(&self) -> usize {
        let rows = match &self.rows {
            MergedRows::Refused(reason) => reason.len(),
            MergedRows::Conflicts { first, .. } => first.iter().map(RowConflict::count_bytes).sum(),
            MergedRows::Unchanged(_) | MergedRows::Unwritten => 0,
            MergedRows::Written(entry) => entry.address.len(),
        };
        let notes: usize = self.notes.iter().map(String::len).sum();
        512 + rows + notes + size_of_val(self.used_choices.as_slice())
    }
}
