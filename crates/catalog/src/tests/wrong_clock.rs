//! A node whose clock is a year ahead deletes nothing, and holds up no other node.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Code, ManualClock, Result};

use super::lake::{Lake, repo};
use crate::features::feed::seal::seal_feeds;
use crate::guards::deletion::guard_namespace;
use crate::maintenance::clean_up::clean_up;
use crate::operation::refs::repositories::get_repository;
use crate::operation::refs::uploads::{note_part, remove_expired_upload_notes};
use crate::{Catalog, FileUsage};

const YEAR: Duration = Duration::from_secs(365 * 24 * 3600);

fn ahead(lake: &Lake) -> Catalog {
    lake.catalog_with(|parts| {
        parts.kv = lake.world.kv_with(Arc::new(ManualClock::at(lake.catalog.now().plus(YEAR))));
    })
}

#[track_caller]
fn assert_refused<T>(result: Result<T>) {
    let error = result.map(drop).unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::PreconditionFailed, "clock"), "{error}");
}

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

#[tokio::test]
async fn events_stay() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let events = lake.events().await;
    assert_refused(seal_feeds(&ahead(&lake)).await);
    assert!(seal_feeds(&lake.catalog,).await.unwrap());
    assert_eq!(lake.events().await, events);
}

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
