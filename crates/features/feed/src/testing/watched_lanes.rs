//! A repository whose lanes the feed watches, and helpers that inspect it.

use braid_catalog::extend::load_feed_head;
use braid_catalog::get_repository;
use braid_catalog::testing::lake::{Lake, repo};

use crate::testing::feed::LakeWithFeed;

pub async fn count_watched(lake: &Lake) -> usize {
    let id = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    load_feed_head(&lake.catalog.snapshot().await.unwrap(), &id).await.unwrap().watched.len()
}

pub async fn paths(lake: &Lake) -> Vec<String> {
    lake.events().await.into_iter().map(|event| event.path).filter(|path| !path.is_empty()).collect()
}

/// Returns a lake in which the feed watches both lanes of this process.
pub async fn watched() -> Lake {
    let lake = Lake::new().await;
    for path in ["a", "b", "c"] {
        lake.put("main", path, "1").await;
    }
    lake.events().await;
    assert_eq!(count_watched(&lake).await, 2);
    lake
}
