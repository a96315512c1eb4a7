//! Running garbage collections: `x | repository id` → options, lease and progress. Times are Unix seconds.
//!
//! A deletion of all of a repository's data has such a row too, under `x | repository id | d`. Its `leased_until` never
//! comes, so that no release runs it as a collection. Its lease is in `deleting_until`.

use braid_kv::KeyRange;
use braid_types::RepositoryId;
use bytes::Bytes;
use prost::Message;

use super::job_caller::JobCaller;
use super::key::{self, Table};
use super::value::Row;

/// How far a collection is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum GcPhase {
    /// It is looking for garbage.
    Marking = 0,
    /// It is deleting the garbage whose quarantine is over.
    Deleting = 1,
    /// It has stopped on request.
    Paused = 2,
    /// It has ended without an error.
    Finished = 3,
    /// It has ended with the error in [`GcRun::note`].
    Failed = 4,
}

/// How far a deletion of all data is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum DeletionState {
    /// It was cancelled, has failed, or is from an earlier release. It goes on only when it is requested again.
    Stopped = 0,
    /// It goes on by itself, in whichever process gets its lease.
    Running = 1,
    /// It has deleted all that it may.
    Finished = 2,
}

/// The options, the lease and the progress of a collection, or of a deletion of all of a repository's data.
#[derive(Clone, PartialEq, Message)]
pub struct GcRun {
    /// The name of the repository.
    #[prost(string, tag = "1")]
    pub repository: String,
    /// The time between finding garbage and deleting it.
    #[prost(int64, tag = "2")]
    pub quarantine_seconds: i64,
    /// Maximum number of deletions a second; `None` for no limit.
    #[prost(uint32, optional, tag = "3")]
    pub deletes_per_second: Option<u32>,
    /// Whether it lists the whole storage namespace.
    #[prost(bool, tag = "4")]
    pub full: bool,
    /// The locations in which it deletes data.
    #[prost(string, repeated, tag = "5")]
    pub places: Vec<String>,
    /// The fence: a number that identifies the run holding the lease.
    #[prost(fixed64, tag = "6")]
    pub holder: u64,
    /// The end of the current run's lease, in Unix seconds.
    #[prost(int64, tag = "7")]
    pub leased_until: i64,
    /// Whether a user has asked it to pause.
    #[prost(bool, tag = "8")]
    pub is_pause_requested: bool,
    /// The number of its [`GcPhase`].
    #[prost(enumeration = "GcPhase", tag = "9")]
    pub phase: i32,
    /// Why it has failed, is waiting, or has deferred some work, in words for people.
    #[prost(string, optional, tag = "10")]
    pub note: Option<String>,
    /// When it began, in Unix seconds.
    #[prost(int64, tag = "11")]
    pub started: i64,
    /// The number of ranges and metaranges that it has read.
    #[prost(uint64, tag = "12")]
    pub files_read: u64,
    /// The number of commits that it has deleted.
    #[prost(uint64, tag = "13")]
    pub deleted_commits: u64,
    /// The number of data objects that it has deleted.
    #[prost(uint64, tag = "14")]
    pub deleted_objects: u64,
    /// The number of tree files that it has deleted.
    #[prost(uint64, tag = "15")]
    pub deleted_files: u64,
    /// The size of the objects and files that it has deleted.
    #[prost(uint64, tag = "16")]
    pub deleted_bytes: u64,
    /// For a deletion of all data: whether it may have begun. Until then, the repository may come back.
    #[prost(bool, optional, tag = "17")]
    pub is_irrevocable: Option<bool>,
    /// The number of idle branches that it has deleted, and the names of the first few.
    #[prost(uint64, tag = "18")]
    pub expired_branches: u64,
    /// The names of the first few idle branches that it has deleted.
    #[prost(string, repeated, tag = "19")]
    pub first_expired_branches: Vec<String>,
    /// Why an idle branch could not be deleted.
    #[prost(string, optional, tag = "20")]
    pub expiry_failure: Option<String>,
    /// The number of runs that have begun.
    #[prost(uint64, tag = "21")]
    pub runs: u64,
    /// Who has started it, unless a schedule or an earlier release has.
    #[prost(message, optional, tag = "22")]
    pub caller: Option<JobCaller>,
    /// For a deletion of all data: the end of its lease.
    #[prost(int64, tag = "23")]
    pub deleting_until: i64,
    /// For a deletion of all data: the number of its [`DeletionState`].
    #[prost(enumeration = "DeletionState", tag = "24")]
    pub deletion_state: i32,
    /// The number of runs before the last one that has deleted something.
    #[prost(uint64, tag = "25")]
    pub runs_before_progress: u64,
    /// What the current run waits for, in words for people.
    #[prost(string, optional, tag = "26")]
    pub waits_for: Option<String>,
}

impl Row for GcRun {
    const WHAT: &str = "record of a running garbage collection";
}

impl GcRun {
    /// Returns whether it is the deletion of all of a repository's data.
    pub fn deletes_all(&self) -> bool {
        self.is_irrevocable.is_some()
    }

    /// Records that the current run has deleted something, so that the limit on retries counts from this run.
    pub fn note_progress(&mut self) {
        self.runs_before_progress = self.runs.saturating_sub(1);
    }
}

/// Returns the key of a repository's running collection.
pub fn key(repository: &RepositoryId) -> Bytes {
    key::key(Table::GcRun, &[repository.as_bytes()])
}

/// Returns the key of the deletion of all of a repository's data.
pub fn deletion_key(repository: &RepositoryId) -> Bytes {
    key::key(Table::GcRun, &[repository.as_bytes(), b"d"])
}

/// Returns whether a key is that of a deletion of all data, and not of a collection.
pub fn is_deletion_key(key: &[u8]) -> bool {
    key::rest(key, Table::GcRun, &[]).is_some_and(|rest| rest.len() > size_of::<RepositoryId>())
}

/// Returns the key range of the collections and deletions of all repositories.
pub fn range() -> KeyRange {
    KeyRange::prefix(&key::key(Table::GcRun, &[]))
}
