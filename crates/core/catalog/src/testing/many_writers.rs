//! Many processes write to one branch, whose fence grows and shrinks.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;

use super::backend::Backend;
use super::world::World;
use crate::model::branch_address::BranchAddress;
use crate::operation::refs::repositories::get_repository;
use crate::operation::staging::stage::StagedOperation;
use crate::testing::lake::*;

/// Returns processes whose transactions overlap. In memory and with a paused clock, each run is the same.
pub async fn nodes(count: usize, backend: Backend) -> Vec<Lake> {
    let mut world = World::on(backend).await;
    world.commit_delay = Duration::from_millis(5);
    let lake = Lake::over(world).await;
    (0..count).map(|_| lake.restarted_with(|settings| settings.compute_threads = 0)).collect()
}

/// Makes each node write its own paths, one after another. Returns the numbers of transactions and of conflicts.
pub async fn write(nodes: &[Lake], rounds: usize, operation: fn(&str) -> StagedOperation) -> [u64; 2] {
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

pub async fn lanes(lake: &Lake) -> u16 {
    lake.record_of("main").await.open.lanes
}

pub async fn widen(lake: &Lake, lanes: u16) {
    let (repository, at) =
        (get_repository(&lake.catalog, &repo()).await.unwrap(), BranchAddress::new(&repo(), &branch("main")));
    // It gives up quickly if the last commit has not released the branch yet.
    while lake.catalog.widen(&repository, &at, lanes).await.is_err_and(|error| error.is_retryable()) {}
    lake.catalog.branch_lanes(&at, lake.record_of("main").await.open).move_to(lanes - 2);
}
