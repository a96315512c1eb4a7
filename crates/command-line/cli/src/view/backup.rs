//! Backups.

use std::fmt;

use braid_client::Backup;
use serde::Serialize;

use crate::columns::{TableCell, TableRow, TextTable};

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

impl BackupLine {
    /// Returns the table that a terminal gets, without a final newline.
    pub fn format_table(backups: &[Self]) -> String {
        let mut table = TextTable::default();
        for backup in backups {
            table.add(backup);
        }
        table.take_lines().trim_end().to_owned()
    }
}

impl TableRow for BackupLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("BACKUP", &self.name),
            TableCell::new("STATE", &self.state),
            TableCell::new("SIZE", format!("{} records", self.records)),
            TableCell::optional("LOCATION", self.failure.is_empty().then_some(&self.location)),
            TableCell::new("ERROR", &self.failure),
        ]
    }
}

impl fmt::Display for BackupLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.format_line())
    }
}
