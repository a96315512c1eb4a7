//! Staged changes take effect once without a stored result: those without a client's id, and links under an id for one request.

use std::sync::atomic::Ordering;

use braid_types::Code;

use crate::operation::refs::repositories::get_repository_for_request;
use crate::operation::refs::settings::set_read_only;
use crate::operation::staging::stage::Applied;
use crate::testing::lake::*;
use crate::testing::unstored_results::{count_rows, issue_upload, naming_open_layer, once, send};

#[tokio::test]
async fn a_retry_after_a_lost_reply_gets_the_first_result_whatever_came_between() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let (by, stored, operations) =
        (lake.without_id(), count_rows(&lake, b"q").await, [delete("a"), delete("x")]);
    lake.world.lose_replies(1);
    assert_eq!(send(&lake, &operations, &by).await.unwrap_err().code(), Code::OutcomeUnknown);
    assert_eq!(count_rows(&lake, b"q").await, stored);
    lake.put("main", "a", "2").await;
    lake.commit("main").await;
    set_read_only(&lake.catalog, &repo(), true, &lake.by()).await.unwrap();

    lake.world.confirms.store(false, Ordering::SeqCst);
    assert!(send(&lake, &operations, &by).await.unwrap_err().may_have_happened());
    lake.world.confirms.store(true, Ordering::SeqCst);
    get_repository_for_request(&lake.catalog, &repo(), &by).await.unwrap();
    assert_eq!(send(&lake, &operations, &by).await.unwrap(), [Applied::Deleted, Applied::Missing]);
    assert_eq!(lake.get("main", "a").await.as_deref(), Some("2"));
}

#[tokio::test]
async fn a_retry_after_a_success_changes_nothing() {
    let lake = Lake::new().await;
    let by = lake.without_id();
    send(&lake, &[put("a", "1")], &by).await.unwrap();
    lake.put("main", "a", "2").await;
    send(&lake, &[put("a", "1")], &by).await.unwrap();
    assert_eq!(lake.get("main", "a").await.as_deref(), Some("2"));
}

#[tokio::test]
async fn a_retry_does_not_run_beside_an_earlier_attempt() {
    let lake = Lake::new().await;
    let (by, other) = (lake.without_id(), lake.restarted());
    let again = by.clone();
    lake.world.interrupt_begin(move || async move {
        assert_eq!(send(&other, &[put("a", "1")], &again).await.unwrap_err().code(), Code::OutcomeUnknown);
    });
    send(&lake, &[put("a", "1")], &by).await.unwrap();
    assert_eq!(lake.open_changes("main").await.len(), 1);
}

#[tokio::test]
async fn two_attempts_of_a_link_in_different_layers_count_once() {
    let lake = Lake::new().await;
    let (link, by, other) = (issue_upload(&lake).await, once(&lake), lake.restarted());
    lake.put("main", "b", "1").await;
    lake.commit("main").await;
    let (same, again) = (link(""), by.clone());
    lake.world.interrupt(move || async move {
        send(&other, &same, &again).await.unwrap();
        other.delete("main", "a").await;
    });
    send(&lake, &link(""), &by).await.unwrap();
    assert_eq!(lake.get("main", "a").await, None);
}

#[tokio::test]
async fn an_id_without_the_promise_is_still_refused_for_another_request() {
    let lake = Lake::new().await;
    let (link, by) = (issue_upload(&lake).await, lake.by());
    send(&lake, &link(""), &by).await.unwrap();
    assert_eq!(send(&lake, &[delete("a")], &by).await.unwrap_err().code(), Code::RequestIdReused);
}

#[tokio::test]
async fn two_attempts_on_either_side_of_a_seal_count_once() {
    let lake = Lake::new().await;
    lake.put("main", "b", "1").await;
    let (by, other) = (naming_open_layer(&lake).await, lake.restarted());
    let again = by.clone();
    lake.world.interrupt(move || async move {
        other.commit("main").await;
        send(&other, &[put("a", "1")], &again).await.unwrap();
        other.delete("main", "a").await;
    });
    send(&lake, &[put("a", "1")], &by).await.unwrap();
    assert_eq!(lake.get("main", "a").await, None);
}
