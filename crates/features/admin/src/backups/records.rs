//! The runs of a backup: its lease, its progress, and what happens when its process is lost.
//!
//! Destroying a range ignores snapshots, so the clean-up destroys none that a backup reads while its lease lasts. A state is
//! therefore whole only if the lease has never ended, and the next run must begin *within* the lease of the last.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::BackupRecord;
use braid_catalog::extend::{
    Attempt, BACKUP_SUBJECT, Context, JobRow, Lease, LeaseRecord, Row, backup, can_resume_backup, check_run,
    choose_retry_pause, finish, is_backup_silent, is_safely_leased, is_waiting, lease, load_backups,
    load_job_rows, load_row, repeat_if_unknown, retry,
};
use braid_kv::{Snapshot, Transaction};
use braid_types::Result;

/// Time between two heartbeats of a running backup.
const HEARTBEAT: Duration = Duration::from_secs(5);
/// The task that deletes the backups which the schedule no longer keeps.
const EXPIRY: &str = "old-backups";

/// Stores the progress or the end of a running backup.
///
/// # Errors
/// [`Code::PreconditionFailed`](braid_types::Code::PreconditionFailed) if it was deleted, or was not saved for so long that its state may not have been kept.
#[boxed]
pub(crate) async fn save_backup(context: &Context, backup: &BackupRecord) -> Result<()> {
    let lease = Lease::of(backup::key(&backup.name), backup);
    let lifetime = lease.lifetime(context);
    let save = |_: &mut dyn Transaction, stored: &mut BackupRecord| {
        let is_valid = is_safely_leased(context, stored) || (stored.is_finished && backup.is_finished);
        let runs_before_progress = if backup.rows > stored.rows {
            backup.runs.saturating_sub(1)
        } else {
            stored.runs_before_progress
        };
        *stored = BackupRecord { runs_before_progress, ..backup.clone() };
        if is_valid { Ok(()) } else { Err(lease.lost()) }
    };
    lease.hold_for(context, lifetime, &save).await?.map(drop).ok_or_else(|| lease.lost())
}

/// Runs one attempt at a step of a backup, and renews the backup's lease meanwhile. After a transient error it pauses, adds to
/// the `failures` in a row, and returns `None`: the step is then to be repeated.
pub(crate) async fn try_backup_step<T>(
    context: &Context,
    backup: &BackupRecord,
    failures: &mut u64,
    step: impl Future<Output = Result<T>>,
) -> Result<Option<T>> {
    let attempt = async {
        let error = match step.await {
            Ok(done) => {
                *failures = 0;
                return Ok(Some(done));
            }
            Err(error) => error,
        };
        *failures += 1;
        let Some(pause) = choose_retry_pause(*failures, &error) else { return Err(error) };
        tracing::warn!(backup = backup.name, %error, "a step of the backup will be tried again");
        tokio::time::sleep(pause).await;
        Ok(None)
    };
    let lease = Lease::of(backup::key(&backup.name), backup);
    let beat = || async { save_backup(context, backup).await.map(|()| true) };
    Ok(lease.while_held(HEARTBEAT, attempt, beat).await?.flatten())
}

/// Marks the backups as failed whose processes have died, and which no other can resume. Returns their names. A process that
/// was only paused cannot save its backup afterwards.
#[boxed]
pub(crate) async fn fail_abandoned_backups(context: &Context) -> Result<Vec<String>> {
    retry(context, || async {
        let (mut txn, mut names) = (context.begin().await?, Vec::new());
        let mut abandoned = load_backups(&txn).await?;
        abandoned.retain(|backup| is_abandoned(context, backup));
        if abandoned.is_empty() {
            return Ok(Attempt::Done(names));
        }
        context.earlier_time_of_bucket(context.now()).await?;
        for mut backup in abandoned {
            backup.failure = Some("its server has stopped".to_owned());
            txn.put(backup::key(&backup.name), backup.to_row());
            names.push(backup.name);
        }
        Ok(repeat_if_unknown(finish(txn, BACKUP_SUBJECT).await)?.map(|()| names))
    })
    .await
}

