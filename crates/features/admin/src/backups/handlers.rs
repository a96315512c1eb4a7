//! The handlers of the requests about backups and take-overs.

use braid_catalog::BackupRecord;
use braid_catalog::extend::is_standby;
use braid_feature_erasure::adopt_all_erasures;
use braid_service::extend::ListBackups;
use braid_service::{Caller, Service, StartBackup, TakeOver};
use braid_types::{Code, Error, Time};
use braid_wire as wire;

use crate::audit::take_over_audit_log;
use crate::backups::removal::remove_backup;
use crate::backups::runner::{begin_backup, is_in_lost_storage};
use crate::backups::take_over::take_over_as_primary;
use crate::backups::{forget_backup, record_stored_backups};

/// Begins a backup.
pub(crate) async fn start_backup(
    service: &Service,
    _: &Caller,
    _: StartBackup,
) -> Result<wire::Backup, Error> {
    Ok(show_backup(
        service,
        begin_backup(service, None).await?.expect("without a schedule, one is always due"),
    ))
}

/// Lists all backups.
pub(crate) async fn list_backups(
    service: &Service,
    _: &Caller,
    _: ListBackups,
) -> Result<wire::Backups, Error> {
    let backups: Vec<_> = braid_catalog::list_backups(&service.catalog)
        .await?
        .into_iter()
        .map(|backup| show_backup(service, backup))
        .collect();
    Ok(wire::Backups::new(backups, is_standby(&service.catalog).await?))
}

/// Deletes a backup.
pub(crate) async fn delete_backup(
    service: &Service,
    _: &Caller,
    wire::DeleteBackup { name, .. }: wire::DeleteBackup,
) -> Result<(), Error> {
    let missing = || Error::new(Code::SettingNotFound, &name, format!("there is no backup '{name}'"));
    // The other backups in its folder must stay known without it.
    record_stored_backups(&service.catalog, &[]).await?;
    let backups = braid_catalog::list_backups(&service.catalog).await?;
    let backup = backups.iter().find(|backup| backup.name == name).ok_or_else(missing)?;
    if is_in_lost_storage(service, backup).await? {
        tracing::warn!(
            location = backup.location,
            "the backup is unreachable, so only its record is deleted"
        );
        return forget_backup(&service.catalog, &name).await;
    }
    remove_backup(service, backup).await
}

/// Makes this installation the primary.
pub(crate) async fn take_over(
    service: &Service,
    _: &Caller,
    _: TakeOver,
) -> Result<wire::TakeOverReport, Error> {
    let mut warnings = take_over_as_primary(&service.catalog).await?;
    warnings.extend(take_over_audit_log(service).await);
    warnings.extend(adopt_all_erasures(service).await?);
    for warning in &warnings {
        tracing::warn!(%warning, "the take-over has left out a location");
    }
    Ok(wire::TakeOverReport::new(warnings))
}

fn show_backup(service: &Service, record: BackupRecord) -> wire::Backup {
    let mut backup = wire::Backup::default();
    (backup.state, backup.failure) = match &record.failure {
        _ if record.is_restorable() => ("finished".to_owned(), String::new()),
        _ if record.is_running(service.clock.now()) => ("running".to_owned(), String::new()),
        failure => {
            ("failed".to_owned(), failure.clone().unwrap_or_else(|| "its server has stopped".to_owned()))
        }
    };
    (backup.name, backup.location, backup.started_at) =
        (record.name, record.location, Time::from_seconds(record.started));
    (backup.records, backup.bytes, backup.scheduled) = (record.rows, record.bytes, record.is_scheduled);
    backup
}
