//! Beginning and resuming backups, and the schedule of backups and collections.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{awaits_take_over, is_standby};
use braid_catalog::{BackupRecord, list_backups, load_backup_records};
use braid_feature_gc::start_due_collections;
use braid_objects::ObjectStore;
use braid_service::extend::{count, format_canonical};
use braid_service::{Service, Settings};
use braid_types::{Code, Error, Result, Time};

use crate::backups::records::{expire_backups_alone, save_backup, take_backup_lease};
use crate::backups::removal::remove_backup;
use crate::backups::run::spawn_backup;
use crate::backups::{is_backup_due, record_new_backup, record_stored_backups};

/// A backup that is dated further ahead was made under a wrong clock.
const CLOCK_TOLERANCE: Duration = Duration::from_secs(3600);

/// Returns the URI of the folder for new backups; `None` for a server that keeps its data in its own folder.
pub fn backup_place(settings: &Settings) -> Option<String> {
    (!settings.has_local_storage()).then(|| match &settings.schedule.backup_storage {
        Some(uri) => format_canonical(uri),
        None => format!("{}/_backups", settings.default_storage_prefix.trim_end_matches('/')),
    })
}

/// Begins a backup, which goes on in the background. With an `interval`, only if one is due.
pub async fn begin_backup(service: &Service, interval: Option<Duration>) -> Result<Option<BackupRecord>> {
    let Some(prefix) = backup_place(&service.settings) else {
        let message = "this server keeps its data in its folder: stop it, and copy the folder";
        return Err(Error::new(Code::PreconditionFailed, "backup", message));
    };
    open_backup_store(service, &prefix)?;
    fail_abandoned_backups(service).await?;
    let key_check = service.keys.key_check().await?;
    let schedule = &service.settings.schedule;
    let is_incremental =
        !schedule.backup_full && (schedule.backup_incremental || !service.keys.had_full_backups().await?);
    let Some((backup, snapshot)) = record_new_backup(&service.catalog, &prefix, interval).await? else {
        return Ok(None);
    };
    let timestamp = is_incremental.then(|| snapshot.timestamp().into());
    let backup = BackupRecord { key_check, timestamp, ..backup };
    save_backup(&service.catalog, &backup).await?;
    spawn_backup(service, backup.clone(), Some(snapshot)).await?;
    Ok(Some(backup))
}

/// Goes on with a backup whose node was lost.
pub async fn resume_backup(service: &Service) -> Result<()> {
    let Some(backup) = take_backup_lease(&service.catalog).await? else { return Ok(()) };
    tracing::info!(backup = backup.name, "resuming the backup of a lost node");
    spawn_backup(service, backup, None).await
}

async fn fail_abandoned_backups(service: &Service) -> Result<()> {
    for backup in crate::backups::records::fail_abandoned_backups(&service.catalog).await? {
        tracing::warn!(backup, "the backup has failed, because its server has stopped");
        count_backups("abandoned", 1);
    }
    Ok(())
}

/// Sets the metrics of backups from their records.
#[boxed]
pub async fn report_backups(service: &Service) {
    let interval = service.settings.schedule.backup_interval.unwrap_or_default();
    metrics::gauge!("braid_backup_interval_seconds").set(interval.as_secs_f64());
    for result in ["finished", "failed", "abandoned"] {
        count_backups(result, 0);
    }
    match load_backup_records(&service.catalog).await {
        Ok(records) => {
            let latest = service.clock.now().plus(CLOCK_TOLERANCE).seconds;
            let finished = records.iter().filter(|backup| backup.is_finished && backup.started <= latest);
            set_last_success(finished.map(|backup| backup.started).max().unwrap_or(0));
        }
        Err(error) => {
            tracing::warn!(%error, "cannot read the records of backups; the next run tries again");
        }
    }
}

/// Returns whether a backup's bucket is gone, or is unreachable and no longer takes backups.
pub(crate) async fn is_in_lost_storage(service: &Service, backup: &BackupRecord) -> Result<bool> {
    let place = backup.place();
    match braid_backup::list(&open_backup_store(service, place)?, place).await {
        Ok(listed) => Ok(listed.is_none()),
        Err(error) if backup.is_restorable() || backup_place(&service.settings).as_deref() == Some(place) => {
            Err(error)
        }
        Err(_) => Ok(true),
    }
}

