//! What deletions do for the safety of backups.

use braid_types::Result;

use crate::context::Context;
use crate::record::Row;
use crate::record::backup::{self, BackupRecord};
use crate::view::{Reads, scan_all};

pub(crate) async fn load_backups(reads: &dyn Reads) -> Result<Vec<BackupRecord>> {
    scan_all(reads, backup::range(), |_, row| BackupRecord::from_row(row)).await
}

impl Context {
    /// Returns the backups that are finished or running, the oldest first.
    pub(crate) async fn kept_backups(&self) -> Result<Vec<BackupRecord>> {
        let mut backups = load_backups(&self.snapshot().await?).await?;
        backups.retain(|backup| backup.is_finished || backup.is_running(self.now()));
        Ok(backups)
    }
}
