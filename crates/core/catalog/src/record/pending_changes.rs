//! Staged changes that are not in the feed yet: `y | repository id | stamp | token | lane | n` → their branch
//! and their number.
//!
//! A row covers consecutive changes in a [token's log](crate::record::path_change), and is written in their transaction. A lane that the feed
//! [watches](crate::record::feed::WatchedLane) needs none.

use braid_kv::{KeyRange, Timestamp};
use braid_types::{RepositoryId, Result};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::moved_change::ChangeLogPosition;
use super::value::Row;

/// The summary of consecutive changes in a token's log.
#[derive(Clone, PartialEq, Message)]
pub struct PendingChanges {
    /// The name of the branch on which they were staged.
    #[prost(string, tag = "1")]
    pub branch: String,
    /// The number of the layer in which they were staged.
    #[prost(uint64, tag = "2")]
    pub layer: u64,
    /// The number of changes.
    #[prost(uint64, tag = "3")]
    pub count: u64,
    /// The size of the changes, uncompressed.
    #[prost(uint64, tag = "4")]
    pub bytes: u64,
    /// Whether one row of the log has them all, as it does since data format 6.
    #[prost(bool, tag = "5")]
    pub is_one_row: bool,
    /// Whether the feed must watch the lane for the changes after these.
    #[prost(bool, tag = "6")]
    pub starts_watch: bool,
}

impl Row for PendingChanges {
    const WHAT: &str = "record of pending changes";
}

pub(crate) fn key(repository: &RepositoryId, stamp: Timestamp, first: ChangeLogPosition) -> Bytes {
    key::key(Table::PendingChanges, &[repository.as_bytes(), &first.fields(stamp)])
}

/// Parses from a key the stamp of the changes and the position of the first.
pub fn parse_key(repository: &RepositoryId, key: &[u8]) -> Result<(Timestamp, ChangeLogPosition)> {
    ChangeLogPosition::parse(key::rest(key, Table::PendingChanges, repository.as_bytes()))
}

/// Returns the key range of a repository's pending changes, ordered by stamp.
pub fn range(repository: &RepositoryId) -> KeyRange {
    KeyRange::prefix(&key::key(Table::PendingChanges, &[repository.as_bytes()]))
}

/// Returns the key range of the rows with this stamp or a later one.
pub fn since(repository: &RepositoryId, stamp: Timestamp) -> KeyRange {
    range(repository)
        .after(&key::key(Table::PendingChanges, &[repository.as_bytes(), &u64::from(stamp).to_be_bytes()]))
}
