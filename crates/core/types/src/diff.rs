//! Differences between two refs.

use crate::PathPrefix;

/// The kind of diff between two refs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum DiffMode {
    /// All differences.
    TwoDot,
    /// The changes and conflicts of a merge of the right ref into the left one.
    #[default]
    ThreeDot,
}

/// Counts of differing paths with a common prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PrefixChanges {
    /// The common prefix, including the delimiter.
    pub prefix: PathPrefix,
    /// Paths that only the right side has.
    pub added: u64,
    /// Paths that only the left side has.
    pub removed: u64,
    /// Paths that both sides have, with different content.
    pub changed: u64,
    /// Number of these paths that conflict, in a three-dot diff.
    pub conflicts: u64,
}
