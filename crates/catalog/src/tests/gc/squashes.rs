//! The merge bases that squashes make.

use std::time::Duration;

use super::bucket::{Bucket, DAY};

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
