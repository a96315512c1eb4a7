//! Staged changes take effect once without a stored result: those without a client's id, and links under an id for one request.

use std::sync::atomic::Ordering;

use braid_kv::KeyRange;
use braid_types::{Code, Result};

use super::lake::*;
use crate::operation::refs::repositories::{
    check_upload_to_layer, get_repository, get_repository_for_request,
};
use crate::operation::refs::settings::set_read_only;
use crate::scope::SystemScope;
use crate::view::scan_all;
use crate::*;

async fn count_rows(lake: &Lake, table: &[u8]) -> usize {
    scan_all(&lake.world.kv.snapshot().await.unwrap(), KeyRange::prefix(table), |_, _| Ok(()))
        .await
        .unwrap()
        .len()
}

async fn send(lake: &Lake, operations: &[StagedOperation], by: &RequestContext) -> Result<Vec<Applied>> {
    let repository = get_repository(&lake.catalog, &repo()).await?;
    lake.catalog.stage_in(&SystemScope, &repository, &branch("main"), operations, by).await
}

async fn count_changes(lake: &Lake, path: &str) -> usize {
    lake.events().await.iter().filter(|event| event.path == path).count()
}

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
async fn a_commit_that_arrives_during_the_retry_counts_once() {
    let lake = Lake::new().await;
    let (by, operations) = (lake.without_id(), [put_if_absent("a", "1")]);
    lake.world.delay_next_commit();
    assert_eq!(send(&lake, &operations, &by).await.unwrap_err().code(), Code::OutcomeUnknown);
    send(&lake, &operations, &by).await.unwrap();
    assert!(!lake.world.has_delayed_commit());
    assert_eq!(count_changes(&lake, "a").await, 1);
}

#[tokio::test]
async fn the_row_of_another_transaction_is_no_proof() {
    let lake = Lake::new().await;
    let by = lake.without_id();
    lake.world.lose_next_commit();
    assert_eq!(send(&lake, &[put("a", "1")], &by).await.unwrap_err().code(), Code::OutcomeUnknown);
    // One of these takes the numbers of the lost transaction.
    for path in ["b", "c"] {
        send(&lake, &[put(path, "1")], &lake.without_id()).await.unwrap();
    }
    send(&lake, &[put("a", "1")], &by).await.unwrap();
    assert_eq!(count_changes(&lake, "a").await, 1);
}

#[tokio::test]
async fn a_retry_is_refused_once_the_log_may_be_gone() {
    let lake = Lake::new().await;
    let by = lake.without_id();
    lake.world.lose_replies(1);
    send(&lake, &[put("a", "1")], &by).await.unwrap_err();
    lake.put("main", "a", "2").await;
    lake.commit("main").await;
    lake.world.clock.advance(Settings::default().destroy_delay);
    lake.clean_up().await;
    assert_eq!(send(&lake, &[put("a", "1")], &by).await.unwrap_err().code(), Code::OutcomeUnknown);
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

/// Returns the link of a new upload to `a`, as a function of its content type.
async fn issue_upload(lake: &Lake) -> impl Fn(&str) -> [StagedOperation; 1] + use<> {
    let (_, token) = check_upload_to_layer(&lake.catalog, &repo(), &branch("main")).await.unwrap();
    let expires = lake.catalog.now().plus(Settings::default().fence_delay);
    move |content_type| {
        [StagedOperation::Link {
            path: path("a"),
            entry: braid_types::Entry { content_type: content_type.to_owned(), ..entry("1") },
            checksums: bytes::Bytes::new(),
            expires: Some(expires),
            issued_under: Some(token),
            restores: true,
            condition: Condition::Always,
        }]
    }
}

fn once(lake: &Lake) -> RequestContext {
    RequestContext { id_use: Some(IdUse::OneRequest(None)), ..lake.by() }
}

#[tokio::test]
async fn the_note_on_an_upload_answers_the_retries_of_its_link_for_as_long_as_it_can_be_linked() {
    let lake = Lake::new().await;
    let (link, first, second) = (issue_upload(&lake).await, once(&lake), once(&lake));
    let stored = count_rows(&lake, b"q").await;
    send(&lake, &link("first"), &first).await.unwrap();
    assert_eq!((count_rows(&lake, b"q").await, count_rows(&lake, b"M").await), (stored, 0));
    send(&lake, &link("second"), &second).await.unwrap();
    lake.commit("main").await;
    lake.delete("main", "a").await;
    lake.world.clock.advance(Settings::default().destroy_delay);
    assert_eq!(lake.clean_up().await.tokens, 1);

    for is_read_only in [false, true] {
        set_read_only(&lake.catalog, &repo(), is_read_only, &lake.by()).await.unwrap();
        assert_eq!(send(&lake.restarted(), &link("first"), &first).await.unwrap(), [Applied::Put]);
        assert_eq!(send(&lake.restarted(), &link("second"), &second).await.unwrap(), [Applied::Put]);
        assert_eq!(lake.get("main", "a").await, None);
    }
    assert_eq!(send(&lake, &link("first"), &once(&lake)).await.unwrap_err().code(), Code::ReadOnly);
    lake.world.clock.advance(Settings::default().fence_delay);
    lake.clean_up().await;
    let tokens = scan_all(&lake.catalog.snapshot().await.unwrap(), KeyRange::prefix(b"s"), |key, _| {
        Ok(key[1..17].to_vec())
    })
    .await;
    let open = lake.record_of("main").await.open.token;
    assert!(tokens.unwrap().iter().all(|token| token == open.as_bytes()));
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

async fn naming_open_layer(lake: &Lake) -> RequestContext {
    let token = lake.record_of("main").await.open.token;
    RequestContext { id_use: Some(IdUse::OneRequest(Some(token))), ..lake.by() }
}

#[tokio::test]
async fn a_result_under_a_token_answers_retries_after_the_layer_is_gone() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let (by, stored) = (naming_open_layer(&lake).await, count_rows(&lake, b"q").await);
    send(&lake, &[delete("a")], &by).await.unwrap();
    assert_eq!(count_rows(&lake, b"q").await, stored);
    lake.put("main", "a", "2").await;
    lake.commit("main").await;
    lake.world.clock.advance(Settings::default().destroy_delay);
    assert_eq!(lake.clean_up().await.tokens, 1);
    for is_read_only in [false, true] {
        set_read_only(&lake.catalog, &repo(), is_read_only, &lake.by()).await.unwrap();
        get_repository_for_request(&lake.catalog, &repo(), &by).await.unwrap();
        assert_eq!(send(&lake.restarted(), &[delete("a")], &by).await.unwrap(), [Applied::Deleted]);
        assert_eq!(lake.get("main", "a").await.as_deref(), Some("2"));
    }
}

#[tokio::test]
async fn a_result_outlives_a_layer_that_its_id_has_named_too_late() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let by = naming_open_layer(&lake).await;
    lake.commit("main").await;
    lake.world.clock.advance(Settings::default().destroy_delay);
    lake.clean_up().await;
    lake.world.clock.advance(Settings::default().fence_delay);
    send(&lake, &[delete("a")], &by).await.unwrap();
    lake.put("main", "a", "2").await;
    assert_eq!(lake.clean_up().await.fences, 1);
    send(&lake, &[delete("a")], &by).await.unwrap();
    assert_eq!(lake.get("main", "a").await.as_deref(), Some("2"));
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
