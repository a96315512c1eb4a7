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

#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum GcPhase {
    Marking = 0,
    Deleting = 1,
    Paused = 2,
    Finished = 3,
    Failed = 4,
}

/// How far a deletion of all data is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum DeletionState {
    /// It was cancelled, has failed, or is from an earlier release. It goes on only when it is requested again.
    Stopped = 0,
    Running = 1,
    Finished = 2,
}

#[derive(Clone, PartialEq, Message)]
pub struct GcRun {
    #[prost(string, tag = "1")]
    pub repository: String,
    #[prost(int64, tag = "2")]
    pub quarantine_seconds: i64,
    #[prost(uint32, optional, tag = "3")]
    pub deletes_per_second: Option<u32>,
    #[prost(bool, tag = "4")]
    pub full: bool,
    /// The locations in which it deletes data.
    #[prost(string, repeated, tag = "5")]
    pub places: Vec<String>,
    /// The fence: a number that identifies the run holding the lease.
    #[prost(fixed64, tag = "6")]
    pub holder: u64,
    #[prost(int64, tag = "7")]
    pub leased_until: i64,
    #[prost(bool, tag = "8")]
    pub is_pause_requested: bool,
    #[prost(enumeration = "GcPhase", tag = "9")]
    pub phase: i32,
    #[prost(string, optional, tag = "10")]
    pub note: Option<String>,
    #[prost(int64, tag = "11")]
    pub started: i64,
    #[prost(uint64, tag = "12")]
    pub files_read: u64,
    #[prost(uint64, tag = "13")]
    pub deleted_commits: u64,
    #[prost(uint64, tag = "14")]
    pub deleted_objects: u64,
    #[prost(uint64, tag = "15")]
    pub deleted_files: u64,
    #[prost(uint64, tag = "16")]
    pub deleted_bytes: u64,
    /// For a deletion of all data: whether it may have begun. Until then, the repository may come back.
    #[prost(bool, optional, tag = "17")]
    pub is_irrevocable: Option<bool>,
    /// The number of idle branches that it has deleted, and the names of the first few.
    #[prost(uint64, tag = "18")]
    pub expired_branches: u64,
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

    pub fn note_progress(&mut self) {
        self.runs_before_progress = self.runs.saturating_sub(1);
    }
}

pub fn key(repository: &RepositoryId) -> Bytes {
    key::key(Table::GcRun, &[repository.as_bytes()])
}

pub fn deletion_key(repository: &RepositoryId) -> Bytes {
    key::key(Table::GcRun, &[repository.as_bytes(), b"d"])
}

pub fn is_deletion_key(key: &[u8]) -> bool {
    key::rest(key, Table::GcRun, &[]).is_some_and(|rest| rest.len() > size_of::<RepositoryId>())
}

pub fn range() -> KeyRange {
    KeyRange::prefix(&key::key(Table::GcRun, &[]))
}
