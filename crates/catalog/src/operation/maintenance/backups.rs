//! The records of backups, and what a restored installation does with the rows that it got.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::attempt::{Attempt, finish, repeatable, retry};
use crate::backup_guards::load_backups;
use crate::context::Context;
use crate::load::{load_repositories, load_row};
use crate::record::backup::{self, BackupRecord};
use crate::record::gc::{Expiry, GcKey, GcRecord};
use crate::record::gc_run::{self, GcRun};
use crate::record::{RepositoryRecord, Row};
use crate::view::scan_all;

/// Allowed difference between the clocks of nodes, in seconds.
const CLOCK_SKEW: i64 = 15 * 60;
const SUBJECT: &str = "backup";

impl Context {
    /// Returns all backups, the oldest first.
    #[boxed]
    pub async fn backups(&self) -> Result<Vec<BackupRecord>> {
        load_backups(&self.snapshot().await?).await
    }

    /// Begins a backup under the URI `prefix`, and returns the state to write. With the `interval` of a schedule, returns `None` if
    /// none is due.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if one is running.
    #[boxed]
    pub async fn begin_backup(
        &self,
        prefix: &str,
        interval: Option<Duration>,
    ) -> Result<Option<(BackupRecord, Arc<dyn Snapshot>)>> {
        let Some(backup) = retry(self, || self.try_begin_backup(prefix, interval)).await? else {
            return Ok(None);
        };
        Ok(Some((backup, self.parts.kv.held_snapshot().await?)))
    }

    async fn try_begin_backup(
        &self,
        prefix: &str,
        interval: Option<Duration>,
    ) -> Result<Attempt<Option<BackupRecord>>> {
        let (mut txn, now) = (self.begin().await?, self.now());
        let backups = load_backups(&txn).await?;
        let running = backups.iter().find(|backup| backup.is_running(now));
        if let Some(interval) = interval {
            // A failed one is repeated sooner.
            let pause = |backup: &BackupRecord| {
                if backup.is_finished { interval } else { interval / 8 }.as_secs().cast_signed()
            };
            if running.is_some()
                || backups
                    .iter()
                    .any(|backup| backup.is_scheduled && now.seconds < backup.started + pause(backup))
            {
                return Ok(Attempt::Done(None));
            }
        }
        if let Some(BackupRecord { name, .. }) = running {
            return Err(Error::new(
                Code::PreconditionFailed,
                name,
                format!("backup '{name}' is running: wait for it, or delete it"),
            ));
        }
        // A collection dates what it finds by its start.
        let runs = scan_all(&txn, gc_run::range(), |_, row| GcRun::from_row(row)).await?;
        let pin = runs
            .iter()
            .filter(|run| run.is_irrevocable.is_none())
            .map(|run| run.started)
            .fold(now.seconds, i64::min)
            - CLOCK_SKEW;
        let time = now.whole_seconds().to_string().replace(['-', ':'], "");
        let name = format!("{time}-{:04x}", u16::from_be_bytes(self.random().bytes()));
        let backup = BackupRecord {
            location: format!("{}/{name}", prefix.trim_end_matches('/')),
            name,
            started: now.seconds,
            pin,
            leased_until: now.plus(self.settings.lease_lifetime).seconds,
            is_scheduled: interval.is_some(),
            ..BackupRecord::default()
        };
        txn.lock(backup::key(""));
        txn.put(backup::key(&backup.name), backup.to_row());
        Ok(finish(txn, SUBJECT).await?.map(|()| Some(backup)))
    }

    /// Stores the progress or the end of a running backup.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if it was deleted, or was not saved for so long that its state may not have been kept.
    #[boxed]
    pub async fn save_backup(&self, backup: &BackupRecord) -> Result<()> {
        let (key, lifetime) = (backup::key(&backup.name), self.settings.lease_lifetime);
        retry(self, || async {
            let mut txn = self.begin().await?;
            let is_valid = |stored: BackupRecord| {
                stored.is_running(self.now().plus(lifetime / 4)) || (stored.is_finished && backup.is_finished)
            };
            if !load_row(&txn, &key).await?.is_some_and(is_valid) {
                return Err(Error::new(
                    Code::PreconditionFailed,
                    &backup.name,
                    "the backup was deleted, or has paused for too long",
                ));
            }
            txn.put(
                key.clone(),
                BackupRecord { leased_until: self.now().plus(lifetime).seconds, ..backup.clone() }.to_row(),
            );
            repeatable(finish(txn, SUBJECT).await)
        })
        .await
    }

    /// Deletes the record of a backup, and so its hold on collections.
    #[boxed]
    pub async fn forget_backup(&self, name: &str) -> Result<()> {
        self.write_rows(vec![(backup::key(name), None)]).await
    }

    /// Makes the rows of the backup `name` those of an installation of its own, which is on standby. No server may use them yet.
    #[boxed]
    pub async fn adopt_backup(&self, name: &str, rows: u64, bytes: u64) -> Result<()> {
        let snapshot = self.snapshot().await?;
        let mut changes = Vec::new();
        for range in backup::of_processes() {
            changes.extend(scan_all(&snapshot, range, |key, _| Ok((key.clone(), None))).await?);
        }
        let own: Option<BackupRecord> = load_row(&snapshot, &backup::key(name)).await?;
        changes.extend(own.map(|own| {
            (backup::key(name), Some(BackupRecord { is_finished: true, rows, bytes, ..own }.to_row()))
        }));
        self.write_rows(changes).await?;
        self.enter_standby().await?;
        for repository in load_repositories(&snapshot).await? {
            self.forget_collections(&repository).await?;
        }
        Ok(())
    }

    /// The original may since have deleted the ledger's files, and what was in quarantine. The next collection counts anew, and
    /// takes back the commits whose trees it finds.
    async fn forget_collections(&self, repository: &RepositoryRecord) -> Result<()> {
        let (snapshot, id) = (self.snapshot().await?, &repository.id);
        let presumed = |key: &Bytes, row: &Bytes| {
            let expiry = Expiry::from_row(row)?;
            Ok((!expiry.is_final).then(|| {
                (key.clone(), Some(Expiry { is_final: true, is_presumed: true, ..expiry }.to_row()))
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
        self.write_rows(changes).await
    }

    /// Writes rows, or deletes those without a value.
    pub(super) async fn write_rows(&self, rows: Vec<(Bytes, Option<Bytes>)>) -> Result<()> {
        for rows in rows.chunks(1000) {
            let write = || async {
                let mut txn = self.begin().await?;
                for (key, row) in rows.iter().cloned() {
                    match row {
                        Some(row) => txn.put(key, row),
                        None => txn.delete(key),
                    }
                }
                repeatable(finish(txn, SUBJECT).await)
            };
            retry(self, write).await?;
        }
        Ok(())
    }
}
