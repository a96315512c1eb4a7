//! What a merge of rows comes to.

use serde::{Deserialize, Serialize};

use crate::job::MergeSide;

/// The most conflicts that a result lists.
pub const MAX_LISTED_CONFLICTS: usize = 1000;

/// The result of a [`MergeJob`](crate::MergeJob).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowMerge {
    /// Whether there is a merged file.
    pub outcome: MergeOutcome,
    /// The number of conflicts that a decision or the fallback has decided.
    pub decided: u64,
    /// The indexes of the decisions that name no conflict.
    pub unused_decisions: Vec<usize>,
    /// What the user should know, in sentences: doubts about the dialect, and an order of rows that was not kept.
    pub notes: Vec<String>,
}

/// A merged file, or the conflicts that prevent it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum MergeOutcome {
    /// No conflict is left.
    Merged {
        /// The number of rows in the merged file.
        rows: u64,
        /// The changes that it has from the destination, with those that both sides made.
        destination: Contribution,
        /// The changes that it has from the source alone.
        source: Contribution,
    },
    /// Some conflicts are not decided.
    Conflicts {
        /// Their number.
        total: u64,
        /// The first ones: deleted columns, then repeated keys, and then the others in the order of the merged rows.
        first: Vec<RowConflict>,
    },
}

/// The changes that a merged file has from one side. Rows with a repeated key are not counted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contribution {
    /// The number of added rows.
    pub added: u64,
    /// The number of removed rows.
    pub removed: u64,
    /// The number of rows with a cell that has another value.
    pub changed: u64,
    /// The number of added columns. In JSON Lines, a new member only counts as a change of its row.
    pub added_columns: u64,
    /// The number of removed columns.
    pub removed_columns: u64,
}

/// Changes that do not combine. A [decision](crate::RowDecision) with its `key` and its `column` names it.
///
/// A key value or a column's name that is long, has control characters or is not UTF-8 is given as its start, `…#` and a digest.
/// A key value of JSON is given as JSON, except for a string that cannot be taken for JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowConflict {
    /// What the sides did.
    pub kind: RowConflictKind,
    /// The values of the key columns. It is empty for a deleted column.
    pub key: Vec<String>,
    /// The column, unless the conflict is about whole rows.
    pub column: Option<String>,
    /// The start of the cell or of the rows in the base, if it has any.
    pub base: Option<String>,
    /// The same in the destination.
    pub destination: Option<String>,
    /// The same in the source.
    pub source: Option<String>,
}

/// The kinds of conflicts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RowConflictKind {
    /// Both sides changed a cell, to different values.
    ChangedCell,
    /// Both sides added a row with this key, and the rows differ in this cell.
    AddedCell,
    /// This side deleted a row that the other side edited.
    DeletedRow(MergeSide),
    /// This side deleted a column in which the other side edited or added a value. The conflict shows the first such cell
    /// behind the key of its row, as in `id=7, label=cat`.
    DeletedColumn(MergeSide),
    /// A version has several rows with this key. A decision takes all rows that its side has with the key.
    RepeatedKey,
}
