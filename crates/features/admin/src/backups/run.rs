//! One run of a backup, in the background.

use std::sync::Arc;
use std::time::Duration;

use braid_backup::{IncrementalWriter, LANE_BYTES, Manifest, Origin, Plan, Writer};
use braid_boxed::boxed;
use braid_catalog::extend::{awaits_take_over, can_resume_backup};
use braid_catalog::{BackupRecord, Catalog, FileUsage, load_backup_records};
use braid_kv::Snapshot;
use braid_objects::{ObjectStore, Prefixed};
use braid_resources::memory_budget::budget;
use braid_service::Service;
use braid_service::extend::count;
use braid_types::{Code, Error, Result};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::removal::{DELETED, delete_files};
use super::runner::{count_backups, set_last_success};
use crate::backups::make_backup_durable;
use crate::backups::records::{open_resumed_snapshot, save_backup, try_backup_step};
use crate::backups::runner::open_backup_store;

/// Maximum number of key ranges that are written at the same time.
const MAX_LANES: u64 = 32;
/// Shortest time between two updates of the record's totals.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

struct BackupRun {
    catalog: Catalog,
    record: BackupRecord,
    place: Arc<dyn ObjectStore>,
    origin: Origin,
    /// Number of failures in a row.
    failures: u64,
    saved: Instant,
}

/// Writes a backup whose lease this process has. Only its first run has a `snapshot`.
pub(super) async fn spawn_backup(
    service: &Service,
    record: BackupRecord,
    snapshot: Option<Arc<dyn Snapshot>>,
) -> Result<()> {
    let origin = Origin {
        installation: service.keys.installation().to_owned(),
        location: record.location.clone(),
        pin: record.pin,
        scheduled: record.is_scheduled,
        contested: awaits_take_over(&service.catalog).await?,
    };
    let place = open_backup_store(service, record.place())?;
    let run = BackupRun {
        catalog: service.catalog.clone(),
        record,
        place,
        origin,
        failures: 0,
        saved: Instant::now(),
    };
    tokio::spawn(run.until(service.shutdown.draining.clone(), snapshot));
    Ok(())
}

impl BackupRun {
    async fn until(mut self, stop: CancellationToken, snapshot: Option<Arc<dyn Snapshot>>) {
        match stop.run_until_cancelled(self.write(snapshot)).await {
            Some(Ok(())) => {
                count("backups", Ok(true));
                count_backups("finished", 1);
                set_last_success(self.record.started);
            }
            Some(Err(error)) => self.fail(error).await,
            None if can_resume_backup(&self.catalog, &self.record) => {
                tracing::info!(backup = self.record.name, "leaving the backup to another node");
            }
            None => self.fail(Error::new(Code::Unavailable, "backup", "its server was stopped")).await,
        }
    }

    #[boxed]
    async fn write(&mut self, snapshot: Option<Arc<dyn Snapshot>>) -> Result<()> {
        let snapshot = match snapshot {
            Some(snapshot) => snapshot,
            None => self.repeat(|| open_resumed_snapshot(&self.catalog, &self.record)).await?,
        };
        self.repeat(|| make_backup_durable(&self.catalog, &snapshot)).await?;
        match self.record.timestamp {
            Some(_) => self.write_incremental(snapshot).await?,
            None => self.write_full(snapshot).await?,
        }
        self.record.is_finished = true;
        save_backup(&self.catalog, &self.record).await
    }

    #[boxed]
    async fn write_incremental(&mut self, snapshot: Arc<dyn Snapshot>) -> Result<()> {
        let pool = &budget().streams;
        let lanes = (pool.usage().limit / 2 / LANE_BYTES).clamp(1, MAX_LANES);
        let _memory = self.repeat(|| async { Ok(pool.reserve(lanes * LANE_BYTES).await?) }).await?;
        let plan = Plan {
            snapshot,
            omitted: BackupRecord::omitted_ranges(),
            place: Arc::clone(&self.place),
            name: self.record.name.clone(),
            origin: self.origin.clone(),
            base: base_of(&self.record, self.repeat(|| load_backup_records(&self.catalog)).await?),
            lanes: lanes as usize,
        };
        let mut writer = self.repeat(|| IncrementalWriter::open(plan.clone())).await?;
        while self.advance(writer.write_part()).await? {}
        self.note(writer.totals());
        self.confirm().await?;
        self.repeat(|| writer.finish()).await
    }

