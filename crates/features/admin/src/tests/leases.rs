//! Background tasks under leases: one node does them, and one that lost its lease does nothing more.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{BackgroundTask, staged, take_lease_for};
use braid_catalog::testing::lake::*;
use braid_catalog::testing::leases::lifetime;
use braid_catalog::{PartWorkers, Settings, delete_repository, get_repository};
use braid_kv::{KeyRange, ScanOptions};
use braid_types::{Code, RepositoryId};
use bytes::Bytes;

use crate::clean_up::{CleanUpReport, clean_up};
use crate::tests::lake::LakeWithAdmin;

/// A lake with a deleted repository whose records are to be removed.
async fn with_rubbish() -> (Lake, Option<RepositoryId>) {
    let lake = Lake::new().await;
    let id = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    (lake, Some(id))
}

async fn rows(lake: &Lake, range: &KeyRange) -> usize {
    let snapshot = lake.world.kv.snapshot().await.unwrap();
    snapshot.scan(range, ScanOptions::first(1000).keys_only()).await.unwrap().len()
}

async fn commits(lake: &Lake) -> usize {
    rows(lake, &KeyRange::prefix(b"c")).await
}

#[tokio::test]
async fn a_holder_that_was_paused_and_lost_its_lease_destroys_nothing_more() {
    let (lake, id) = with_rubbish().await;
    let lease = take_lease_for(&lake.catalog, BackgroundTask::CleanUp, id).await.unwrap().unwrap();
    lake.world.clock.advance(lifetime());
    let other = lake.restarted();
    take_lease_for(&other.catalog, BackgroundTask::CleanUp, id).await.unwrap().unwrap();
    let refused = lake.clean_up_under(&lease).await.unwrap_err();
    assert_eq!((refused.code(), refused.subject()), (Code::Conflict, "clean-up"));
    assert_eq!(commits(&lake).await, 2);
}

#[tokio::test]
async fn a_transaction_of_the_clean_up_does_not_outlive_its_lease() {
    let (lake, id) = with_rubbish().await;
    let lease = take_lease_for(&lake.catalog, BackgroundTask::CleanUp, id).await.unwrap().unwrap();
    let other = lake.restarted();
    // The clean-up has read its lease, and is paused before its first transaction commits.
    lake.world.interrupt(move || async move {
        other.world.clock.advance(lifetime());
        take_lease_for(&other.catalog, BackgroundTask::CleanUp, id).await.unwrap().unwrap();
    });
    assert_eq!(lake.clean_up_under(&lease).await.unwrap_err().code(), Code::Conflict);
    let branches = rows(&lake, &KeyRange::prefix(b"b")).await;
    assert_eq!((branches, commits(&lake).await), (1, 2));
}

#[tokio::test]
async fn a_fence_outlives_its_token_by_the_retention_and_still_stops_a_late_writer() {
    let lake = Lake::new().await;
    lake.put("main", "b", "1").await;
    let token = lake.record_of("main").await.open.token;
    let writer = braid_catalog::testing::fences::paused_writer(&lake, "main").await;
    lake.commit("main").await;
    let Settings { destroy_delay, fence_delay, .. } = Settings::default();
    lake.world.clock.advance(destroy_delay);
    assert_eq!(lake.clean_up().await.tokens, 1);
    assert_eq!(rows(&lake, &staged::content_range(&token)).await, 0);
    assert!(rows(&lake, &staged::fence_range(&token)).await > 0);
    assert!(matches!(writer.commit().await, braid_kv::Outcome::Conflict(_)));
    // Simulate a lagging replica that brings rows back.
    let mut returned = lake.catalog.begin().await.unwrap();
    returned.put(staged::key(&token, b"b"), "late".into());
    assert!(matches!(returned.commit().await, braid_kv::Outcome::Committed(_)));
    lake.world.clock.advance(fence_delay - Duration::from_secs(1));
    assert_eq!(lake.clean_up().await.fences, 0);
    lake.world.clock.advance(Duration::from_secs(1));
    assert_eq!(lake.clean_up().await.fences, 1);
    assert_eq!(rows(&lake, &staged::whole_range(&token)).await, 0);
    assert_eq!(lake.clean_up().await, CleanUpReport::default());
}

/// Whether there are workers to do the tasks.
struct Others(AtomicBool);

#[boxed]
impl PartWorkers for Others {
    fn parts(&self) -> usize {
        0
    }

    async fn compute(&self, _: Bytes) -> braid_types::Result<Bytes> {
        unreachable!("no part is given to them")
    }

    fn have_task(&self, _: &str) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

#[tokio::test]
async fn a_node_hands_its_tasks_to_workers_and_does_them_again_when_all_are_lost() {
    let (lake, id) = with_rubbish().await;
    let workers = Arc::new(Others(AtomicBool::new(false)));
    let node = lake.catalog_with(|parts| parts.part_workers = Some(workers.clone()));
    let worker = lake.restarted();
    let paused = take_lease_for(&node, BackgroundTask::CleanUp, id).await.unwrap().unwrap();
    workers.0.store(true, Ordering::Relaxed);
    assert!(take_lease_for(&node, BackgroundTask::CleanUp, id).await.unwrap().is_none());
    take_lease_for(&worker.catalog, BackgroundTask::CleanUp, id)
        .await
        .unwrap()
        .expect("the node gave it back");
    assert_eq!(lake.clean_up_under(&paused).await.unwrap_err().code(), Code::Conflict);
    assert_eq!(commits(&lake).await, 2, "a run of the node that was paused does nothing more");

    // The worker is lost, and so are the coordinators that would report it.
    for _ in 0..2 {
        assert_eq!(clean_up(&node,).await.unwrap(), None);
        lake.world.clock.advance(lifetime());
    }
    assert!(clean_up(&node,).await.unwrap().is_some());
}
