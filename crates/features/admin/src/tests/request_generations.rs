//! Results expire by generation, and a request is still done at most once.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_catalog::extend::{Generation, Row, StoredRequestResult, generation, load_row};
use braid_catalog::testing::lake::*;
use braid_catalog::testing::world::World;
use braid_catalog::{Applied, Catalog, RequestContext, SystemScope};
use braid_kv::{KeyRange, Memory, MemorySettings, Mode, ScanOptions};
use braid_tree::Strategy;
use braid_types::{Code, ManualClock};

use crate::backups::{forget_backup, record_new_backup};
use crate::clean_up::clean_up;
use crate::tests::lake::LakeWithAdmin;

const HOUR: Duration = Duration::from_secs(3600);

/// The store is in memory, because the test's clock does not move the time of a cluster.
pub(super) async fn in_memory() -> Lake {
    let mut world = World::new().await;
    let memory = Arc::new(Memory::new(MemorySettings::default(), world.clock.clone()));
    braid_kv::store_layout(&*memory, &braid_catalog::spread_layout()).await.unwrap();
    world.kv = braid_kv::open_spread(memory).await.unwrap();
    let lake = Lake::over(world).await;
    lake.clean_up().await;
    lake
}

async fn step(lake: &Lake) -> (u64, bool) {
    let snapshot = lake.catalog.snapshot().await.unwrap();
    let found: Generation = load_row(&snapshot, &generation::key()).await.unwrap().unwrap();
    (found.number, found.is_closing)
}

async fn pass(lake: &Lake, hours: u32) {
    lake.world.clock.advance(hours * HOUR);
    lake.clean_up().await;
}

/// Fails if the request is done a second time.
async fn create(catalog: &Catalog, by: &RequestContext) -> Vec<Applied> {
    catalog
        .stage(&SystemScope, &repo(), &branch("main"), &[put_if_absent(by.request.as_str(), "1")], by)
        .await
        .unwrap()
}

#[tokio::test]
async fn each_result_lasts_a_day_and_goes_without_being_read() {
    let (lake, mut done) = (in_memory().await, Vec::new());
    let (other, counters) = (lake.restarted(), &lake.world.counters);
    for _ in 0..3 * 26 {
        let by = lake.by();
        done.push((create(&lake.catalog, &by).await, by));
        let before = counters.rows.load(Ordering::Relaxed);
        pass(&lake, 1).await;
        assert_eq!(counters.rows.load(Ordering::Relaxed), before + 1, "only the repository is read");
        for (answer, by) in done.iter().rev().take(23).step_by(22) {
            assert_eq!(create(&other.catalog, by).await, *answer);
        }
    }
    assert_eq!(step(&lake).await, (3, false));
    let snapshot = lake.world.kv.snapshot().await.unwrap();
    assert_eq!(snapshot.scan(&KeyRange::prefix(b"q"), ScanOptions::first(100)).await.unwrap().len(), 1 + 26);
}

#[tokio::test]
async fn attempts_on_both_sides_of_a_step_conflict() {
    let lake = in_memory().await;
    for hours in [25, 1, 25, 1] {
        lake.world.clock.advance(hours * HOUR);
        let (by, before) = (lake.by(), step(&lake).await);
        let attempt = async || {
            let (node, request) = (lake.world.catalog(), by.of("test", &[]));
            let mut txn = node.begin_write(Mode::Optimistic).await.unwrap();
            assert_eq!(request.replay(&node, &txn).await, Ok(None));
            request.record(&node, &mut txn, StoredRequestResult::Done);
            txn
        };
        let first = attempt().await;
        lake.clean_up().await;
        assert_ne!(step(&lake).await, before);
        let second = attempt().await;
        assert!(first.finish("first").await.unwrap().is_done());
        assert!(!second.finish("second").await.unwrap().is_done(), "{before:?}");
    }
}

