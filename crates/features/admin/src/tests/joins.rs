//! The clean-up after a join that has crashed.

use braid_catalog::extend::join_layers;
use braid_catalog::testing::joins::{chain, directories, paths};
use braid_catalog::testing::lake::*;
use braid_catalog::{BranchAddress, Settings};

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn a_join_may_die_at_every_step_and_only_unpublished_rows_are_cleaned_up() {
    let at = BranchAddress::new(&repo(), &branch("main"));
    let mut destroyed = 0;
    for steps in 1.. {
        let lake = directories(1).await;
        lake.world.clock.advance(Settings::default().destroy_delay);
        lake.clean_up().await;
        chain(&lake, 0, 2).await;
        lake.world.fuse.set(steps);
        let joined = join_layers(&lake.catalog, &at, 0).await;
        let next = lake.restarted();
        next.world.clock.advance(2 * Settings::default().fence_delay);
        destroyed += next.clean_up().await.tokens;
        assert_eq!(paths(&next, "main").await, ["a2/00", "a2/01"], "after {steps} steps");
        if joined.is_ok() {
            assert_eq!(next.record_of("main").await.sealed.len(), 1);
            break;
        }
    }
    assert!(destroyed > 0);
}
