//! No write is lost while a branch's fence grows.

use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::many_writers::{nodes, write};

use crate::testing::feed::LakeWithFeed;

#[tokio::test]
async fn no_write_is_lost_while_the_fence_grows_between_commits() {
    let nodes = nodes(12, Backend::chosen()).await;
    let commit = async {
        for round in 0..4 {
            nodes[0].put("main", &format!("round-{round}"), "1").await;
            nodes[0].commit("main").await;
        }
    };
    Box::pin(futures::future::join(write(&nodes, 10, |at| put(at, "1")), commit)).await;
    assert_eq!(nodes[1].content("main").await.len(), 12 * 10 + 4);
    assert_eq!(nodes[1].events().await.iter().filter(|event| event.new.is_some()).count(), 12 * 10 + 4);
}
