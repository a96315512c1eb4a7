//! Backups of the whole installation.

mod removal;
pub(crate) mod restore_check;
mod run;
pub(crate) mod runner;
#[cfg(test)]
mod tests;

use braid_catalog::BackupRecord;
use braid_types::{Code, Error, Time};
use braid_wire as wire;

use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::{ListBackups, StartBackup, TakeOver};

impl Service {
    /// Begins a backup.
    pub fn start_backup<'a>(&'a self, caller: &'a Caller, request: StartBackup) -> Reply<'a, wire::Backup> {
        let handle = move |_| async move {
            Ok(self.shown(self.begin_backup(None).await?.expect("without a schedule, one is always due")))
        };
        self.change(caller, call!(START_BACKUP), request, handle)
    }

    /// Lists all backups.
    pub fn list_backups<'a>(&'a self, caller: &'a Caller, request: ListBackups) -> Reply<'a, wire::Backups> {
        let handle = move |_| async move {
            let backups: Vec<_> =
                self.catalog.backups().await?.into_iter().map(|backup| self.shown(backup)).collect();
            Ok(wire::Backups::new(backups, self.catalog.is_standby().await?))
        };
        self.read(caller, call!(LIST_BACKUPS), request, handle)
    }

    /// Deletes a backup.
    pub fn delete_backup<'a>(&'a self, caller: &'a Caller, request: wire::DeleteBackup) -> Reply<'a, ()> {
        let call = call!(DELETE_BACKUP).about(format!("backup '{}'", request.name));
        let handle = move |wire::DeleteBackup { name, .. }| async move {
            let missing = || Error::new(Code::SettingNotFound, &name, format!("there is no backup '{name}'"));
            // The other backups in its folder must stay known without it.
            self.catalog.record_stored_backups(&[]).await?;
            let backups = self.catalog.backups().await?;
            let backup = backups.iter().find(|backup| backup.name == name).ok_or_else(missing)?;
            if self.is_in_lost_storage(backup).await? {
                tracing::warn!(
                    location = backup.location,
                    "the backup is unreachable, so only its record is deleted"
                );
                return self.catalog.forget_backup(&name).await;
            }
            self.remove_backup(backup).await
        };
        self.change(caller, call, request, handle)
    }

    /// Makes this installation the primary.
    pub fn take_over<'a>(&'a self, caller: &'a Caller, request: TakeOver) -> Reply<'a, wire::TakeOverReport> {
        let handle = move |_| async move {
            let mut warnings = self.catalog.take_over().await?;
            warnings.extend(self.take_over_audit_log().await);
            warnings.extend(self.adopt_all_erasures().await?);
            for warning in &warnings {
                tracing::warn!(%warning, "the take-over has left out a location");
            }
            Ok(wire::TakeOverReport::new(warnings))
        };
        self.change(caller, call!(TAKE_OVER), request, handle)
    }

    fn shown(&self, record: BackupRecord) -> wire::Backup {
        let mut backup = wire::Backup::default();
        (backup.state, backup.failure) = match &record.failure {
            _ if record.is_restorable() => ("finished".to_owned(), String::new()),
            _ if record.is_running(self.clock.now()) => ("running".to_owned(), String::new()),
            failure => {
                ("failed".to_owned(), failure.clone().unwrap_or_else(|| "its server has stopped".to_owned()))
            }
        };
        (backup.name, backup.location, backup.started_at) =
            (record.name, record.location, Time::from_seconds(record.started));
        (backup.records, backup.bytes, backup.scheduled) = (record.rows, record.bytes, record.is_scheduled);
        backup
    }
}
