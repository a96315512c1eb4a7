//! The merge bases that squashes make.

use std::time::Duration;

use braid_catalog::testing::merge_history::undo::Undo;

use crate::testing::bucket::{Bucket, DAY};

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
async fn the_squash_before_an_undone_one_stays_a_base() {
    for how in Undo::ALL {
        let (bucket, _) = Bucket::with_history().await;
        let lake = &bucket.lake;
        lake.branch("job", "main").await;
        let mut squashes = Vec::new();
        for path in ["bad", "good", "more"] {
            bucket.put("job", path).await;
            lake.commit("job").await;
            squashes.push(lake.try_squash("job", "main").await.unwrap());
        }
        lake.undo(how, "main", squashes[0]).await;
        lake.delete("job", "bad").await;
        lake.commit("job").await;
        lake.world.clock.advance(2 * DAY);
        bucket.collect(Duration::ZERO).await;
        lake.try_squash("job", "main").await.unwrap();
        assert_eq!(lake.content("main").await, lake.content("job").await, "{how:?}");
    }
}
