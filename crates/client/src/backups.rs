//! Backups of the whole installation.

use braid_types::Error;
use braid_wire::{Backup, Backups, TakeOverReport, proto, rpc};

use crate::Client;

impl Client {
    /// Begins a backup. [`list_backups`](Self::list_backups) tells when it is finished.
    pub async fn start_backup(&self) -> Result<Backup, Error> {
        self.call(rpc::START_BACKUP, proto::StartBackupRequest {}).await
    }

    /// Lists all backups.
    pub async fn list_backups(&self) -> Result<Backups, Error> {
        self.call(rpc::LIST_BACKUPS, proto::ListBackupsRequest {}).await
    }

    /// Makes this installation the primary. The previous primary then refuses writes, and deletes nothing.
    pub async fn take_over(&self) -> Result<TakeOverReport, Error> {
        self.call(rpc::TAKE_OVER, proto::TakeOverRequest {}).await
    }
}
