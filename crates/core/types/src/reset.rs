//! Resets of uncommitted changes.

use crate::{ObjectPath, PathPrefix};

/// The uncommitted changes to drop.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ResetScope {
    /// All of them.
    All,
    /// Those of one path.
    Path(ObjectPath),
    /// Those of a directory, given with its trailing `/`.
    Prefix(PathPrefix),
}
