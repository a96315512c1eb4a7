//! The stored results of requests expire.

use braid_catalog::testing::lake::*;
use braid_catalog::testing::requests::by;
use braid_catalog::{Settings, SystemScope};

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn results_expire() {
    // The clock of a test does not move the time of a cluster.
    let lake = super::request_generations::in_memory().await;
    lake.catalog.stage(&SystemScope, &repo(), &branch("main"), &[put("a", "1")], &by("r")).await.unwrap();
    for _ in 0..5 {
        lake.clean_up().await;
        lake.world.clock.advance(2 * Settings::default().request_lifetime);
    }
    lake.catalog.stage(&SystemScope, &repo(), &branch("main"), &[put("b", "1")], &by("r")).await.unwrap();
}