    #[boxed]
    async fn write_full(&mut self, snapshot: Arc<dyn Snapshot>) -> Result<()> {
        let folder = Arc::new(Prefixed::new(Arc::clone(&self.place), format!("{}/", self.record.name)));
        let mut writer = Writer::new(snapshot, folder, &self.record.name, self.origin.clone());
        while self.advance(writer.write_part()).await? {}
        self.confirm().await?;
        self.repeat(|| writer.finish()).await
    }

    /// Tries a writer's step, and returns whether rows are left.
    async fn advance(&mut self, step: impl Future<Output = Result<Option<&Manifest>>>) -> Result<bool> {
        match try_backup_step(&self.catalog, &self.record, &mut self.failures, step).await? {
            Some(Some(totals)) => self.note(totals),
            Some(None) => return Ok(false),
            None => {}
        }
        if self.saved.elapsed() >= PROGRESS_INTERVAL {
            self.confirm().await?;
            self.saved = Instant::now();
        }
        Ok(true)
    }

    fn note(&mut self, totals: &Manifest) {
        self.record.rows = totals.rows;
        self.record.bytes = totals.bytes;
    }

    /// Saves the record, which proves that nothing has destroyed the rows that were read so far.
    async fn confirm(&self) -> Result<()> {
        self.repeat(|| save_backup(&self.catalog, &self.record)).await
    }

    /// Repeats a step by the rule for retries.
    async fn repeat<T, F: Future<Output = Result<T>>>(&self, step: impl Fn() -> F) -> Result<T> {
        let mut failures = 0;
        loop {
            if let Some(done) = try_backup_step(&self.catalog, &self.record, &mut failures, step()).await? {
                return Ok(done);
            }
        }
    }

    #[boxed]
    async fn fail(&mut self, error: Error) {
        self.record.is_finished = false;
        self.record.failure = Some(error.to_string());
        // Otherwise its lease tells.
        drop(save_backup(&self.catalog, &self.record).await);
        let backup = self.record.name.as_str();
        let stored = load_backup_records(&self.catalog)
            .await
            .map(|all| all.into_iter().find(|one| one.name == backup));
        if matches!(&stored, Ok(Some(stored)) if stored.runs > self.record.runs) {
            tracing::info!(backup, "another run has taken the backup over");
            return;
        }
        count("backups", Err(&error));
        count_backups("failed", 1);
        tracing::warn!(backup, %error, "the backup has failed");
        let is_deleted =
            stored.is_ok_and(|stored| stored.is_none_or(|one| one.failure.as_deref() == Some(DELETED)));
        if is_deleted
            && let Err(error) =
                delete_files(&self.catalog, &*self.place, &self.record, FileUsage::Unreferenced).await
        {
            tracing::warn!(backup, %error, "cannot delete what the backup wrote after its deletion");
        }
    }
}

/// Returns the backup whose files a new one reuses. Those keep replaced rows, so none is reused once the secrets were resealed.
fn base_of(new: &BackupRecord, mut backups: Vec<BackupRecord>) -> Option<String> {
    backups.retain(|old| old.is_restorable() && old.place() == new.place() && old.key_check == new.key_check);
    backups.into_iter().max_by_key(|old| old.timestamp).map(|old| old.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_base_is_the_newest_sound_backup_in_the_same_place_under_the_same_key() {
        let backup = |number: u64| BackupRecord {
            name: number.to_string(),
            location: format!("s3://vault/{number}"),
            timestamp: Some(number),
            is_finished: true,
            ..BackupRecord::default()
        };
        let backups = vec![
            backup(2),
            backup(1),
            BackupRecord { is_finished: false, ..backup(3) },
            BackupRecord { location: "s3://other/4".to_owned(), ..backup(4) },
            BackupRecord { key_check: vec![1], ..backup(5) },
        ];
        assert_eq!(base_of(&backup(6), backups).as_deref(), Some("2"));
    }
}
