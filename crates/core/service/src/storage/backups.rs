//! The backups in a bucket, as the catalog describes them.

use braid_backup::StoredBackup;
use braid_catalog::BackupRecord;
use braid_objects::{StorageMap, Stores};
use braid_types::Result;

use super::namespaces::parse_storage_uri;
use super::store_error::store_error;

/// For a backup whose manifest does not tell, a GC run may have been going on for this many seconds when it began.
const ASSUMED_GC_SECONDS: i64 = 24 * 3600;

/// Lists the backups at `place`, except those that name another installation. Returns `None` if the bucket does not exist.
pub(super) async fn list(
    stores: &dyn Stores,
    installation: &str,
    place: &str,
) -> Result<Option<Vec<BackupRecord>>> {
    let store = stores.open(&parse_storage_uri(place)?).map_err(|error| store_error(&error, place))?;
    let Some(mut stored) = braid_backup::list(&store, place).await? else { return Ok(None) };
    stored.retain(|backup| backup.origin().is_none_or(|origin| origin.installation == installation));
    Ok(Some(stored.iter().map(|backup| record_of(backup, stores.storage_map())).collect()))
}

fn record_of(backup: &StoredBackup, map: &StorageMap) -> BackupRecord {
    let (origin, started) = (backup.origin(), backup.started.seconds);
    let (rows, bytes) = backup.manifest.as_ref().map_or((0, 0), |manifest| (manifest.rows, manifest.bytes));
    BackupRecord {
        name: backup.name.clone(),
        location: backup.location.clone(),
        started,
        pin: origin
            .map(|origin| origin.pin)
            .filter(|pin| *pin <= started)
            .unwrap_or(started - ASSUMED_GC_SECONDS),
        is_finished: backup.was_finished(),
        failure: backup.manifest.as_ref().err().map(ToString::to_string),
        rows,
        bytes,
        // The schedule never deletes a copy that someone made of its backup.
        is_scheduled: origin.is_some_and(|origin| {
            origin.scheduled && map.resolve(&origin.location) == map.resolve(&backup.location)
        }),
        ..BackupRecord::default()
    }
}
