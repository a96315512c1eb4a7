//! Running garbage collections: `x | repository id` → options, lease and progress. Times are Unix seconds.
//!
//! A deletion of all of a repository's data is announced by such a row too, under `x | repository id | d`. Its lease
//! never ends, so no process runs it.

use braid_kv::KeyRange;
use braid_types::RepositoryId;
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::Row;

#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub(crate) enum Phase {
    Marking = 0,
    Deleting = 1,
    Paused = 2,
    Finished = 3,
    Failed = 4,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct GcRun {
    #[prost(string, tag = "1")]
    pub(crate) repository: String,
    #[prost(int64, tag = "2")]
    pub(crate) quarantine_seconds: i64,
    #[prost(uint32, optional, tag = "3")]
    pub(crate) deletes_per_second: Option<u32>,
    #[prost(bool, tag = "4")]
    pub(crate) full: bool,
    /// The locations in which it deletes data.
    #[prost(string, repeated, tag = "5")]
    pub(crate) places: Vec<String>,
    /// A random number that identifies the attempt holding the lease.
    #[prost(fixed64, tag = "6")]
    pub(crate) holder: u64,
    #[prost(int64, tag = "7")]
    pub(crate) leased_until: i64,
    #[prost(bool, tag = "8")]
    pub(crate) is_pause_requested: bool,
    #[prost(enumeration = "Phase", tag = "9")]
    pub(crate) phase: i32,
    #[prost(string, optional, tag = "10")]
    pub(crate) note: Option<String>,
    #[prost(int64, tag = "11")]
    pub(crate) started: i64,
    #[prost(uint64, tag = "12")]
    pub(crate) files_read: u64,
    #[prost(uint64, tag = "13")]
    pub(crate) deleted_commits: u64,
    #[prost(uint64, tag = "14")]
    pub(crate) deleted_objects: u64,
    #[prost(uint64, tag = "15")]
    pub(crate) deleted_files: u64,
    #[prost(uint64, tag = "16")]
    pub(crate) deleted_bytes: u64,
    /// For a deletion of all data: whether it may have begun. Until then, the repository may come back.
    #[prost(bool, optional, tag = "17")]
    pub(crate) is_irrevocable: Option<bool>,
    /// The number of idle branches that it has deleted, and the names of the first few.
    #[prost(uint64, tag = "18")]
    pub(crate) expired_branches: u64,
    #[prost(string, repeated, tag = "19")]
    pub(crate) first_expired_branches: Vec<String>,
    /// Why an idle branch could not be deleted.
    #[prost(string, optional, tag = "20")]
    pub(crate) expiry_failure: Option<String>,
}

impl Row for GcRun {
    const WHAT: &str = "record of a running garbage collection";
}

pub(crate) fn key(repository: &RepositoryId) -> Bytes {
    key::key(Table::GcRun, &[repository.as_bytes()])
}

pub(crate) fn deletion_key(repository: &RepositoryId) -> Bytes {
    key::key(Table::GcRun, &[repository.as_bytes(), b"d"])
}

pub(crate) fn range() -> KeyRange {
    KeyRange::prefix(&key::key(Table::GcRun, &[]))
}
