//! Backups: `B | name` → where it is, and how far it got. Times are Unix seconds.

use braid_kv::KeyRange;
use braid_types::Time;
use bytes::Bytes;
use prost::Message;

use super::generation;
use super::key::{self, Table};
use super::value::Row;

/// A backup of the installation.
#[derive(Clone, PartialEq, Message)]
pub struct BackupRecord {
    /// Its name. Names are in the order of time.
    #[prost(string, tag = "1")]
    pub name: String,
    /// The URI of its folder.
    #[prost(string, tag = "2")]
    pub location: String,
    /// When it began.
    #[prost(int64, tag = "3")]
    pub started: i64,
    /// Collections delete only what was garbage before this time.
    #[prost(int64, tag = "4")]
    pub pin: i64,
    /// It has failed if it is not finished by this time.
    #[prost(int64, tag = "5")]
    pub leased_until: i64,
    /// Whether it was written to its end.
    #[prost(bool, tag = "6")]
    pub is_finished: bool,
    /// Why it failed, or why it cannot be restored although it was finished.
    #[prost(string, optional, tag = "7")]
    pub failure: Option<String>,
    /// The rows that are written.
    #[prost(uint64, tag = "8")]
    pub rows: u64,
    /// Their stored size.
    #[prost(uint64, tag = "9")]
    pub bytes: u64,
    /// Whether the schedule made it, and may delete it.
    #[prost(bool, tag = "10")]
    pub is_scheduled: bool,
    /// When its process last showed that it is alive. Older versions did not store that.
    #[prost(int64, optional, tag = "11")]
    pub heartbeat: Option<i64>,
    /// The identity of that process.
    #[prost(bytes = "vec", tag = "12")]
    pub writer: Vec<u8>,
    /// A text that only the backup's master key opens; empty if that key is unknown.
    #[prost(bytes = "vec", tag = "13")]
    pub key_check: Vec<u8>,
    /// The number of its runs so far, which is its fence.
    #[prost(uint64, tag = "14")]
    pub runs: u64,
    /// The timestamp of its state, if it is incremental. Only then can another run go on with it.
    #[prost(uint64, optional, tag = "15")]
    pub timestamp: Option<u64>,
    /// The number of runs before the last one that has written rows.
    #[prost(uint64, tag = "16")]
    pub runs_before_progress: u64,
}

impl Row for BackupRecord {
    const WHAT: &str = "record of a backup";
}

impl BackupRecord {
    /// The pin of a backup that is dated by the object store, because the key-value store's clock was far ahead. Its date cannot be
    /// compared with those of files, so it keeps them all.
    pub const UNDATED: i64 = 0;

    /// Returns the key ranges that an incremental backup leaves out: the results of requests. They are most rows of a busy
    /// store, are all replaced within days, and only serve retries, which seldom outlast a restore.
    pub fn omitted_ranges() -> Vec<KeyRange> {
        generation::ranges_before(u64::MAX).into()
    }

    /// Returns whether it is finished, and not known to be damaged or unreachable.
    pub fn is_restorable(&self) -> bool {
        self.is_finished && self.failure.is_none()
    }

    /// Returns the URI to list it at: the folder around it, or its own if it is a copy under another name.
    pub fn place(&self) -> &str {
        self.location
            .strip_suffix(self.name.as_str())
            .and_then(|rest| rest.strip_suffix('/'))
            .unwrap_or(&self.location)
    }

    /// Returns whether a process is writing it.
    pub fn is_running(&self, now: Time) -> bool {
        !self.is_finished && self.failure.is_none() && now.seconds < self.leased_until
    }
}

/// Returns the key of the backup with this name.
pub fn key(name: &str) -> Bytes {
    key::key(Table::Backup, &[name.as_bytes()])
}

/// Returns the key range of all backups, ordered by name.
pub fn range() -> KeyRange {
    KeyRange::prefix(&key(""))
}

/// Returns the ranges of the rows that belong to processes, and mean nothing in a restored installation.
pub fn of_processes() -> [KeyRange; 3] {
    [Table::Lease, Table::BranchOwner, Table::Node].map(|table| KeyRange::prefix(&key::key(table, &[])))
}
