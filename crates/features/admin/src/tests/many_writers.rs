//! A branch's fence shrinks when it is hardly used.

use braid_catalog::Settings;
use braid_catalog::testing::fences::paused_writer;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::many_writers::{lanes, widen};
use braid_kv::Outcome;

use crate::tests::lake::LakeWithAdmin;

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
