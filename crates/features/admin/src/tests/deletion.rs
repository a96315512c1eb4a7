//! What the deletion guard keeps for backups, apart from the garbage of GC runs.

use std::collections::BTreeSet;
use std::time::Duration;

use braid_catalog::extend::{GcKey, scan_all};
use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::{
    BackupRecord, FileUsage, Folder, get_repository, guard_namespace, pack_commits, pack_due,
};
use braid_feature_exchange::start_dump;
use braid_feature_feed::seal_feeds;
use braid_feature_feed::testing::feed::LakeWithFeed;
use braid_types::Code;
use futures::TryStreamExt;

use crate::backups::records::save_backup;
use crate::backups::take_over::enter_standby;
use crate::backups::{forget_backup, record_new_backup};

const DAY: Duration = Duration::from_secs(24 * 3600);

/// Makes a backup, and lets a day pass.
pub(super) async fn back_up(lake: &Lake) -> BackupRecord {
    let (begun, _) = record_new_backup(&lake.catalog, "s3://backups", None).await.unwrap().unwrap();
    let finished = BackupRecord { is_finished: true, ..begun };
    save_backup(&lake.catalog, &finished).await.unwrap();
    lake.world.clock.advance(DAY);
    finished
}

fn files(lake: &Lake, folder: Folder) -> BTreeSet<String> {
    lake.world.ranges.folder(folder).files.lock().keys().cloned().collect()
}

/// Replaces all packs, and returns the new files.
async fn repack(lake: &Lake) -> BTreeSet<String> {
    let before = files(lake, Folder::Packs);
    pack_commits(&lake.catalog, repo(), true).try_collect::<Vec<_>>().await.unwrap();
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
        forget_backup(&lake.catalog, &backup.name).await.unwrap();
        pack_due(&lake.catalog).await.unwrap();
        assert_eq!(files(&lake, Folder::Packs), left);
    }
}

#[tokio::test]
async fn events_expire_on_time_but_their_file_stays_for_a_backup() {
    let lake = Lake::new().await;
    lake.events().await;
    lake.world.clock.advance(DAY);
    seal_feeds(&lake.catalog).await.unwrap();
    let backup = back_up(&lake).await;
    lake.world.clock.advance(365 * DAY);
    seal_feeds(&lake.catalog).await.unwrap();
    assert_eq!((lake.events().await.len(), files(&lake, Folder::Events).len()), (0, 1));

    forget_backup(&lake.catalog, &backup.name).await.unwrap();
    pack_due(&lake.catalog).await.unwrap();
    let periods = GcKey::UsePeriod.range(&get_repository(&lake.catalog, &repo()).await.unwrap().id);
    let rows = scan_all(&lake.catalog.snapshot().await.unwrap(), periods, |_, _| Ok(())).await.unwrap();
    assert_eq!((rows.len(), files(&lake, Folder::Events).len()), (0, 0));
}

#[tokio::test]
async fn a_backup_with_a_date_in_the_future_keeps_all_garbage() {
    let lake = Lake::new().await;
    let backup = back_up(&lake).await;
    let usage = FileUsage::garbage_since(backup.pin);
    guard_namespace(&lake.catalog, "mem://lake").permit(usage).await.unwrap();
    let started = lake.catalog.now().plus(365 * DAY).seconds;
    save_backup(&lake.catalog, &BackupRecord { started, pin: started, ..backup }).await.unwrap();
    let refused = guard_namespace(&lake.catalog, "mem://lake").permit(usage).await.map(drop).unwrap_err();
    assert_eq!(refused.code(), Code::PreconditionFailed);
}

#[tokio::test]
async fn a_standby_does_not_replace_the_latest_dump() {
    let lake = Lake::new().await;
    enter_standby(&lake.catalog).await.unwrap();
    let mut dump = start_dump(&lake.catalog, &repo()).await.unwrap();
    let refused = loop {
        match dump.next().await {
            Ok(event) => assert!(event.is_some(), "the dump was written"),
            Err(error) => break error,
        }
    };
    assert_eq!(refused.code(), Code::PreconditionFailed);
    assert!(lake.world.ranges.manifest.lock().is_none());
}
