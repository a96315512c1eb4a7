//! The records of backups, and what a restored installation does with the rows that it got.

pub(crate) mod handlers;
pub(crate) mod records;
pub(crate) mod removal;
pub(crate) mod restore_check;
mod run;
pub(crate) mod runner;
pub(crate) mod store_usage;
pub(crate) mod take_over;

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Attempt, BACKUP_SUBJECT, CommitExpiry, Context, DeletionState, GcKey, GcRecord, GcRun, Lease,
    PendingCopy, Row, backup, copy_queue, find_backups, finish, gc_run, is_waiting, load_backups,
    load_repositories, load_row, pending_copy, retry, scan_all,
};
use braid_catalog::{BackupRecord, RepositoryRecord, load_backup_records, pack_commits};
use braid_feature_gc::release_files;
use braid_kv::Snapshot;
use braid_types::{CLOCK_SKEW, Code, Error, Result, Time};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use crate::backups::take_over::{enter_standby, record_storage};

/// Number of commits whose files are made durable concurrently.
const COPIED_AT_ONCE: usize = 16;

/// Returns whether a schedule with this interval should begin a backup.
#[boxed]
pub(crate) async fn is_backup_due(context: &Context, interval: Duration) -> Result<bool> {
    Ok(is_due(&load_backup_records(context).await?, interval, context.now()))
}

/// Begins a backup under the URI `prefix`, and returns the state to write. With the `interval` of a schedule, returns `None` if
/// none is due.
///
/// # Errors
/// [`Code::PreconditionFailed`] if one is running, or this server's clock is wrong.
#[boxed]
pub(crate) async fn record_new_backup(
    context: &Context,
    prefix: &str,
    interval: Option<Duration>,
) -> Result<Option<(BackupRecord, Arc<dyn Snapshot>)>> {
    for repository in load_repositories(&context.snapshot().await?).await? {
        if let Err(error) = pack_quarantined(context, &repository).await {
            tracing::warn!(repository = %repository.name, %error, "the backup may lack the changes of expired commits");
        }
    }
    let Some(backup) = retry(context, || try_begin_backup(context, prefix, interval)).await? else {
        return Ok(None);
    };
    record_storage(context).await?;
    Ok(Some((backup, context.parts.kv.held_snapshot().await?)))
}

/// A backup does not keep the trees of commits in quarantine, so its packs must know what they and their children
/// changed. GC packs before it expires them, but earlier releases did not, and packs can be dropped for a rebuild.
#[boxed]
async fn pack_quarantined(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    if repository.gc_epoch == 0 {
        return Ok(());
    }
    let snapshot = context.snapshot().await?;
    let is_final = |_: &Bytes, row: &Bytes| Ok(CommitExpiry::from_row(row)?.is_final);
    if scan_all(&snapshot, GcKey::Expiry.range(&repository.id), is_final).await?.contains(&false) {
        let mut packing = Box::pin(pack_commits(context, repository.name.clone(), false));
        while packing.try_next().await?.is_some() {}
    }
    Ok(())
}

async fn try_begin_backup(
    context: &Context,
    prefix: &str,
    interval: Option<Duration>,
) -> Result<Attempt<Option<BackupRecord>>> {
    let (mut txn, now) = (context.begin().await?, context.now());
    let backups = load_backups(&txn).await?;
    let running = backups.iter().find(|backup| backup.is_running(now));
    if interval.is_some_and(|interval| !is_due(&backups, interval, now)) {
        return Ok(Attempt::Done(None));
    }
    if let Some(BackupRecord { name, .. }) = running {
        return Err(Error::new(
            Code::PreconditionFailed,
            name,
            format!("backup '{name}' is running: wait for it, or delete it"),
        ));
    }
    // A date in the future would let GC delete what the backup needs.
    let earlier = context.earlier_time_of_bucket(now).await?;
    let date = earlier.unwrap_or(now);
    if interval
        .is_some_and(|interval| backups.iter().any(|backup| delays_next(backup, interval, date.seconds)))
    {
        return Ok(Attempt::Done(None));
    }
    // A collection dates what it finds by its start.
    let runs = scan_all(&txn, gc_run::range(), |_, row| GcRun::from_row(row)).await?;
    let pin = runs.iter().filter(|run| !run.deletes_all()).map(|run| run.started).fold(now.seconds, i64::min)
        - CLOCK_SKEW;
    let time = date.whole_seconds().to_string().replace(['-', ':'], "");
    let name = format!("{time}-{:04x}", u16::from_be_bytes(context.random().bytes()));
    let mut backup = BackupRecord {
        location: format!("{}/{name}", prefix.trim_end_matches('/')),
        name,
        started: date.seconds,
        pin: if earlier.is_some() { BackupRecord::UNDATED } else { pin },
        is_scheduled: interval.is_some(),
        ..BackupRecord::default()
    };
    txn.lock(backup::key(""));
    let lease = Lease::grant(context, &mut *txn, backup::key(&backup.name), &mut backup);
    let committed = finish(txn, BACKUP_SUBJECT).await;
    lease.note_grant(context, &committed);
    Ok(committed?.map(|()| Some(backup)))
}

