//! Erasures: `X | repository id | erasure id` → the job. What outlives a repository is under `D | kind`.

use std::collections::BTreeMap;

use braid_kv::KeyRange;
use braid_types::{ErasureId, RepositoryId, RepositoryName, Result};
use bytes::Bytes;
use prost::Message;

use super::job_caller::JobCaller;
use super::key::{self, Table};
use super::{Row, value};

/// A kind of row under `D`.
#[derive(Debug, Clone, Copy)]
#[repr(u8)]
pub(crate) enum ErasedKey {
    /// `id of the source | id of the copy` → the copy.
    Copy = b'c',
    /// `name | 0 | repository id` → the row of a deleted repository, whose erasures stay.
    Former = b'f',
    /// `id of the copy | id of the source` → the source.
    Original = b'o',
    /// `repository id | erasure id` → nothing, while that erasure runs.
    Running = b'r',
    /// `erasure id | hash of the value` → ids of erased data.
    Tombstones = b't',
    /// Changes with the tombstones.
    Version = b'v',
    /// `name` → when a worker with this name was last seen to cache data.
    Worker = b'w',
}

impl ErasedKey {
    pub(crate) fn key(self, first: &[u8], second: &[u8]) -> Bytes {
        key::key(Table::Erased, &[&[self as u8], first, second])
    }

    pub(crate) fn range(self, first: &[u8]) -> KeyRange {
        KeyRange::prefix(&self.key(first, &[]))
    }
}

/// Returns the two fields at the end of a key.
pub(crate) fn fields(key: &[u8]) -> Result<([u8; 16], [u8; 16])> {
    let fields = key.split_last_chunk().and_then(|(rest, second)| Some((*rest.last_chunk()?, *second)));
    fields.ok_or_else(|| value::corrupt(ErasureRecord::WHAT, "its key is malformed"))
}

/// Returns what the keys of the deleted repositories with a name begin with.
pub(crate) fn former_prefix(name: &RepositoryName) -> Bytes {
    ErasedKey::Former.key(name.as_str().as_bytes(), &[0])
}

pub(crate) fn key(repository: &RepositoryId, id: &ErasureId) -> Bytes {
    key::key(Table::Erasure, &[repository.as_bytes(), id.as_bytes()])
}

/// Returns the key range of the erasures of one repository, or of all.
pub(crate) fn range(repository: Option<&RepositoryId>) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Erasure, &[repository.map_or(&[][..], |id| id.as_bytes())]))
}

/// The state of an erasure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum ErasureState {
    /// A second user must approve it.
    AwaitingApproval = 0,
    /// It has begun, and is tried again until it finishes.
    Running = 1,
    /// Its receipt is stored.
    Finished = 2,
    /// Another installation began it, and has not finished it.
    Failed = 3,
    /// Someone has ended it.
    Cancelled = 4,
}

/// An erasure. Its plan is in the bucket. Times are Unix seconds.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ErasureRecord {
    /// The name of the repository in which it was started.
    #[prost(string, tag = "1")]
    pub repository: String,
    /// Its [state](ErasureState).
    #[prost(enumeration = "ErasureState", tag = "2")]
    pub state: i32,
    /// Why the data is erased.
    #[prost(string, tag = "3")]
    pub reason: String,
    /// Who requested it.
    #[prost(message, required, tag = "4")]
    pub requester: JobCaller,
    /// When it was requested.
    #[prost(int64, tag = "5")]
    pub requested_at: i64,
    /// Who approved it.
    #[prost(string, optional, tag = "6")]
    pub approved_by: Option<String>,
    /// When it began.
    #[prost(int64, optional, tag = "7")]
    pub erased_at: Option<i64>,
    /// The SHA-256 of the plan's file, so that a writer of the bucket cannot change what is deleted. Empty if the erasure is
    /// known only from the bucket.
    #[prost(string, tag = "8")]
    pub plan_hash: String,
    /// The number of distinct pieces of data.
    #[prost(uint64, tag = "9")]
    pub files: u64,
    /// The number of those that it has dealt with.
    #[prost(uint64, tag = "10")]
    pub files_done: u64,
    /// The number of first uploads of which nothing is left. The next run begins after them.
    #[prost(uint64, tag = "11")]
    pub uploads_gone: u64,
    /// Whether its receipt says that content remains, or may.
    #[prost(bool, tag = "12")]
    pub content_remains: bool,
    /// The last error.
    #[prost(string, optional, tag = "13")]
    pub error: Option<String>,
    /// The number of runs that have begun, which is also the fence of its lease.
    #[prost(uint64, tag = "14")]
    pub runs: u64,
    /// The time from which another run may begin.
    #[prost(int64, tag = "15")]
    pub leased_until: i64,
    /// The SHA-256 of the receipt's file, if this installation wrote it.
    #[prost(string, tag = "16")]
    pub receipt_hash: String,
    /// That of its receipt. Release 0.5 gave none.
    #[prost(string, tag = "17")]
    pub verdict: String,
}

impl Row for ErasureRecord {
    const WHAT: &str = "record of an erasure";
}

impl ErasureRecord {
    /// One that has begun can be given up only after an error.
    pub(crate) fn can_be_cancelled(&self) -> bool {
        self.state() == ErasureState::AwaitingApproval
            || (self.state() == ErasureState::Running && self.error.is_some())
    }
}

/// The rules of one repository.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ErasureRules {
    /// Whether a second user must approve each erasure.
    #[prost(bool, tag = "1")]
    pub needs_approval: bool,
    /// Who has asked to end that.
    #[prost(string, optional, tag = "2")]
    pub waiver_requested_by: Option<String>,
    /// By path. The empty one covers the repository.
    #[prost(btree_map = "string, message", tag = "3")]
    pub holds: BTreeMap<String, LegalHold>,
}

/// Forbids the deletion of all data that a path, or any below it, has or has had.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct LegalHold {
    /// Why it is held.
    #[prost(string, tag = "1")]
    pub reason: String,
    /// Who set the hold.
    #[prost(string, tag = "2")]
    pub user: String,
    /// When it was set, in Unix seconds.
    #[prost(int64, tag = "3")]
    pub created: i64,
}

impl Row for ErasureRules {
    const WHAT: &str = "rules for erasures";
}