pub(super) fn open_backup_store(service: &Service, uri: &str) -> Result<Arc<dyn ObjectStore>> {
    Ok(Arc::clone(&service.namespaces.open(uri)?.store))
}

/// Starts the backup that is due, and deletes the scheduled ones that are older than those to keep.
async fn follow_backup_schedule(service: &Service, interval: Duration) -> Result<()> {
    if is_standby(&service.catalog).await? {
        return Ok(());
    }
    if is_backup_due(&service.catalog, interval).await?
        && begin_backup(service, Some(interval)).await?.is_some()
    {
        record_stored_backups(&service.catalog, &[]).await?;
    }
    let (keep, now) = (service.settings.schedule.backup_keep, service.clock.now());
    // Most runs have nothing to delete, and need not ask the bucket.
    if find_surplus_backups(load_backup_records(&service.catalog).await?, keep, now).is_empty()
        || awaits_take_over(&service.catalog).await?
    {
        return Ok(());
    }
    expire_backups_alone(&service.catalog, remove_surplus_backups(service, keep)).await
}

#[boxed]
async fn remove_surplus_backups(service: &Service, keep: usize) -> Result<()> {
    let mut result = Ok(());
    for backup in find_surplus_backups(
        list_backups(&service.catalog).await?,
        keep,
        service.catalog.checked_now().await?,
    ) {
        result = result.and(remove_backup(service, &backup).await);
    }
    result
}

/// Starts what the schedule has due.
pub async fn follow_schedule(service: &Service) {
    if let Err(error) = fail_abandoned_backups(service).await {
        tracing::warn!(%error, "cannot look for abandoned backups; the next run tries again");
    }
    report_backups(service).await;
    if let Some(interval) = service.settings.schedule.backup_interval
        && let Err(error) = follow_backup_schedule(service, interval).await
    {
        count("backups", Err(&error));
        tracing::warn!(%error, "cannot follow the schedule of backups; the next run tries again");
    }
    if let Some(interval) = service.settings.schedule.gc_interval
        && let Err(error) = start_due_collections(&service.catalog, interval).await
    {
        tracing::warn!(%error, "cannot start scheduled collections; the next run tries again");
    }
}

/// Returns the scheduled backups that are no longer needed, of all backups in the order of time. Only those that can be
/// restored count towards `keep`. A failed one stays until a later one has succeeded.
fn find_surplus_backups(backups: Vec<BackupRecord>, keep: usize, now: Time) -> Vec<BackupRecord> {
    let (mut newer, mut surplus) = (0, Vec::new());
    for backup in backups.into_iter().rev().filter(|backup| backup.is_scheduled && !backup.is_running(now)) {
        let needed = if backup.is_finished { keep } else { 1 };
        if newer >= needed {
            surplus.push(backup);
        } else if backup.is_restorable() {
            newer += 1;
        }
    }
    surplus
}

pub(super) fn count_backups(result: &'static str, number: u64) {
    metrics::counter!("braid_backups_total", "result" => result).increment(number);
}

pub(super) fn set_last_success(seconds: i64) {
    metrics::gauge!("braid_backup_last_success_timestamp_seconds").set(seconds as f64);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_backup_does_not_replace_a_sound_one() {
        let backup = |name: &str, is_finished, failure: Option<&str>| BackupRecord {
            name: name.to_owned(),
            is_finished,
            failure: failure.map(str::to_owned),
            is_scheduled: name != "manual",
            ..BackupRecord::default()
        };
        let backups = vec![
            backup("manual", true, None),
            backup("old", true, None),
            backup("kept", true, None),
            backup("failed", false, Some("stopped")),
            backup("damaged", true, Some("a part is missing")),
            backup("new", true, None),
        ];
        let names: Vec<_> =
            find_surplus_backups(backups, 2, Time::default()).into_iter().map(|backup| backup.name).collect();
        assert_eq!(names, ["failed", "old"]);
    }
}
