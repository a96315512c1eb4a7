//! Deleting backups, behind the deletion guard.

use braid_backup::{Deleter, SWEEP_BYTES};
use braid_boxed::boxed;
use braid_catalog::extend::check_owner;
use braid_catalog::{BackupRecord, Catalog, FileUsage, guard_namespace, load_backup_records};
use braid_objects::ObjectStore;
use braid_resources::memory_budget::budget;
use braid_service::Service;
use braid_service::extend::delete_backup_files;
use braid_types::Result;

use crate::backups::forget_backup;
use crate::backups::records::stop_backup;
use crate::backups::runner::open_backup_store;

/// The failure of a backup that was deleted while it ran.
pub(super) const DELETED: &str = "it was deleted";

/// Stops a backup if it is running, and deletes it.
#[boxed]
pub async fn remove_backup(service: &Service, backup: &BackupRecord) -> Result<()> {
    check_owner(&service.catalog, &backup.location).await?;
    stop_backup(&service.catalog, &backup.name, DELETED).await?;
    let store = open_backup_store(service, backup.place())?;
    delete_files(&service.catalog, &*store, backup, FileUsage::Unreferenced).await?;
    forget_backup(&service.catalog, &backup.name).await?;
    if let Err(error) = remove_abandoned(service, &*store, backup.place()).await {
        tracing::warn!(%error, "cannot delete an abandoned backup; the next deletion of a backup tries again");
    }
    Ok(())
}

/// Deletes old unfinished backups without a record, as a lost installation leaves them. They would keep shared files forever.
async fn remove_abandoned(service: &Service, store: &dyn ObjectStore, place: &str) -> Result<()> {
    let records = load_backup_records(&service.catalog).await?;
    for name in braid_backup::abandoned(store, service.clock.now()).await? {
        if records.iter().all(|record| record.name != name) {
            let backup =
                BackupRecord { location: format!("{place}/{name}"), name, ..BackupRecord::default() };
            delete_files(&service.catalog, store, &backup, FileUsage::Expired).await?;
        }
    }
    Ok(())
}

/// Deletes the files of a backup, and the shared ones that no other needs. `store` is at the backup's place.
pub(super) async fn delete_files(
    catalog: &Catalog,
    store: &dyn ObjectStore,
    backup: &BackupRecord,
    usage: FileUsage,
) -> Result<()> {
    let deleter = GuardedDeleter { catalog, store, location: &backup.location, usage };
    if backup.place() == backup.location {
        return braid_backup::delete_copy(store, &deleter).await;
    }
    let _memory = budget().streams.reserve(SWEEP_BYTES).await?;
    braid_backup::delete(store, &backup.name, &deleter).await
}

/// Asks the guard before each batch.
struct GuardedDeleter<'a> {
    catalog: &'a Catalog,
    store: &'a dyn ObjectStore,
    location: &'a str,
    usage: FileUsage,
}

#[boxed]
impl Deleter for GuardedDeleter<'_> {
    async fn delete(&self, keys: &[String]) -> Result<()> {
        let permit = guard_namespace(self.catalog, self.location).permit(self.usage).await?;
        delete_backup_files(&permit, self.store, keys).await
    }
}
