//! The feed of a restored repository gets the writes to lanes that its original watched.

use braid_catalog::get_repository;
use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::testing::world::World;
use braid_feature_feed::testing::watched_lanes::{paths, watched};

use crate::restore::from_backup::restore_from_backup;

#[tokio::test]
async fn the_feed_of_a_restored_repository_gets_the_writes_to_lanes_that_the_original_watched() {
    let (lake, world) = (watched().await, World::new().await);
    let original = get_repository(&lake.catalog, &repo()).await.unwrap();
    let copy = Lake { catalog: world.catalog(), world };
    restore_from_backup(&copy.catalog, &lake.catalog, &original, repo()).await.unwrap();
    for path in ["d", "e", "f"] {
        copy.put("main", path, "1").await;
    }
    assert_eq!(paths(&copy).await, ["d", "e", "f"]);
}
