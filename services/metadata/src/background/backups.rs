//! Writing and deleting backups, and the schedule of backups and collections.

use std::sync::Arc;
use std::time::Duration;

use braid_backup::{Manifest, Writer};
use braid_boxed::boxed;
use braid_catalog::{BackupRecord, Catalog, FileUsage};
use braid_objects::{ObjectStore, StorageUri};
use braid_types::{Code, Error, Result};

use crate::background::clean_up::count;
use crate::metadata::Metadata;
use crate::service::Service;
use crate::storage::deletion::delete_backup;

/// When backups and collections start by themselves.
#[derive(Debug, Clone)]
pub struct Schedule {
    /// Where backups are written; by default `_backups/` under the default storage prefix.
    pub backup_storage: Option<StorageUri>,
    /// Time between two backups.
    pub backup_interval: Option<Duration>,
    /// Number of scheduled backups that are kept.
    pub backup_keep: usize,
    /// Time between two collections of a repository that has retention rules.
    pub gc_interval: Option<Duration>,
}

impl Default for Schedule {
    fn default() -> Self {
        Self { backup_storage: None, backup_interval: None, backup_keep: 7, gc_interval: None }
    }
}

impl Service {
    /// Begins a backup, which goes on in the background. With an `interval`, only if one is due.
    pub(crate) async fn begin_backup(&self, interval: Option<Duration>) -> Result<Option<BackupRecord>> {
        if self.settings.storage_kind == "local" {
            let message = "this server keeps its data in its folder: stop it, and copy the folder";
            return Err(Error::new(Code::PreconditionFailed, "backup", message));
        }
        let default = || format!("{}/_backups", self.default_prefix.to_string().trim_end_matches('/'));
        let prefix = self.settings.schedule.backup_storage.as_ref().map_or_else(default, ToString::to_string);
        self.backup_store(&prefix)?;
        // Older versions would delete what the backup needs.
        self.keys.require_this_version().await?;
        let Some((backup, snapshot)) = self.catalog.begin_backup(&prefix, interval).await? else {
            return Ok(None);
        };
        let writer = Writer::new(snapshot, self.backup_store(&backup.location)?, &backup.name);
        let (catalog, stop, mut record) =
            (self.catalog.clone(), self.shutdown.draining.clone(), backup.clone());
        tokio::spawn(async move {
            let stopped = Error::new(Code::Unavailable, "backup", "its server was stopped");
            let written = stop
                .run_until_cancelled(Box::pin(write(&catalog, writer, &mut record)))
                .await
                .unwrap_or(Err(stopped));
            count("backups", written.as_ref().map(|()| true));
            if let Err(error) = written {
                tracing::warn!(backup = record.name, %error, "the backup has failed");
                // Otherwise its lease tells.
                (record.is_finished, record.failure) = (false, Some(error.to_string()));
                drop(catalog.save_backup(&record).await);
            }
        });
        Ok(Some(backup))
    }

    pub(crate) async fn remove_backup(&self, backup: &BackupRecord) -> Result<()> {
        let permit = self.catalog.deletion_guard(&backup.location).permit(FileUsage::Unreferenced).await?;
        delete_backup(&permit, &*self.backup_store(&backup.location)?).await?;
        self.catalog.forget_backup(&backup.name).await
    }

    fn backup_store(&self, uri: &str) -> Result<Arc<dyn ObjectStore>> {
        Ok(Arc::clone(&self.namespaces.open(uri)?.store))
    }

    /// Starts the backup that is due, and deletes the scheduled ones that are older than those to keep.
    async fn follow_backup_schedule(&self, interval: Duration) -> Result<()> {
        if self.catalog.is_standby().await? {
            return Ok(());
        }
        self.begin_backup(Some(interval)).await?;
        let (mut newer, now) = (0, self.clock.now());
        for backup in self
            .catalog
            .backups()
            .await?
            .iter()
            .rev()
            .filter(|backup| backup.is_scheduled && !backup.is_running(now))
        {
            if newer >= if backup.is_finished { self.settings.schedule.backup_keep } else { 1 } {
                self.remove_backup(backup).await?;
            }
            newer += usize::from(backup.is_finished);
        }
        Ok(())
    }

    /// Starts what the schedule has due.
    pub(crate) async fn follow_schedule(&self) {
        if let Some(interval) = self.settings.schedule.backup_interval
            && let Err(error) = self.follow_backup_schedule(interval).await
        {
            count("backups", Err(&error));
            tracing::warn!(%error, "cannot follow the schedule of backups; the next run tries again");
        }
        if let Some(interval) = self.settings.schedule.gc_interval
            && let Err(error) = self.catalog.start_due_collections(interval).await
        {
            tracing::warn!(%error, "cannot start scheduled collections; the next run tries again");
        }
    }
}

impl Metadata {
    /// Makes the restored rows of a backup those of an installation on standby. No server may use them yet.
    #[boxed]
    pub async fn adopt_backup(&self, manifest: &Manifest) -> Result<()> {
        self.service.catalog.adopt_backup(&manifest.name, manifest.rows, manifest.bytes).await
    }
}

async fn write(catalog: &Catalog, mut writer: Writer, record: &mut BackupRecord) -> Result<()> {
    while let Some(totals) = writer.write_part().await? {
        (record.rows, record.bytes) = (totals.rows, totals.bytes);
        catalog.save_backup(record).await?;
    }
    writer.finish().await?;
    record.is_finished = true;
    catalog.save_backup(record).await
}
