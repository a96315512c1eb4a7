//! Background tasks that are leased by repository.

use std::sync::atomic::Ordering;

use braid_catalog::extend::{BackgroundTask, FeedKey, finish, record, take_lease_for};
use braid_catalog::testing::lake::*;
use braid_catalog::testing::shared_tasks::two_repositories;
use braid_catalog::{pack_due, release_leases};
use braid_feature_feed::seal_feeds;
use braid_feature_feed::testing::shared_tasks::is_sealed_and_packed;
use braid_kv::{KeyRange, ScanOptions};
use braid_types::Code;
use bytes::Bytes;

use crate::clean_up::clean_up;
use crate::tests::lake::LakeWithAdmin;

/// Returns whether all feeds and packs were done, and the number of tokens destroyed.
async fn run_all(lake: &Lake) -> (bool, bool, usize) {
    (
        seal_feeds(&lake.catalog).await.unwrap(),
        pack_due(&lake.catalog).await.unwrap(),
        lake.clean_up().await.tokens,
    )
}

#[tokio::test]
async fn a_node_does_the_repositories_that_no_other_has_and_idle_ones_cost_no_write() {
    let (lake, [held, free]) = two_repositories(9).await;
    let other = lake.restarted();
    for task in BackgroundTask::SHARED {
        take_lease_for(&other.catalog, task, Some(held)).await.unwrap().unwrap();
    }
    assert_eq!(run_all(&lake).await, (false, false, 9));
    assert_eq!(is_sealed_and_packed(&lake, &held).await, [false; 2]);
    assert_eq!(is_sealed_and_packed(&lake, &free).await, [true; 2]);
    release_leases(&other.catalog).await.unwrap();
    assert_eq!(run_all(&lake).await, (true, true, 9));
    assert_eq!(is_sealed_and_packed(&lake, &held).await, [true; 2]);

    lake.world.counters.mutations.store(0, Ordering::Relaxed);
    assert_eq!([run_all(&lake).await, run_all(&other).await], [(true, true, 0); 2]);
    assert_eq!(lake.world.counters.mutations.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn a_broken_repository_holds_up_no_other() {
    let (lake, [broken, sound]) = two_repositories(9).await;
    let mut txn = lake.catalog.begin().await.unwrap();
    for key in
        [FeedKey::Head.key(&broken, "", 0), record::packs::key(&broken), "ia".into(), "rdamaged".into()]
    {
        txn.put(key, Bytes::new());
    }
    finish(txn, "damage").await.unwrap().into_result().unwrap();
    assert_eq!(seal_feeds(&lake.catalog,).await.unwrap_err().code(), Code::Corrupt);
    assert_eq!(pack_due(&lake.catalog,).await.unwrap_err().code(), Code::Corrupt);
    assert_eq!(clean_up(&lake.catalog,).await.unwrap_err().code(), Code::Corrupt);
    assert_eq!(is_sealed_and_packed(&lake, &sound).await, [true; 2]);
    let (snapshot, dropped) = (lake.catalog.snapshot().await.unwrap(), KeyRange::prefix(b"iT"));
    let left = snapshot.scan(&dropped, ScanOptions::first(100)).await.unwrap();
    assert_eq!(left.len(), 9, "the layers of the broken one stay, because its feed may lack their changes");
}
