//! A node whose clock is far ahead deletes no events.

use braid_catalog::testing::lake::Lake;
use braid_catalog::testing::wrong_clock::{ahead, assert_refused};

use crate::seal::seal_feeds;
use crate::testing::feed::LakeWithFeed;

#[tokio::test]
async fn events_stay() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let events = lake.events().await;
    assert_refused(seal_feeds(&ahead(&lake)).await);
    assert!(seal_feeds(&lake.catalog,).await.unwrap());
    assert_eq!(lake.events().await, events);
}
