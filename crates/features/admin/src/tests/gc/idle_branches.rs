//! Restoring a branch that has expired.

use std::time::Duration;

use braid_catalog::testing::lake::{branch, repo};
use braid_catalog::{SystemScope, restore_branch};
use braid_feature_gc::testing::bucket::DAY;
use braid_feature_gc::testing::idle_branches::{exists, with_idle};
use braid_types::limits;

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn an_expired_branch_can_be_restored_for_a_week_although_no_history_is_kept() {
    for (days, is_restored) in
        [(limits::EXPIRED_BRANCH_DAYS - 1, true), (limits::EXPIRED_BRANCH_DAYS + 1, false)]
    {
        let bucket = with_idle(&["job"]).await;
        let lake = &bucket.lake;
        bucket.put("job", "a").await;
        lake.commit("job").await;
        for wait in [3, days] {
            lake.world.clock.advance(wait * DAY);
            bucket.collect(Duration::ZERO).await;
            lake.clean_up().await;
            assert!(!exists(lake, "job").await);
        }
        let restored = restore_branch(&lake.catalog, &SystemScope, &repo(), &branch("job"), &lake.by()).await;
        assert_eq!((restored.is_ok(), bucket.stored().len()), (is_restored, usize::from(is_restored)));
        if is_restored {
            bucket.collect(Duration::ZERO).await;
            assert_eq!(bucket.read("job").await.unwrap().len(), 1, "a restore counts as activity");
        }
    }
}
