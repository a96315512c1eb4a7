//! Backups.

use std::fmt;

use braid_client::Backup;
use serde::Serialize;

use crate::text::Plain;

/// A backup, on one line.
#[derive(Serialize)]
pub struct BackupLine {
    name: String,
    location: String,
    started_at: String,
    state: String,
    failure: String,
    records: u64,
    bytes: u64,
    scheduled: bool,
}

impl From<Backup> for BackupLine {
    fn from(
        Backup { name, location, started_at, state, failure, records, bytes, scheduled, .. }: Backup,
    ) -> Self {
        Self { name, location, started_at: started_at.to_string(), state, failure, records, bytes, scheduled }
    }
}

impl fmt::Display for BackupLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let last = if self.failure.is_empty() { &self.location } else { &self.failure };
        write!(f, "{}  {}  {} records  {}", Plain(&self.name), Plain(&self.state), self.records, Plain(last))
    }
}
