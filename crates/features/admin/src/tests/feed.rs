//! The change feed while staging tokens and repositories are removed.

mod dropped_tokens;
mod model;
mod restores;

use braid_catalog::delete_repository;
use braid_catalog::testing::lake::repo;
use braid_feature_feed::WatchRequest;
use braid_feature_feed::testing::feed::{DAY, LakeWithFeed, merged, rows_in};
use braid_types::Code;
use futures::TryStreamExt;

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn changes_outlive_their_token_and_are_kept_once() {
    for is_read_first in [false, true] {
        let lake = merged().await;
        if is_read_first {
            lake.events().await;
        }
        lake.world.clock.advance(DAY);
        assert_eq!(lake.clean_up().await.tokens, 1);
        assert_eq!((lake.events().await.len(), rows_in(&lake, b"pwy").await), (10, 0));
    }
}

#[tokio::test]
async fn a_watch_follows_other_nodes_and_ends_with_its_repository() {
    let lake = merged().await;
    let mut live = lake.restarted().watch(WatchRequest::default()).await.unwrap();
    lake.put("main", "new", "1").await;
    assert_eq!(live.try_next().await.unwrap().unwrap().path, "new");
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    assert_eq!(live.try_next().await.unwrap_err().code(), Code::RepositoryNotFound);
    lake.clean_up().await;
    assert_eq!(rows_in(&lake, b"ewy").await, 0);
}
