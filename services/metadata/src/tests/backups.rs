//! Backups as background jobs: lost nodes, ended leases, deletions and the schedule.

use std::sync::Arc;
use std::time::Duration;

use braid_auth::installation::{Upgrade, claim};
use braid_catalog::{BackupRecord, list_backups};
use braid_feature_admin::{
    adopt_backup, begin_backup, follow_schedule, forget_backup, remove_backup, resume_backup,
    take_over_as_primary,
};
use braid_objects::{Failure, Faulty, ObjectStore, Operation, SingleStore};
use braid_service::{Schedule, Service, Settings};

use crate::installation::{Installation, metadata};

const DAY: Duration = Duration::from_secs(24 * 3600);

async fn installation() -> (Installation, Arc<Faulty>) {
    let stores = Installation::new();
    claim(&*stores.kv, "here").await.unwrap();
    let faults = Arc::new(Faulty::new(stores.objects.clone()));
    (Installation { stores: Arc::new(SingleStore::new(faults.clone())), ..stores }, faults)
}

async fn node(stores: &Installation, schedule: Schedule) -> Arc<Service> {
    metadata(stores, Settings { storage_kind: "s3".to_owned(), schedule, ..Settings::default() })
        .await
        .service
}

/// The clock of these tests moves only once no task can go on.
async fn settle() {
    tokio::time::sleep(Duration::from_millis(500)).await;
}

async fn back_up(node: &Service) -> BackupRecord {
    let backup = begin_backup(node, None).await.unwrap().unwrap();
    settle().await;
    backup
}

async fn files(stores: &Installation, part: &str) -> Vec<String> {
    let all = stores.objects.list_all("").await.unwrap();
    all.into_iter().map(|file| file.key).filter(|key| key.contains(part)).collect()
}

async fn manifest(stores: &Installation, backup: &BackupRecord) -> serde_json::Value {
    let key = files(stores, &format!("{}/manifest.json", backup.name)).await.remove(0);
    serde_json::from_slice(&stores.objects.get(&key, None).await.unwrap()).unwrap()
}

#[tokio::test(start_paused = true)]
async fn another_node_finishes_the_backup_of_one_that_was_stopped() {
    let (stores, faults) = installation().await;
    let stopped = node(&stores, Schedule::default()).await;
    let other = node(&stores, Schedule::default()).await;
    faults.fail_on("/_parts/", Operation::Put, 1, Failure::Silence);
    let backup = back_up(&stopped).await;
    stopped.shutdown.draining.cancel();
    settle().await;
    stores.clock.advance(Duration::from_secs(30));
    follow_schedule(&other).await;
    resume_backup(&other).await.unwrap();
    settle().await;
    assert!(list_backups(&other.catalog,).await.unwrap()[0].is_restorable());
    assert_eq!(manifest(&stores, &backup).await["timestamp"].as_u64(), backup.timestamp);
}

#[tokio::test(start_paused = true)]
async fn a_run_whose_lease_has_ended_writes_no_manifest() {
    let (stores, _) = installation().await;
    let node = node(&stores, Schedule::default()).await;
    begin_backup(&node, None).await.unwrap();
    stores.clock.advance(Duration::from_secs(300));
    settle().await;
    assert!(!files(&stores, "/index-").await.is_empty());
    assert!(files(&stores, "manifest.json").await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_backup_that_is_deleted_while_it_runs_leaves_nothing() {
    let (stores, faults) = installation().await;
    let node = node(&stores, Schedule::default()).await;
    faults.fail_on("progress.json", Operation::Put, 1, Failure::Unavailable);
    remove_backup(&node, &back_up(&node).await).await.unwrap();
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert!(files(&stores, "_backups/").await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn the_schedule_keeps_the_shared_files_of_an_expired_backup_and_a_standby_deletes_none() {
    let (stores, _) = installation().await;
    let node =
        node(&stores, Schedule { backup_interval: Some(DAY), backup_keep: 1, ..Schedule::default() }).await;
    for _ in 0..3 {
        stores.clock.advance(DAY);
        follow_schedule(&node).await;
        settle().await;
        follow_schedule(&node).await;
    }
    let [kept] = <[_; 1]>::try_from(list_backups(&node.catalog).await.unwrap()).unwrap();
    assert!(kept.is_restorable());
    assert!(manifest(&stores, &kept).await["shared"].as_object().unwrap().len() > 1);

    let stored = files(&stores, "_backups/").await;
    adopt_backup(&node.catalog, "restored", 0, 0).await.unwrap();
    remove_backup(&node, &kept).await.unwrap_err();
    assert_eq!(files(&stores, "_backups/").await, stored);
    take_over_as_primary(&node.catalog).await.unwrap();
    remove_backup(&node, &kept).await.unwrap();
    assert!(files(&stores, "parts/").await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn an_unfinished_backup_without_a_record_is_deleted_after_a_week() {
    let (stores, faults) = installation().await;
    let node = node(&stores, Schedule::default()).await;
    faults.fail_on("manifest.json", Operation::Put, 1, Failure::NoSpace);
    forget_backup(&node.catalog, &back_up(&node).await.name).await.unwrap();
    for is_gone in [false, true] {
        stores.clock.advance(4 * DAY);
        remove_backup(&node, &back_up(&node).await).await.unwrap();
        assert_eq!(files(&stores, "_backups/").await.is_empty(), is_gone);
    }
}

#[tokio::test(start_paused = true)]
async fn a_backup_is_full_on_request() {
    for (backup_full, format) in [(false, 2), (true, 1)] {
        let (stores, _) = installation().await;
        let node = node(&stores, Schedule { backup_full, ..Schedule::default() }).await;
        let backup = back_up(&node).await;
        assert_eq!(manifest(&stores, &backup).await["format"], format);
        remove_backup(&node, &backup).await.unwrap();
        assert!(files(&stores, "_backups/").await.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn an_upgraded_installation_keeps_its_full_backups_until_its_operator_chooses() {
    let (stores, _) = installation().await;
    let mut txn = stores.kv.begin(braid_kv::Mode::Optimistic).await.unwrap();
    txn.put("v".into(), "\x01\0\0\0\x04here".into());
    assert!(matches!(txn.commit().await, braid_kv::Outcome::Committed(_)));
    let upgrade = Upgrade::begin(&*stores.kv, "here", &*stores.random).await.unwrap().unwrap();
    upgrade.raise(&*stores.kv).await.unwrap();
    upgrade.finish(&*stores.kv).await.unwrap();
    for (backup_incremental, format) in [(false, 1), (true, 2)] {
        let node = node(&stores, Schedule { backup_incremental, ..Schedule::default() }).await;
        tokio::time::sleep(Duration::from_secs(11)).await;
        let backup = back_up(&node).await;
        assert_eq!(manifest(&stores, &backup).await["format"], format);
        assert_eq!(
            files(&stores, "_backups/").await.iter().any(|file| file.ends_with("README.txt")),
            backup_incremental
        );
    }
}
