//! One node does a leased task until it releases the lease or dies.

use braid_catalog::extend::{BackgroundTask, take_lease};
use braid_catalog::release_leases;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::leases::lifetime;

use crate::garbage::collect_garbage;

#[tokio::test]
async fn one_node_does_a_task_until_it_lets_go_or_dies() {
    let lake = Lake::new().await;
    let other = lake.restarted();
    let has_run = async |node: &Lake| collect_garbage(&node.catalog).await.unwrap();
    assert!(has_run(&lake).await && !has_run(&other).await);
    assert!(
        take_lease(&other.catalog, BackgroundTask::Copies).await.unwrap().is_some(),
        "each task has a lease of its own"
    );
    release_leases(&lake.catalog).await.unwrap();
    assert!(has_run(&other).await);
    release_leases(&lake.catalog).await.unwrap();
    assert!(!has_run(&lake).await, "nobody lets go of another's lease");
    lake.world.clock.advance(lifetime());
    assert!(has_run(&lake).await && !has_run(&other).await);
}
