//! Backups of the whole installation.

use braid_types::Time;

use crate::field::record;

record! {
    /// A backup.
    #[derive(Default)]
    Backup = Backup {
        /// Its name.
        name: String,
        /// The URI to restore it from.
        location: String,
        /// When it began. It has the state of that moment.
        started_at: Time as required,
        /// `running`, `finished` or `failed`.
        state: String,
        /// Why it failed.
        failure: String,
        /// The records that are written.
        records: u64,
        /// Their stored size.
        bytes: u64,
        /// Whether the schedule made it, and may delete it.
        scheduled: bool,
    }
}

record! {
    /// All backups.
    Backups = ListBackupsResponse {
        /// The oldest first.
        backups: Vec<Backup>,
        /// Whether this installation was restored, and has not taken over yet.
        standby: bool,
    } with new
}

record! {
    /// Deletes a backup, or stops a running one.
    DeleteBackup = DeleteBackupRequest {
        /// Its name.
        name: String,
    } with new
}

record! {
    /// The result of a take-over.
    TakeOverReport = TakeOverResponse {
        /// One message for each location that could not be taken over.
        warnings: Vec<String>,
    } with new
}
