//! What collections leave to backups, and to another installation.

use std::time::Duration;

use braid_catalog::extend::{drop_all_packs, load_packs};
use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::{expr, repo};
use braid_catalog::{BackupRecord, Folder, SystemScope, get_commit_at, get_repository, pack_commits};
use braid_feature_gc::testing::bucket::{Bucket, DAY};
use braid_kv::{KeyRange, ScanOptions};
use braid_packs::Manifest;
use braid_types::{Code, Garbage};
use futures::TryStreamExt;

use crate::backups::records::{
    expire_backups_alone, fail_abandoned_backups, open_resumed_snapshot, save_backup, take_backup_lease,
};
use crate::backups::take_over::{enter_standby, take_over_as_primary};
use crate::backups::{adopt_backup, forget_backup, record_new_backup};
use crate::tests::lake::LakeWithAdmin;

async fn begin(bucket: &Bucket, interval: Option<Duration>) -> Option<BackupRecord> {
    record_new_backup(&bucket.lake.catalog, "s3://backups", interval).await.unwrap().map(|(backup, _)| backup)
}

async fn finish(bucket: &Bucket, backup: BackupRecord) -> String {
    save_backup(&bucket.lake.catalog, &BackupRecord { is_finished: true, ..backup.clone() }).await.unwrap();
    backup.name
}

#[tokio::test]
async fn what_a_backup_has_stays_until_it_is_deleted() {
    let (bucket, _) = Bucket::with_history().await;
    let (catalog, clock) = (&bucket.lake.catalog, &bucket.lake.world.clock);
    bucket.put("main", "staged").await;
    let needed = bucket.read("main").await.unwrap();
    let name = finish(&bucket, begin(&bucket, None).await.unwrap()).await;
    bucket.lake.delete("main", "staged").await;
    for _ in 0..3 {
        clock.advance(30 * DAY);
        bucket.lake.clean_up().await;
        bucket.collect(Duration::ZERO).await;
        assert!(needed.is_subset(&bucket.stored()));
    }
    forget_backup(catalog, &name).await.unwrap();
    bucket.collect(Duration::ZERO).await;
    assert!(!needed.is_subset(&bucket.stored()));
    bucket.read("main").await.unwrap();
}

#[tokio::test]
async fn commits_that_cannot_be_packed_behind_a_lost_file_do_not_expire() {
    let (bucket, old) = Bucket::with_garbage().await;
    let backup = finish(&bucket, begin(&bucket, None).await.unwrap()).await;
    let tree = get_commit_at(&bucket.lake.catalog, &SystemScope, &repo(), &expr(&old))
        .await
        .unwrap()
        .1
        .metarange
        .unwrap();
    bucket.lake.world.ranges.remove(tree.as_bytes());
    for is_held in [false, true] {
        let status = bucket.collect(DAY).await;
        let note = status.note.unwrap();
        assert_eq!(status.quarantined.commits, 1);
        assert!(note.contains("have lost files") && note.contains(&backup) == is_held, "{note}");
        bucket.lake.world.clock.advance(2 * DAY);
    }
    forget_backup(&bucket.lake.catalog, &backup).await.unwrap();
    let status = bucket.collect(DAY).await;
    assert_eq!((status.deleted.commits, status.note), (1, None));
}

#[tokio::test]
async fn a_backup_packs_the_commits_in_quarantine_whose_packs_were_dropped() {
    let (bucket, _) = Bucket::with_garbage().await;
    let catalog = &bucket.lake.catalog;
    assert_eq!(bucket.collect(DAY).await.quarantined.commits, 2);
    let repository = get_repository(catalog, &repo()).await.unwrap();
    drop_all_packs(catalog, &repository).await.unwrap();
    let (_, state) = record_new_backup(catalog, "s3://backups", None).await.unwrap().unwrap();
    assert_eq!(load_packs(&state, &repository).await.unwrap().manifest.commits(), 4);
}

#[tokio::test]
async fn a_standby_leaves_no_manifest_of_packs_that_a_restore_could_take() {
    let (bucket, _) = Bucket::with_garbage().await;
    let (catalog, folder) = (&bucket.lake.catalog, bucket.lake.world.ranges.folder(Folder::Packs));
    bucket.collect(Duration::ZERO).await;
    let saved = Manifest::saved(&*folder).await.unwrap();
    enter_standby(catalog).await.unwrap();
    pack_commits(catalog, repo(), true).try_collect::<Vec<_>>().await.unwrap();
    assert_eq!(Manifest::saved(&*folder).await.unwrap(), saved);
}

