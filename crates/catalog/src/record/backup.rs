//! Backups: `B | name` → where it is, and how far it got. Times are Unix seconds.

use braid_kv::KeyRange;
use braid_types::Time;
use bytes::Bytes;
use prost::Message;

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
    pub(crate) pin: i64,
    /// It has failed if it is not finished by this time.
    #[prost(int64, tag = "5")]
    pub(crate) leased_until: i64,
    /// Whether it can be restored.
    #[prost(bool, tag = "6")]
    pub is_finished: bool,
    /// Why it failed.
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
}

impl Row for BackupRecord {
    const WHAT: &str = "record of a backup";
}

impl BackupRecord {
    /// Returns whether a process is writing it.
    pub fn is_running(&self, now: Time) -> bool {
        !self.is_finished && self.failure.is_none() && now.seconds < self.leased_until
    }
}

pub(crate) fn key(name: &str) -> Bytes {
    key::key(Table::Backup, &[name.as_bytes()])
}

pub(crate) fn range() -> KeyRange {
    KeyRange::prefix(&key(""))
}

/// Returns the ranges of the rows that belong to processes, and mean nothing in a restored installation.
pub(crate) fn of_processes() -> [KeyRange; 2] {
    [Table::Lease, Table::Turn].map(|table| KeyRange::prefix(&key::key(table, &[])))
}
