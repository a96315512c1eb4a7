//! Retries of staged changes after the clean-up has removed their layer or their log.

use braid_catalog::extend::scan_all;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::unstored_results::{count_rows, issue_upload, naming_open_layer, once, send};
use braid_catalog::{Applied, Settings, get_repository_for_request, set_read_only};
use braid_kv::KeyRange;
use braid_types::Code;

use crate::tests::lake::LakeWithAdmin;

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