#[tokio::test]
async fn no_staged_rows_are_destroyed_while_a_backup_runs() {
    let bucket = Bucket::new().await;
    bucket.put("main", "a").await;
    bucket.lake.commit("main").await;
    bucket.lake.world.clock.advance(DAY);
    let backup = begin(&bucket, None).await.unwrap();
    let destroyer = bucket.lake.restarted_with(|settings| settings.small_token_rows = 0);
    assert_eq!(destroyer.clean_up().await.tokens, 0);
    finish(&bucket, backup).await;
    assert!(destroyer.clean_up().await.tokens > 0);
}

#[tokio::test]
async fn a_running_backup_still_reads_the_rows_that_a_transaction_deletes() {
    let bucket = Bucket::new().await;
    bucket.put("main", "a").await;
    let row = braid_catalog::extend::staged::key(&bucket.lake.record_of("main").await.open.token, b"a");
    bucket.lake.commit("main").await;
    bucket.lake.world.clock.advance(DAY);
    begin(&bucket, None).await.unwrap();
    let held = bucket.lake.world.kv.held_snapshot().await.unwrap();
    assert_eq!(bucket.lake.clean_up().await.tokens, 1);
    assert!(held.get(&row).await.unwrap().is_some());
}

#[tokio::test]
async fn one_backup_runs_at_a_time_and_a_paused_one_fails() {
    let bucket = Bucket::new().await;
    let (catalog, clock) = (&bucket.lake.catalog, &bucket.lake.world.clock);
    let paused = begin(&bucket, Some(DAY)).await.unwrap();
    assert_eq!(
        record_new_backup(catalog, "s3://backups", None).await.err().unwrap().code(),
        Code::PreconditionFailed
    );
    assert!(begin(&bucket, Some(DAY)).await.is_none());
    clock.advance(DAY / 8);
    assert_eq!(save_backup(catalog, &paused).await.unwrap_err().code(), Code::PreconditionFailed);
    finish(&bucket, begin(&bucket, Some(DAY)).await.expect("a failed one is repeated sooner")).await;
    clock.advance(DAY / 2);
    assert!(begin(&bucket, Some(DAY)).await.is_none());
    clock.advance(DAY / 2);
    assert!(begin(&bucket, Some(DAY)).await.is_some());
}

#[tokio::test]
async fn of_two_backups_at_once_the_later_is_told_of_the_other() {
    let bucket = Bucket::new().await;
    let other = bucket.lake.restarted();
    bucket.lake.world.interrupt(move || async move {
        record_new_backup(&other.catalog, "s3://backups", None).await.unwrap();
    });
    let refused = record_new_backup(&bucket.lake.catalog, "s3://backups", None).await.err().unwrap();
    assert!(refused.message().contains("is running"), "{refused}");
}

#[tokio::test]
async fn a_restored_installation_deletes_nothing_until_it_takes_over() {
    let (bucket, _) = Bucket::with_garbage().await;
    let (catalog, stored) = (&bucket.lake.catalog, bucket.stored());
    adopt_backup(catalog, "name", 0, 0).await.unwrap();
    bucket.start(Duration::ZERO).await;
    let refused = bucket.run().await;
    assert!(format!("{refused:?}").contains("braid backup take-over"), "{refused:?}");
    assert_eq!(bucket.stored(), stored);
    take_over_as_primary(catalog).await.unwrap();
    assert_ne!(bucket.collect(Duration::ZERO).await.deleted, Garbage::default());
}

#[tokio::test]
async fn a_backup_without_heartbeats_is_given_up_once_and_cannot_resume() {
    let bucket = Bucket::new().await;
    let (catalog, clock) = (&bucket.lake.catalog, &bucket.lake.world.clock);
    let backup = begin(&bucket, None).await.unwrap();
    for _ in 0..3 {
        save_backup(catalog, &backup).await.unwrap();
        clock.advance(Duration::from_secs(20));
        assert!(fail_abandoned_backups(catalog,).await.unwrap().is_empty());
    }
    clock.advance(Duration::from_secs(20));
    assert_eq!(fail_abandoned_backups(catalog,).await.unwrap(), [backup.name.as_str()]);
    assert!(fail_abandoned_backups(catalog,).await.unwrap().is_empty());
    assert_eq!(save_backup(catalog, &backup).await.unwrap_err().code(), Code::PreconditionFailed);
    assert!(begin(&bucket, None).await.is_some());
}

