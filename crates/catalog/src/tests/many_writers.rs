//! Many processes write to one branch, whose fence grows and shrinks.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_kv::Outcome;
use futures::future::join_all;

use super::backend::Backend;
use super::fences::paused_writer;
use super::lake::*;
use super::world::World;
use crate::operation::refs::repositories::get_repository;
use crate::*;

/// Returns processes whose transactions overlap. In memory and with a paused clock, each run is the same.
pub(super) async fn nodes(count: usize, backend: Backend) -> Vec<Lake> {
    let mut world = World::on(backend).await;
    world.commit_delay = Duration::from_millis(5);
    let lake = Lake::over(world).await;
    (0..count).map(|_| lake.restarted_with(|settings| settings.compute_threads = 0)).collect()
}

/// Makes each node write its own paths, one after another. Returns the numbers of transactions and of conflicts.
pub(super) async fn write(nodes: &[Lake], rounds: usize, operation: fn(&str) -> StagedOperation) -> [u64; 2] {
    let counters = &nodes[0].world.counters;
    let take = || [&counters.commits, &counters.conflicts].map(|counter| counter.swap(0, Ordering::SeqCst));
    take();
    join_all(nodes.iter().enumerate().map(async |(number, node)| {
        for round in 0..rounds {
            node.stage("main", &[operation(&format!("{number}/{round}"))]).await.unwrap();
        }
    }))
    .await;
    take()
}

async fn lanes(lake: &Lake) -> u16 {
    lake.record_of("main").await.open.lanes
}

pub(super) async fn widen(lake: &Lake, lanes: u16) {
    let (repository, at) =
        (get_repository(&lake.catalog, &repo()).await.unwrap(), BranchAddress::new(&repo(), &branch("main")));
    // It gives up quickly if the last commit has not released the branch yet.
    while lake.catalog.widen(&repository, &at, lanes).await.is_err_and(|error| error.is_retryable()) {}
    lake.catalog.branch_lanes(&at, lake.record_of("main").await.open).move_to(lanes - 2);
}

#[tokio::test]
async fn no_write_is_lost_while_the_fence_grows_between_commits() {
    let nodes = nodes(12, Backend::chosen()).await;
    let commit = async {
        for round in 0..4 {
            nodes[0].put("main", &format!("round-{round}"), "1").await;
            nodes[0].commit("main").await;
        }
    };
    Box::pin(futures::future::join(write(&nodes, 10, |at| put(at, "1")), commit)).await;
    assert_eq!(nodes[1].content("main").await.len(), 12 * 10 + 4);
    assert_eq!(nodes[1].events().await.iter().filter(|event| event.new.is_some()).count(), 12 * 10 + 4);
}

#[tokio::test]
async fn widening_stops_no_writer_and_a_seal_stops_those_in_new_lanes() {
    let lake = Lake::new().await;
    let (early, other) = (paused_writer(&lake, "main").await, lake.restarted());
    widen(&other, 32).await;
    assert!(matches!(early.commit().await, Outcome::Committed(_)));
    let late = paused_writer(&other, "main").await;
    lake.commit("main").await;
    assert!(matches!(late.commit().await, Outcome::Conflict(_)));
}

#[tokio::test]
async fn a_move_that_knows_fewer_lanes_misses_no_write() {
    let lake = Lake::new().await;
    lake.fill("main", "a/", 3).await;
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        widen(&other, 32).await;
        other.put("main", "a/late", "1").await;
    });
    lake.rename("main", "a/", "b/").await;
    assert_eq!(lake.get("main", "b/late").await.as_deref(), Some("1"));
}

#[tokio::test]
async fn a_writer_that_loses_to_a_seal_keeps_its_home() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let (at, other) = (BranchAddress::new(&repo(), &branch("main")), lake.restarted());
    let home = async || lake.catalog.branch_lanes(&at, lake.record_of("main").await.open).home();
    let before = home().await;
    lake.world.interrupt(move || async move { other.seal("main").await });
    lake.put("main", "b", "1").await;
    assert_eq!(home().await, before);
}

#[tokio::test]
async fn commits_merges_and_moves_halve_a_fence_that_is_hardly_used() {
    let lake = Lake::with_layers().await;
    lake.branch("side", "main").await;
    lake.fill("side", "d/", 2).await;
    lake.commit("side").await;
    widen(&lake, 128).await;
    lake.put("main", "x", "1").await;
    lake.commit("main").await;
    assert_eq!(lanes(&lake).await, 64);
    let writer = paused_writer(&lake, "main").await;
    lake.merge("side", "main").await;
    assert!(matches!(writer.commit().await, Outcome::Conflict(_)));
    assert_eq!(lanes(&lake).await, 32);
    for (from, to) in [("d/", "e/"), ("e/", "d/")].repeat(2) {
        lake.rename("main", from, to).await;
    }
    assert_eq!(lanes(&lake).await, lake.catalog.fewest_lanes());
    lake.world.clock.advance(Settings::default().destroy_delay);
    let halvings = (128 / lake.catalog.fewest_lanes()).ilog2();
    assert_eq!(u32::try_from(lake.clean_up().await.tokens), Ok(1 + halvings), "no token is left behind");
    assert_eq!(lake.content("main").await.len(), 3);
}

#[tokio::test(start_paused = true)]
async fn nodes_that_create_branches_leave_each_others_lanes() {
    let nodes = nodes(2, Backend::Memory).await;
    let repository = get_repository(&nodes[0].catalog, &repo()).await.unwrap();
    let pools = [0, 1].map(|at| nodes[at].catalog.lanes(repository.id.as_bytes(), repository.fence_lanes));
    pools.iter().for_each(|pool| pool.move_to(0));
    join_all([nodes[0].branch("a", "main"), nodes[1].branch("b", "main")]).await;
    assert_ne!(pools[0].home(), pools[1].home());
}

mod long {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn writers_find_lanes_of_their_own_and_keep_them_across_seals() {
        for count in [2, 4, 8, 16, 50] {
            let nodes = nodes(count, Backend::Memory).await;
            let [transactions, conflicts] = write(&nodes, 60, |at| put(at, "1")).await;
            let lanes = usize::from(lanes(&nodes[0]).await);
            println!("{count} nodes: {conflicts} conflicts in {transactions} transactions, {lanes} lanes");
            assert!(conflicts * 20 < transactions && lanes <= (8 * count).max(32));
            if count >= 8 {
                nodes[0].seal("main").await;
            }
            assert_eq!(write(&nodes, 5, |at| put(at, "2")).await, [5 * count as u64, 0]);
        }
    }
}