#[tokio::test]
async fn commits_merges_and_moves_are_replayed_in_each_step() {
    let lake = in_memory().await;
    for (round, hours) in [25, 1, 25, 1].into_iter().enumerate() {
        let (side, ids) = (format!("side-{round}"), [lake.by(), lake.by(), lake.by()]);
        lake.branch(&side, "main").await;
        lake.put(&side, "new/a", "1").await;
        let all = async |node: Catalog| {
            let rename = move_directory(&side, "new/", &format!("{side}/"), false);
            node.move_directory(&SystemScope, &repo(), &rename, &ids[0]).await.unwrap();
            let commit =
                node.commit(&SystemScope, &repo(), &lake.commit_request(&side, "m"), &ids[1]).await.unwrap();
            let merge = lake.merge_request(&side, "main", Strategy::Refuse);
            (commit, node.merge(&SystemScope, &repo(), &merge, &ids[2]).await.unwrap())
        };
        lake.world.clock.advance(hours * HOUR);
        let first = all(lake.catalog.clone()).await;
        lake.clean_up().await;
        assert_eq!(all(lake.world.catalog()).await, first);
    }
}

#[tokio::test]
async fn a_wrong_clock_takes_no_step() {
    let lake = in_memory().await;
    for wrong in [lake.catalog.now().plus(9000 * HOUR), lake.catalog.now().minus(9000 * HOUR)] {
        let wrong =
            lake.catalog_with(|parts| parts.kv = lake.world.kv_with(Arc::new(ManualClock::at(wrong))));
        assert_eq!(clean_up(&wrong,).await.unwrap_err().subject(), "clock");
        assert_eq!(step(&lake).await, (0, false));
    }
}

#[tokio::test]
async fn a_generation_is_destroyed_only_without_a_running_backup_and_again_after_a_failure() {
    let lake = in_memory().await;
    for hours in [25, 1, 25] {
        pass(&lake, hours).await;
    }
    assert_eq!(lake.clean_up().await.generations, 0, "snapshots may still read it");
    lake.world.clock.advance(HOUR);
    let (backup, _) = record_new_backup(&lake.catalog, "mem://backups", None).await.unwrap().unwrap();
    assert_eq!(lake.clean_up().await.generations, 0);
    forget_backup(&lake.catalog, &backup.name).await.unwrap();
    lake.world.destroys.store(false, Ordering::SeqCst);
    assert_eq!(clean_up(&lake.catalog,).await.unwrap_err().code(), Code::Unavailable);
    lake.world.destroys.store(true, Ordering::SeqCst);
    assert_eq!(lake.clean_up().await.generations, 1);
}

#[tokio::test]
async fn a_put_takes_as_many_reads_and_writes_in_each_step() {
    let (lake, mut costs) = (in_memory().await, Vec::new());
    let counters = &lake.world.counters;
    let take =
        || [&counters.gets, &counters.mutations, &counters.commits].map(|one| one.swap(0, Ordering::Relaxed));
    for hours in [0, 25, 1] {
        pass(&lake, hours).await;
        // After these, the feed watches both lanes.
        for _ in 0..3 {
            create(&lake.catalog, &lake.by()).await;
        }
        take();
        create(&lake.catalog, &lake.by()).await;
        costs.push(take());
    }
    assert_eq!(costs, [costs[0]; 3]);
}

#[tokio::test]
async fn on_a_cluster_a_step_waits_until_all_nodes_must_know_the_last() {
    let mut world = World::new().await;
    world.kv = braid_catalog::testing::backend::Backend::Tikv.open(world.clock.clone()).await;
    let lake = Lake::over(world).await;
    // All nodes know the first step, which has no timestamp.
    let mut txn = lake.catalog.begin().await.unwrap();
    txn.put(
        generation::key(),
        Generation { since: lake.catalog.now().seconds, ..Generation::default() }.to_row(),
    );
    assert!(matches!(txn.commit().await, braid_kv::Outcome::Committed(_)));
    for _ in 0..2 {
        let by = lake.by();
        lake.world.clock.advance(25 * HOUR);
        let first = create(&lake.catalog, &by).await;
        lake.clean_up().await;
        assert_eq!(step(&lake).await, (0, true));
        assert_eq!(create(&lake.world.catalog(), &by).await, first);
    }
}
