//! Legal holds and approvals guard the beginning of an erasure.

use braid_catalog::testing::lake::Lake;
use braid_types::{Code, Reason};

use crate::job::{list_running_erasures, take_erasure};
use crate::record::ErasureState;
use crate::testing::erasure::home;
use crate::testing::jobs::{ID, approve, request, set_rules};

#[tokio::test]
async fn a_hold_that_is_set_during_the_request_stops_it() {
    let lake = Lake::new().await;
    let other = lake.restarted().catalog;
    lake.world.interrupt(move || async move { set_rules(&other, false, Some("a/")).await });
    assert_eq!(request(&lake).await.unwrap_err().reason(), Some(Reason::LegalHold));
    assert!(list_running_erasures(&lake.catalog,).await.unwrap().is_empty());
}

#[tokio::test]
async fn an_approval_needs_another_user_and_obeys_later_holds() {
    let lake = Lake::new().await;
    set_rules(&lake.catalog, true, None).await;
    assert_eq!(request(&lake).await.unwrap().state(), ErasureState::AwaitingApproval);
    assert!(take_erasure(&lake.catalog, home(&lake).await.id, ID).await.unwrap().is_none());
    assert_eq!(approve(&lake, "tester").await.unwrap_err().code(), Code::PermissionDenied);
    set_rules(&lake.catalog, true, Some("")).await;
    assert_eq!(approve(&lake, "bo").await.unwrap_err().reason(), Some(Reason::LegalHold));
    set_rules(&lake.catalog, true, Some("a/c")).await;
    let begun = approve(&lake, "bo").await.unwrap();
    assert_eq!(begun.state(), ErasureState::Running);
    assert_eq!([approve(&lake, "bo").await, request(&lake).await], [Ok(begun.clone()), Ok(begun)]);
}