#[tokio::test]
async fn a_backup_that_is_dated_in_the_future_does_not_stop_the_schedule() {
    let bucket = Bucket::new().await;
    let backup = begin(&bucket, Some(DAY)).await.unwrap();
    finish(&bucket, BackupRecord { started: backup.started + 365 * 24 * 3600, ..backup }).await;
    assert!(begin(&bucket, Some(DAY)).await.is_some());
}

#[tokio::test]
async fn nothing_is_deleted_while_a_folder_of_backups_cannot_be_listed() {
    let (bucket, _) = Bucket::with_garbage().await;
    let (catalog, stored) = (&bucket.lake.catalog, bucket.stored());
    let (failed, _) = record_new_backup(catalog, "s3://denied", None).await.unwrap().unwrap();
    bucket.lake.world.clock.advance(DAY);
    bucket.start(Duration::ZERO).await;
    let refused = bucket.run().await;
    assert!(format!("{refused:?}").contains("cannot tell which backups exist"), "{refused:?}");
    assert_eq!(bucket.stored(), stored);
    forget_backup(catalog, &failed.name).await.unwrap();
    assert_ne!(bucket.collect(Duration::ZERO).await.deleted, Garbage::default());
}

/// Begins an incremental backup of a state with a staged layer that is due to be destroyed.
async fn resumable() -> (std::sync::Arc<Bucket>, BackupRecord) {
    let bucket = Bucket::new().await;
    bucket.put("main", "a").await;
    bucket.lake.commit("main").await;
    bucket.lake.world.clock.advance(DAY);
    let (begun, state) =
        record_new_backup(&bucket.lake.catalog, "s3://backups", None).await.unwrap().unwrap();
    let backup = BackupRecord { timestamp: Some(state.timestamp().into()), ..begun };
    save_backup(&bucket.lake.catalog, &backup).await.unwrap();
    (bucket, backup)
}

#[tokio::test]
async fn a_silent_backup_is_resumed_on_its_whole_state_until_its_tenth_run() {
    let (bucket, mut backup) = resumable().await;
    let catalog = &bucket.lake.catalog;
    if Backend::chosen() == Backend::Embedded {
        // It has no old versions, so the backup must fail and not go on with a newer state.
        assert_eq!(
            open_resumed_snapshot(catalog, &backup).await.err().unwrap().code(),
            Code::SnapshotExpired
        );
        return;
    }
    let rows = async |backup: &BackupRecord| {
        let state = open_resumed_snapshot(catalog, backup).await.ok()?;
        Some(state.scan(&KeyRange::all(), ScanOptions::first(10_000)).await.unwrap())
    };
    let original = rows(&backup).await.unwrap();
    for run in 2..=11 {
        assert!(take_backup_lease(catalog,).await.unwrap().is_none(), "its run is alive");
        bucket.lake.world.clock.advance(Duration::from_secs(30));
        bucket.lake.clean_up().await;
        assert!(fail_abandoned_backups(catalog,).await.unwrap().is_empty());
        let resumed = take_backup_lease(catalog).await.unwrap().unwrap();
        assert_eq!(save_backup(catalog, &backup).await.unwrap_err().code(), Code::PreconditionFailed);
        assert_eq!(rows(&resumed).await.as_ref(), (run <= 10).then_some(&original));
        backup = resumed;
    }
}

#[tokio::test]
async fn a_backup_is_not_resumed_once_the_clean_up_may_destroy_its_rows() {
    let (bucket, backup) = resumable().await;
    for seconds in [240, 60] {
        bucket.lake.world.clock.advance(Duration::from_secs(seconds));
        assert!(take_backup_lease(&bucket.lake.catalog,).await.unwrap().is_none());
    }
    assert_eq!(fail_abandoned_backups(&bucket.lake.catalog,).await.unwrap(), [backup.name]);
}

#[tokio::test]
async fn one_run_at_a_time_deletes_old_backups() {
    let bucket = Bucket::new().await;
    let catalog = &bucket.lake.catalog;
    let mut runs = 0;
    for _ in 0..2 {
        let deletion = async {
            runs += 1;
            expire_backups_alone(catalog, async { panic!("two run at once") }).await
        };
        Box::pin(expire_backups_alone(catalog, deletion)).await.unwrap();
    }
    assert_eq!(runs, 2);
}
