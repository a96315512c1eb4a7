//! Errors of tree operations, each with the affected file or key.

use std::fmt;

use braid_sstable::{Corruption, WriteError};
use braid_types::{Code, MetarangeId, RangeId};
use bytes::Bytes;

use crate::{MetarangeKind, ValueError};

/// One file of a tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum FileId {
    /// A range.
    Range(RangeId),
    /// A flat metarange, or the root or a page of one in levels.
    Metarange(MetarangeId),
}

impl FileId {
    /// The folder of ranges and flat metaranges in a storage namespace.
    pub const LAKEFS_FOLDER: &str = "_lakefs/";
    /// The folder of roots and pages.
    pub const PAGES_FOLDER: &str = "_braid/pages/";

    /// Returns the kind of a metarange file; `None` for a range. A file sorts after all that it can list.
    pub fn kind(&self) -> Option<MetarangeKind> {
        match self {
            Self::Range(_) => None,
            Self::Metarange(id) => Some(MetarangeKind::of(id)),
        }
    }

    /// Returns the file's key in its storage namespace.
    pub fn key(self) -> String {
        match self.kind() {
            None | Some(MetarangeKind::Flat) => [Self::LAKEFS_FOLDER, &self.to_hex()].concat(),
            Some(_) => [Self::PAGES_FOLDER, &self.to_hex()].concat(),
        }
    }

    /// Returns the id: a hash of the file's content.
    pub fn as_bytes(&self) -> &[u8; 32] {
        match self {
            Self::Range(id) => id.as_bytes(),
            Self::Metarange(id) => id.as_bytes(),
        }
    }

    /// Returns the file's name: its id in hexadecimal.
    pub fn to_hex(self) -> String {
        match self {
            Self::Range(id) => id.to_hex(),
            Self::Metarange(id) => id.to_hex(),
        }
    }
}

impl fmt::Display for FileId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Range(id) => write!(f, "range '{id}'"),
            Self::Metarange(id) if !MetarangeKind::of(id).is_tree() => write!(f, "metarange page '{id}'"),
            Self::Metarange(id) => write!(f, "metarange '{id}'"),
        }
    }
}

impl From<RangeId> for FileId {
    fn from(id: RangeId) -> Self {
        Self::Range(id)
    }
}

impl From<MetarangeId> for FileId {
    fn from(id: MetarangeId) -> Self {
        Self::Metarange(id)
    }
}

/// An error in reading or writing a tree.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TreeError {
    /// The file is corrupt. Its bytes were not served.
    #[error("{file} is corrupted: {what}")]
    Corrupt {
        /// The damaged file.
        file: FileId,
        /// A description of the damage and its location.
        what: String,
        /// The byte offset of the damage, if known.
        offset: Option<u64>,
    },
    /// The file is not in the store.
    #[error("{file} is missing")]
    Missing {
        /// The missing file.
        file: FileId,
    },
    /// Changes or records must come in strictly ascending key order.
    #[error("key '{}' does not come after '{}'", key.escape_ascii(), previous.escape_ascii())]
    Unordered {
        /// The previous key.
        previous: Bytes,
        /// The key that is out of order.
        key: Bytes,
    },
    /// A record's value is malformed.
    #[error("value of '{}' is malformed: {reason}", key.escape_ascii())]
    Malformed {
        /// The record's key.
        key: Bytes,
        /// The defect in its value.
        reason: ValueError,
    },
    /// A record cannot be written to a range, because of its size for instance.
    #[error("cannot write '{}': {reason}", key.escape_ascii())]
    Unwritable {
        /// The record's key.
        key: Bytes,
        /// The cause.
        reason: WriteError,
    },
    /// The store failed.
    #[error("the object store failed for {file}: {reason}")]
    Store {
        /// The file that was read or written.
        file: FileId,
        /// The error code, which indicates whether a retry may help.
        code: Code,
        /// The store's error message.
        reason: String,
    },
    /// The source of the changes or records failed.
    #[error(transparent)]
    Source(#[from] braid_types::Error),
}

impl TreeError {
    pub(crate) fn corrupt(file: impl Into<FileId>, what: impl Into<String>) -> Self {
        Self::Corrupt { file: file.into(), what: what.into(), offset: None }
    }

    pub(crate) fn corruption(file: impl Into<FileId>, corruption: &Corruption) -> Self {
        Self::Corrupt { file: file.into(), what: corruption.to_string(), offset: Some(corruption.offset) }
    }

    /// Returns the error for a range whose records end before its declared maximum key.
    pub(crate) fn ends_early(range: RangeId) -> Self {
        Self::corrupt(range, "it ends before its greatest key")
    }

    /// Returns whether a retry may succeed.
    pub fn is_retryable(&self) -> bool {
        braid_types::Error::from(self.clone()).is_retryable()
    }
}

impl From<TreeError> for braid_types::Error {
    fn from(error: TreeError) -> Self {
        let message = error.to_string();
        let (code, subject) = match error {
            TreeError::Source(error) => return error,
            // A tree refers only to files that were durable before it, so a missing file means data loss.
            TreeError::Corrupt { file, .. } | TreeError::Missing { file } => (Code::Corrupt, file.to_hex()),
            TreeError::Store { file, code, .. } => (code, file.to_hex()),
            TreeError::Malformed { key, .. } => (Code::Corrupt, key.escape_ascii().to_string()),
            TreeError::Unwritable { key, .. } => (Code::LimitExceeded, key.escape_ascii().to_string()),
            TreeError::Unordered { key, .. } => (Code::Internal, key.escape_ascii().to_string()),
        };
        Self::new(code, subject, message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_failure_names_its_subject_and_says_what_to_do() {
        let file = FileId::from(RangeId::from_bytes([7; 32]));
        let missing = braid_types::Error::from(TreeError::Missing { file });
        assert_eq!((missing.code(), missing.subject()), (Code::Corrupt, "07".repeat(32).as_str()));

        let store = TreeError::Store { file, code: Code::Unavailable, reason: "gone".into() };
        assert!(store.is_retryable());
        assert!(!TreeError::corrupt(file, "bad").is_retryable());

        let unordered = TreeError::Unordered { previous: "b".into(), key: "a\n".into() };
        assert_eq!(unordered.to_string(), r"key 'a\n' does not come after 'b'");
    }

    #[test]
    fn an_error_of_the_source_passes_through_unchanged() {
        let original = braid_types::Error::new(Code::SnapshotExpired, "s", "too old");
        assert_eq!(braid_types::Error::from(TreeError::from(original.clone())), original);
    }
}
