//! Old uploads are found whatever became of their repository.

use std::time::Duration;

use braid_catalog::testing::lake::*;
use braid_catalog::testing::uploads::begin;
use braid_catalog::{delete_repository, list_uploads_before};

use crate::clean_up::clean_up;

#[tokio::test]
async fn old_uploads_are_found_whatever_became_of_their_repository() {
    let lake = Lake::new().await;
    let old = begin(&lake, "main", "old", "1").await;
    lake.world.clock.advance(Duration::from_secs(10));
    let between = lake.catalog.now();
    begin(&lake, "main", "new", "2").await;
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    clean_up(&lake.catalog).await.unwrap();
    let found = list_uploads_before(&lake.catalog, between).await.unwrap();
    assert_eq!(found.into_iter().map(|(place, _)| place).collect::<Vec<_>>(), [old]);
}
