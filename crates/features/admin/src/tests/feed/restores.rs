//! The feed after a take-over, or after a move of the key-value store.

use braid_catalog::testing::lake::repo;
use braid_catalog::{Folder, get_repository};
use braid_feature_feed::seal_feeds;
use braid_feature_feed::testing::feed::{DAY, LakeWithFeed, merged};
use braid_types::{EventFilter, Position, Reason, WatchFrom};

use crate::backups::take_over::{adopt_move, enter_standby, take_over_as_primary};

#[tokio::test]
async fn a_move_keeps_the_epoch_that_a_fail_over_of_its_source_has_begun() {
    let lake = merged().await;
    let end = lake.events().await.pop().unwrap().position.unwrap();
    adopt_move(&lake.catalog, 7, &[]).await.unwrap();
    lake.put("main", "c", "1").await;
    lake.events().await;
    let lost = WatchFrom::After(Position { offset: end.offset + 1, ..end });
    let refused = lake.try_events(lost, EventFilter::default()).await.unwrap_err();
    assert_eq!(refused.reason(), Some(Reason::Restored));
}

#[tokio::test]
async fn a_take_over_removes_only_the_segments_that_the_original_wrote_later() {
    let lake = merged().await;
    lake.world.clock.advance(DAY);
    seal_feeds(&lake.catalog).await.unwrap();
    enter_standby(&lake.catalog).await.unwrap();
    lake.put("main", "c", "1").await;
    let feed = lake.events().await.pop().unwrap().position.unwrap().feed;
    let (id, folder) =
        (get_repository(&lake.catalog, &repo()).await.unwrap().id, lake.world.ranges.folder(Folder::Events));
    folder.files.lock().insert(format!("{id}/{:020}-{feed:08x}.parquet", 99), "being sealed".into());
    let kept = folder.files.lock().clone();
    assert!(kept.len() > 1);
    folder.files.lock().insert(format!("{id}/{:020}.parquet", 99), "lost events".into());
    assert_eq!(take_over_as_primary(&lake.catalog,).await, Ok(Vec::new()));
    assert_eq!(*folder.files.lock(), kept);
}