fn is_abandoned(context: &Context, backup: &BackupRecord) -> bool {
    let now = context.now().seconds;
    let is_alive = is_waiting(backup.leased_until, now, context.settings.lease_lifetime)
        && match context.parts.kv.is_remote() {
            true => !is_backup_silent(context, backup) || can_resume_backup(context, backup),
            // Only one process at a time can open an embedded store.
            false => {
                backup.writer == context.holder().0
                    && !backup.is_abandoned(&backup::key(&backup.name), context)
            }
        };
    !backup.is_finished && backup.failure.is_none() && !is_alive
}

/// Begins the next run of a backup whose process was lost, and returns its record.
#[boxed]
pub(crate) async fn take_backup_lease(context: &Context) -> Result<Option<BackupRecord>> {
    let backups = load_job_rows::<BackupRecord>(context, backup::range()).await?;
    let free = backups.into_iter().find(|(key, backup)| backup.is_free(key, context));
    let Some((key, _)) = free else { return Ok(None) };
    Ok(Lease::<BackupRecord>::take(context, key).await?.map(|(_, backup)| backup))
}

/// Returns the state that the earlier runs of a [resumed](take_backup_lease) backup have read.
///
/// # Errors
/// If it had too many runs. The first read fails with [`Code::SnapshotExpired`](braid_types::Code::SnapshotExpired) if the store's GC has passed the state.
#[boxed]
pub(crate) async fn open_resumed_snapshot(
    context: &Context,
    backup: &BackupRecord,
) -> Result<Arc<dyn Snapshot>> {
    check_run(backup.runs_since_progress(), BACKUP_SUBJECT)?;
    let timestamp = backup.timestamp.expect("only a backup with a timestamp is resumed");
    Ok(context.parts.kv.held_snapshot_at(timestamp.into()).await?)
}

/// Makes a backup fail for a `reason`, unless it has ended. No run can save it afterwards.
#[boxed]
pub(crate) async fn stop_backup(context: &Context, name: &str, reason: &str) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        let found = load_row::<BackupRecord>(&txn, &backup::key(name)).await?;
        if let Some(open) = found.filter(|found| !found.is_finished && found.failure.is_none()) {
            txn.put(backup::key(name), BackupRecord { failure: Some(reason.to_owned()), ..open }.to_row());
        }
        repeat_if_unknown(finish(txn, BACKUP_SUBJECT).await)
    })
    .await
}

/// Runs the deletion of old backups, unless one is running. Several would be safe, but each would read all indexes.
pub(crate) async fn expire_backups_alone(
    context: &Context,
    deletion: impl Future<Output = Result<()>>,
) -> Result<()> {
    let Some(lease) = take_expiry_lease(context).await? else { return Ok(()) };
    let beat = || async { lease.save(context, &|_| {}).await };
    let deleted = lease.while_held(HEARTBEAT, deletion, beat).await;
    deleted.and(lease.end(context).await)
}

/// Unlike the lease of other tasks, it is not given again to the process that has it.
#[boxed]
async fn take_expiry_lease(context: &Context) -> Result<Option<Lease>> {
    let key = lease::key(EXPIRY);
    let mut txn = context.begin().await?;
    let found = txn.get(&key).await?.map(|row| LeaseRecord::decode(&row)).transpose()?;
    if found.is_some_and(|found| !found.is_free(&key, context)) {
        return Ok(None);
    }
    let mut row = found.unwrap_or(LeaseRecord { holder: context.holder(), fence: 0, expires: context.now() });
    let lease = Lease::grant(context, &mut *txn, key, &mut row);
    let committed = finish(txn, EXPIRY).await;
    lease.note_grant(context, &committed);
    Ok(committed?.is_done().then_some(lease))
}
