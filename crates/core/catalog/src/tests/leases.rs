//! Background tasks under leases: one node does them, and one that lost its lease does nothing more.

use braid_types::Code;

use crate::jobs::tasks::{BackgroundTask, take_lease};
use crate::testing::lake::*;
use crate::testing::leases::lifetime;

#[tokio::test]
async fn a_run_of_a_task_keeps_its_lease() {
    let lake = Lake::new().await;
    let lease = take_lease(&lake.catalog, BackgroundTask::OldVersions).await.unwrap().unwrap();
    let other = lake.restarted();
    for _ in 0..4 {
        lake.world.clock.advance(lifetime() / 2);
        lease.keep(&lake.catalog).await.unwrap();
        assert!(take_lease(&other.catalog, BackgroundTask::OldVersions).await.unwrap().is_none());
    }
    lake.world.clock.advance(lifetime());
    take_lease(&other.catalog, BackgroundTask::OldVersions).await.unwrap().unwrap();
    assert_eq!(lease.keep(&lake.catalog).await.unwrap_err().code(), Code::Conflict);
}
