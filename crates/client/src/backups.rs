//! Backups of the whole installation.

use braid_types::Error;
use braid_wire::rpc::backup_service;
use braid_wire::{Backup, Backups, DeleteBackup, TakeOverReport, proto};

use crate::Client;
use crate::call::{answer, done};

impl Client {
    /// Begins a backup. [`list_backups`](Self::list_backups) tells when it is finished.
    pub async fn start_backup(&self) -> Result<Backup, Error> {
        done(self.once(proto::StartBackupRequest {}, backup_service::START_BACKUP).await?)
    }

    /// Lists all backups.
    pub async fn list_backups(&self) -> Result<Backups, Error> {
        answer(self.read(proto::ListBackupsRequest {}, backup_service::LIST_BACKUPS).await?)
    }

    /// Deletes a backup, or stops a running one.
    pub async fn delete_backup(&self, request: DeleteBackup) -> Result<(), Error> {
        self.once(proto::DeleteBackupRequest::from(request), backup_service::DELETE_BACKUP).await.map(drop)
    }

    /// Makes this installation the primary. [`take_over_with_report`](Self::take_over_with_report) also returns the
    /// locations that could not be taken over.
    pub async fn take_over(&self) -> Result<(), Error> {
        self.take_over_with_report().await.map(drop)
    }

    /// Makes this installation the primary. The previous primary then refuses writes, and deletes nothing.
    pub async fn take_over_with_report(&self) -> Result<TakeOverReport, Error> {
        done(self.once(proto::TakeOverRequest {}, backup_service::TAKE_OVER).await?)
    }
}
