//! A node whose clock is far ahead deletes no results of requests and no dropped staging tokens.

use braid_catalog::testing::lake::Lake;
use braid_catalog::testing::wrong_clock::{YEAR, ahead, assert_refused};

use crate::clean_up::clean_up;
use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn results_of_requests_and_dropped_staging_tokens_stay() {
    let lake = Lake::new().await;
    assert_refused(clean_up(&ahead(&lake)).await);
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    assert_eq!(lake.clean_up().await.tokens, 0);
    assert_refused(clean_up(&ahead(&lake)).await);
    lake.world.clock.advance(2 * YEAR);
    let report = lake.clean_up().await;
    assert!(report.tokens > 0, "{report:?}");
}
