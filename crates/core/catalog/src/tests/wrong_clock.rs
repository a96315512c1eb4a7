//! A node whose clock is a year ahead deletes nothing, and holds up no other node.

use std::sync::Arc;

use braid_types::ManualClock;

use crate::guards::deletion::{FileUsage, guard_namespace};
use crate::operation::refs::repositories::get_repository;
use crate::operation::refs::uploads::{note_part, remove_expired_upload_notes};
use crate::testing::lake::{Lake, repo};
use crate::testing::wrong_clock::{YEAR, ahead, assert_refused};

#[tokio::test]
async fn notes_on_uploads_stay() {
    let lake = Lake::new().await;
    let (id, expires) =
        (get_repository(&lake.catalog, &repo()).await.unwrap().id, lake.catalog.now().plus(YEAR / 2));
    note_part(&lake.catalog, &id, "data/a", expires, (1, "etag"), b"checksum").await.unwrap();
    assert_refused(remove_expired_upload_notes(&ahead(&lake)).await);
    lake.world.clock.advance(YEAR);
    assert_eq!(remove_expired_upload_notes(&lake.catalog,).await, Ok(1));
}

#[tokio::test]
async fn a_clock_that_jumps_after_it_was_confirmed_gets_no_permit() {
    let lake = Lake::new().await;
    let clock = Arc::new(ManualClock::at(lake.catalog.now()));
    let catalog = lake.catalog_with(|parts| parts.kv = lake.world.kv_with(clock.clone()));
    let guard = guard_namespace(&catalog, "mem://lake");
    guard.permit(FileUsage::garbage_since(0)).await.unwrap();
    clock.advance(YEAR);
    assert_refused(guard.permit(FileUsage::garbage_since(0)).await);
    assert_refused(guard.permit(FileUsage::Expired).await);
}
