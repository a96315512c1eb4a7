//! What the deletion guard keeps for backups, apart from the garbage of GC runs.

use std::collections::BTreeSet;
use std::time::Duration;

use braid_types::Code;
use futures::TryStreamExt;

use super::lake::{Lake, repo};
use crate::record::gc::GcKey;
use crate::view::scan_all;
use crate::{BackupRecord, FileUsage, Folder};

const DAY: Duration = Duration::from_secs(24 * 3600);

/// Makes a backup, and lets a day pass.
pub(super) async fn back_up(lake: &Lake) -> BackupRecord {
    let (begun, _) = lake.catalog.begin_backup("s3://backups", None).await.unwrap().unwrap();
    let finished = BackupRecord { is_finished: true, ..begun };
    lake.catalog.save_backup(&finished).await.unwrap();
    lake.world.clock.advance(DAY);
    finished
}

fn files(lake: &Lake, folder: Folder) -> BTreeSet<String> {
    lake.world.ranges.folder(folder).files.lock().keys().cloned().collect()
}

/// Replaces all packs, and returns the new files.
async fn repack(lake: &Lake) -> BTreeSet<String> {
    let before = files(lake, Folder::Packs);
    lake.catalog.pack(repo(), true).try_collect::<Vec<_>>().await.unwrap();
    let new = &files(lake, Folder::Packs) - &before;
    assert!(!new.is_empty());
    new
}

#[tokio::test]
async fn each_backup_keeps_the_packs_of_its_time_and_no_others() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    let (of_first, first) = (repack(&lake).await, back_up(&lake).await);
    repack(&lake).await;
    let (of_second, second) = (repack(&lake).await, back_up(&lake).await);
    let current = repack(&lake).await;
    assert_eq!(files(&lake, Folder::Packs), &(&of_first | &of_second) | &current);
    for (backup, left) in [(second, &of_first | &current), (first, current)] {
        lake.catalog.forget_backup(&backup.name).await.unwrap();
        lake.catalog.pack_due().await.unwrap();
        assert_eq!(files(&lake, Folder::Packs), left);
    }
}

#[tokio::test]
async fn events_expire_on_time_but_their_file_stays_for_a_backup() {
    let lake = Lake::new().await;
    lake.events().await;
    lake.world.clock.advance(DAY);
    lake.catalog.seal_feeds().await.unwrap();
    let backup = back_up(&lake).await;
    lake.world.clock.advance(365 * DAY);
    lake.catalog.seal_feeds().await.unwrap();
    assert_eq!((lake.events().await.len(), files(&lake, Folder::Events).len()), (0, 1));

    lake.catalog.forget_backup(&backup.name).await.unwrap();
    lake.catalog.pack_due().await.unwrap();
    let periods = GcKey::UsePeriod.range(&lake.catalog.repository(&repo()).await.unwrap().id);
    let rows = scan_all(&lake.catalog.snapshot().await.unwrap(), periods, |_, _| Ok(())).await.unwrap();
    assert_eq!((rows.len(), files(&lake, Folder::Events).len()), (0, 0));
}

#[tokio::test]
async fn a_backup_with_a_date_in_the_future_keeps_all_garbage() {
    let lake = Lake::new().await;
    let backup = back_up(&lake).await;
    let usage = FileUsage::garbage_since(backup.pin);
    lake.catalog.deletion_guard("mem://lake").permit(usage).await.unwrap();
    let started = lake.catalog.now().plus(365 * DAY).seconds;
    lake.catalog.save_backup(&BackupRecord { started, pin: started, ..backup }).await.unwrap();
    let refused = lake.catalog.deletion_guard("mem://lake").permit(usage).await.map(drop).unwrap_err();
    assert_eq!(refused.code(), Code::PreconditionFailed);
}

#[tokio::test]
async fn a_standby_does_not_replace_the_latest_dump() {
    let lake = Lake::new().await;
    lake.catalog.enter_standby().await.unwrap();
    let mut dump = lake.catalog.dump(&repo()).await.unwrap();
    let refused = loop {
        match dump.next().await {
            Ok(event) => assert!(event.is_some(), "the dump was written"),
            Err(error) => break error,
        }
    };
    assert_eq!(refused.code(), Code::PreconditionFailed);
    assert!(lake.world.ranges.manifest.lock().is_none());
}
