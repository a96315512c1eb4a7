//! What a background task is to visit: `E | task | 0 | repository id` → when; `E | task | 0` → the repository that it visited last
//! in its round of all.

use braid_kv::KeyRange;
use braid_types::RepositoryId;
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::Row;

/// The mark that a task is to visit a repository, or the position of the task's round.
#[derive(Clone, PartialEq, Message)]
pub struct VisitRecord {
    /// In Unix seconds.
    #[prost(int64, tag = "1")]
    pub due: i64,
    /// Tells a new mark from one that a visit has seen.
    #[prost(fixed64, tag = "2")]
    pub nonce: u64,
    /// Of the round: the key of the repository.
    #[prost(bytes = "bytes", tag = "3")]
    pub last: Bytes,
}

impl Row for VisitRecord {
    const WHAT: &str = "record of a visit";
}

/// Returns the key of the row that says which repository a task visited last in its round.
pub fn round_key(task: &str) -> Bytes {
    key::key(Table::Visit, &[task.as_bytes(), &[0]])
}

pub(crate) fn key(task: &str, repository: &RepositoryId) -> Bytes {
    key::key(Table::Visit, &[task.as_bytes(), &[0], repository.as_bytes()])
}

/// Returns the range of a task's marks.
pub(crate) fn range(task: &str) -> KeyRange {
    KeyRange::prefix(&round_key(task)).after(&round_key(task))
}
