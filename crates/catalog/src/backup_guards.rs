//! What deletions do for the safety of backups.

use braid_types::{Code, Error, Result};

use crate::context::Context;
use crate::record::backup::{self, BackupRecord};
use crate::record::{RepositoryRecord, Row};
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

    /// Refuses the deletion of data that a backup needs.
    pub(crate) async fn refuse_backed_up(&self, repository: &RepositoryRecord) -> Result<()> {
        let needing = self
            .kept_backups()
            .await?
            .into_iter()
            .filter(|backup| backup.started >= repository.created.seconds);
        let (name, needing) =
            (repository.name.as_str(), needing.map(|backup| backup.name).collect::<Vec<_>>().join(", "));
        if needing.is_empty() {
            return Ok(());
        }
        let message = format!(
            "backups need the data of repository '{name}': delete them first, or keep the data ({needing})"
        );
        Err(Error::new(Code::PreconditionFailed, name, message))
    }
}