/// Copies the files that a backup's state has only in the fast store to the durable one. Files that are already known to be
/// lost are skipped, since they would stop all backups.
#[boxed]
pub(crate) async fn make_backup_durable(context: &Context, snapshot: &Arc<dyn Snapshot>) -> Result<()> {
    let mut pending = Vec::new();
    for range in [copy_queue(snapshot).await?, pending_copy::range(None)] {
        pending.extend(scan_all(snapshot, range, |_, row| PendingCopy::decode(row)).await?);
    }
    let repositories = load_repositories(snapshot).await?;
    let is_used = |namespace: &str| repositories.iter().any(|one| &*one.storage_namespace == namespace);
    pending.retain(|copy| !copy.is_lost && is_used(&copy.namespace));
    let copies: Vec<_> =
        pending.iter().map(|copy| context.parts.storage.make_durable(&copy.namespace, &copy.files)).collect();
    stream::iter(copies).buffer_unordered(COPIED_AT_ONCE).try_collect().await
}

/// Makes the records of finished backups agree with the bucket. Backups are also looked for in `more_places`.
#[boxed]
pub async fn record_stored_backups(context: &Context, more_places: &[String]) -> Result<()> {
    let records = load_backup_records(context).await?;
    let (found, _) = find_backups(context, &records, more_places).await;
    let deleted = records.iter().filter(|record| found.iter().all(|backup| backup.name != record.name));
    let changed = found.iter().filter(|backup| backup.is_restorable() && !records.contains(backup));
    let rows = deleted
        .map(|record| (backup::key(&record.name), None))
        .chain(changed.map(|record| (backup::key(&record.name), Some(record.to_row()))))
        .collect();
    context.write_rows(rows).await
}

/// Deletes the record of a backup.
#[boxed]
pub async fn forget_backup(context: &Context, name: &str) -> Result<()> {
    context.write_rows(vec![(backup::key(name), None)]).await
}

/// Makes the rows of the backup `name` those of an installation of its own, which is on standby. No server may use them yet.
#[boxed]
pub async fn adopt_backup(context: &Context, name: &str, rows: u64, bytes: u64) -> Result<()> {
    let snapshot = context.snapshot().await?;
    let mut changes = list_lease_deletions(context).await?;
    let own: Option<BackupRecord> = load_row(&snapshot, &backup::key(name)).await?;
    changes.extend(own.map(|own| {
        (backup::key(name), Some(BackupRecord { is_finished: true, rows, bytes, ..own }.to_row()))
    }));
    context.write_rows(changes).await?;
    enter_standby(context).await?;
    for repository in load_repositories(&snapshot).await? {
        forget_collections(context, &repository).await?;
    }
    Ok(())
}

/// Returns the deletions of the leases that the processes of another store have held.
async fn list_lease_deletions(context: &Context) -> Result<Vec<(Bytes, Option<Bytes>)>> {
    let (snapshot, mut changes) = (context.snapshot().await?, Vec::new());
    for range in backup::of_processes() {
        changes.extend(scan_all(&snapshot, range, |key, _| Ok((key.clone(), None))).await?);
    }
    Ok(changes)
}

/// The original may since have deleted the ledger's files, and what was in quarantine. The next collection counts anew, and
/// takes back the commits whose trees it finds.
pub(super) async fn forget_collections(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    let (snapshot, id) = (context.snapshot().await?, &repository.id);
    let presumed = |key: &Bytes, row: &Bytes| {
        let expiry = CommitExpiry::from_row(row)?;
        Ok((!expiry.is_final).then(|| {
            (key.clone(), Some(CommitExpiry { is_final: true, is_presumed: true, ..expiry }.to_row()))
        }))
    };
    let mut changes: Vec<_> =
        scan_all(&snapshot, GcKey::Expiry.range(id), presumed).await?.into_iter().flatten().collect();
    if let Some(record) = load_row::<GcRecord>(&snapshot, &GcKey::State.key(id, &[])).await? {
        changes.push((
            GcKey::State.key(id, &[]),
            Some(GcRecord { last_run: record.last_run, ..GcRecord::default() }.to_row()),
        ));
    }
    changes.extend(snapshot.get(&gc_run::key(id)).await?.map(|_| (gc_run::key(id), None)));
    // The original may have stopped a deletion of data since, so it goes on only if it is requested again.
    if let Some(mut deletion) = load_row::<GcRun>(&snapshot, &gc_run::deletion_key(id)).await? {
        deletion.set_deletion_state(DeletionState::Stopped);
        changes.push((gc_run::deletion_key(id), Some(deletion.to_row())));
    }
    context.write_rows(changes).await?;
    release_files(context, repository).await
}

fn is_due(backups: &[BackupRecord], interval: Duration, now: Time) -> bool {
    !backups.iter().any(|backup| backup.is_running(now) || delays_next(backup, interval, now.seconds))
}

/// Returns whether a backup is too recent for the schedule to begin another. A failed one is repeated sooner.
fn delays_next(backup: &BackupRecord, interval: Duration, now: i64) -> bool {
    let pause = if backup.is_finished { interval } else { interval / 8 };
    backup.is_scheduled && is_waiting(backup.started.saturating_add_unsigned(pause.as_secs()), now, pause)
}
