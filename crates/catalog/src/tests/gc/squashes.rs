//! The merge bases that squashes make.

use std::time::Duration;

use super::bucket::{Bucket, DAY};
use crate::tests::lake::repo;

#[tokio::test]
async fn a_branch_is_squashed_again_after_its_older_commits_were_collected() {
    let (bucket, _) = Bucket::with_history().await;
    let lake = &bucket.lake;
    lake.branch("job", "main").await;
    bucket.put("job", "bad").await;
    lake.commit("job").await;
    lake.try_squash("job", "main").await.unwrap();
    lake.delete("job", "bad").await;
    lake.commit("job").await;
    lake.world.clock.advance(2 * DAY);
    bucket.collect(Duration::ZERO).await;
    lake.try_squash("job", "main").await.unwrap();
    assert_eq!(lake.get("main", "bad").await, None);
}

#[tokio::test]
async fn branches_that_were_squashed_into_each_other_merge_after_a_collection() {
    let (bucket, _) = Bucket::with_history().await;
    let lake = &bucket.lake;
    lake.branch("dev", "main").await;
    bucket.put("dev", "bad").await;
    lake.commit("dev").await;
    lake.try_squash("dev", "main").await.unwrap();
    bucket.put("main", "other").await;
    lake.commit("main").await;
    lake.try_squash("main", "dev").await.unwrap();
    lake.world.clock.advance(2 * DAY);
    bucket.collect(Duration::ZERO).await;
    lake.delete("main", "bad").await;
    lake.commit("main").await;
    lake.merge("main", "dev").await;
    assert_eq!(lake.get("dev", "bad").await, None);
}

#[tokio::test]
async fn the_squash_before_a_reverted_one_stays_a_base() {
    let (bucket, _) = Bucket::with_history().await;
    let lake = &bucket.lake;
    lake.branch("job", "main").await;
    for path in ["bad", "good"] {
        bucket.put("job", path).await;
        lake.commit("job").await;
        lake.try_squash("job", "main").await.unwrap();
    }
    lake.catalog.revert(&repo(), &lake.pick_request("main", "main"), &lake.by()).await.unwrap();
    lake.delete("job", "bad").await;
    lake.commit("job").await;
    lake.world.clock.advance(2 * DAY);
    bucket.collect(Duration::ZERO).await;
    lake.try_squash("job", "main").await.unwrap();
    assert_eq!(lake.content("main").await, lake.content("job").await);
}
