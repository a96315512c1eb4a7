//! Retries with the same request id do the work once and return the first result.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_kv::Outcome;
use braid_types::{AttributeEdit, Code, RequestId};

use super::lake::*;
use crate::record::request::{self, Answer, RequestRecord};
use crate::*;

const SECOND: Duration = Duration::from_secs(1);

fn by(id: &str) -> RequestContext {
    RequestContext { principal: "tester".into(), request: RequestId::new(id).unwrap(), user_id: None }
}

#[tokio::test]
async fn a_retried_put_does_not_undo_what_came_after() {
    let lake = Lake::new().await;
    let first = [put("a", "1")];
    lake.catalog.stage(&repo(), &branch("main"), &first, &by("r1")).await.unwrap();
    lake.commit("main").await;
    lake.put("main", "a", "2").await;
    lake.catalog.stage(&repo(), &branch("main"), &first, &by("r1")).await.unwrap();
    assert_eq!(lake.get("main", "a").await.as_deref(), Some("2"));
}

#[tokio::test]
async fn a_retried_delete_answers_as_the_first_did() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let operations = [delete("a"), delete("x")];
    let first = lake.catalog.stage(&repo(), &branch("main"), &operations, &by("r1")).await.unwrap();
    let second = lake.catalog.stage(&repo(), &branch("main"), &operations, &by("r1")).await.unwrap();
    assert_eq!(first, [Applied::Deleted, Applied::Missing]);
    assert_eq!(first, second);
}

#[tokio::test]
async fn a_retried_commit_or_merge_gives_the_same_commit() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    lake.put("side", "a", "1").await;
    let request = lake.commit_request("side", "m");
    let first = lake.catalog.commit(&repo(), &request, &by("c")).await.unwrap();
    lake.put("side", "b", "1").await;
    let second = lake.catalog.commit(&repo(), &request, &by("c")).await.unwrap();
    assert_eq!(first, second);
    assert_eq!(lake.uncommitted("side").await, ["+b"]);

    let merge = lake.merge_request("side", "main", Strategy::Refuse);
    let first = lake.catalog.merge(&repo(), &merge, &by("m")).await.unwrap();
    let second = lake.catalog.merge(&repo(), &merge, &by("m")).await.unwrap();
    assert_eq!(first, second);
}

#[tokio::test]
async fn retried_refs_are_made_and_deleted_once() {
    let lake = Lake::new().await;
    let create = async || lake.catalog.create_branch(&repo(), &branch("b"), &expr("main"), &by("r")).await;
    let first = create().await.unwrap();
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    assert_eq!(create().await.unwrap(), first);
    let delete = async || lake.catalog.delete_branch(&repo(), &branch("b"), &by("d")).await;
    delete().await.unwrap();
    lake.branch("b", "main").await;
    delete().await.unwrap();
    lake.catalog.branch(&repo(), &branch("b")).await.expect("the retry did not delete the new branch");
}

#[tokio::test]
async fn a_request_id_names_one_request_of_one_principal() {
    let lake = Lake::new().await;
    let stage = async |at: &str, by: RequestContext| {
        lake.catalog.stage(&repo(), &branch("main"), &[put(at, "1")], &by).await
    };
    stage("a", by("r")).await.unwrap();
    assert_eq!(stage("b", by("r")).await.unwrap_err().code(), Code::RequestIdReused);
    stage("b", RequestContext { principal: "other".into(), ..by("r") }).await.unwrap();
    assert_eq!(lake.content("main").await, content([("a", "1"), ("b", "1")]));
}

#[tokio::test]
async fn a_commit_that_differs_in_anything_is_another_request() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let request = lake.commit_request("main", "m");
    lake.catalog.commit(&repo(), &request, &by("c")).await.unwrap();
    let metadata = [("k".to_owned(), "v".to_owned())].into();
    let with = |text: CommitText| CommitRequest { text, ..request.clone() };
    let text = &request.text;
    for other in [
        with(CommitText { message: "n".into(), ..text.clone() }),
        with(CommitText { metadata, ..text.clone() }),
        with(CommitText { time: Some(braid_types::Time::from_seconds(1)), ..text.clone() }),
        CommitRequest { allow_empty: true, ..request.clone() },
    ] {
        let refused = lake.catalog.commit(&repo(), &other, &by("c")).await.unwrap_err();
        assert_eq!(refused.code(), Code::RequestIdReused);
    }
}

#[tokio::test]
async fn results_expire_and_are_cleaned_up() {
    let lake = Lake::new().await;
    lake.catalog.stage(&repo(), &branch("main"), &[put("a", "1")], &by("r")).await.unwrap();
    assert_eq!(lake.clean_up().await.requests, 0);
    lake.world.clock.advance(Settings::default().request_lifetime);
    assert_eq!(lake.clean_up().await.requests, 2);
    lake.catalog.stage(&repo(), &branch("main"), &[put("b", "1")], &by("r")).await.unwrap();
}

#[tokio::test]
async fn the_more_results_remain_the_later_they_are_read_again() {
    let lifetime = Settings::default().request_lifetime;
    for (bytes, pause) in [(200 << 10, 3), (400 << 10, 6)] {
        let lake = Lake::new().await;
        let expires = lake.catalog.now().plus(2 * lifetime);
        let large =
            RequestRecord { fingerprint: [0; 32], answer: Answer::Existed(vec![true; bytes]), expires };
        let mut txn = lake.catalog.begin().await.unwrap();
        txn.put(request::key("tester", &by("large").request), large.encode());
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));

        let mut removed = Vec::new();
        for step in [lifetime - SECOND, SECOND * (pause - 1), SECOND] {
            lake.world.clock.advance(step);
            removed.push(lake.clean_up().await.requests);
        }
        assert_eq!(removed, [0, 0, 1], "{bytes}");
    }
}

#[tokio::test]
async fn results_are_cleaned_up_while_a_part_of_the_store_is_down() {
    let lake = Lake::new().await.restarted_with(|settings| settings.small_token_rows = 0);
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    lake.world.clock.advance(Settings::default().request_lifetime);
    lake.world.destroys.store(false, Ordering::SeqCst);
    assert_eq!(lake.catalog.clean_up().await.unwrap_err().code(), Code::Unavailable);
    lake.world.destroys.store(true, Ordering::SeqCst);
    let report = lake.clean_up().await;
    assert_eq!((report.tokens, report.requests), (1, 0), "the requests had gone before");
}

#[tokio::test]
async fn two_attempts_of_one_request_at_once_do_it_once() {
    let lake = Lake::new().await;
    let other = lake.restarted();
    lake.put("main", "a", "1").await;
    for round in 0..20 {
        let at = format!("r{round}");
        let operations = [put_if_absent(&at, "1")];
        let (id, main) = (by(&at), branch("main"));
        let repo = repo();
        let (one, two) = tokio::join!(
            lake.catalog.stage(&repo, &main, &operations, &id),
            other.catalog.stage(&repo, &main, &operations, &id)
        );
        assert_eq!(one.unwrap(), two.unwrap(), "one of them replays the other");
    }
}

#[tokio::test]
async fn a_write_is_replayed_in_a_read_only_repository_and_a_refused_one_stores_no_result() {
    let lake = Lake::new().await;
    let (earlier, later) = (lake.by(), lake.by());
    let report =
        async |by| lake.catalog.report_status(&repo(), &expr("main"), ["ci", "success", ""], by).await;
    let first = report(&earlier).await.unwrap();
    lake.put("main", "a", "1").await;
    let second = lake.commit("main").await;
    lake.catalog.set_read_only(&repo(), true, &lake.by()).await.unwrap();
    assert_eq!(report(&earlier).await.unwrap(), first);
    assert_eq!(report(&later).await.unwrap_err().code(), Code::ReadOnly);
    lake.catalog.set_read_only(&repo(), false, &lake.by()).await.unwrap();
    assert_eq!(report(&later).await.unwrap(), second);
}

#[tokio::test]
async fn retried_edits_and_resets_succeed_after_the_repository_became_read_only() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let edit = AttributeEdit { set: super::attributes::pairs("k=v"), remove: Vec::new() };
    for _ in 0..2 {
        let attributes = lake.catalog.edit_ref_attributes(&repo(), &expr("main"), &edit, &by("r1")).await;
        assert_eq!(attributes.unwrap(), edit.set);
        let metadata = lake.catalog.update_repository_metadata(&repo(), &edit.set, &[], &by("r2")).await;
        assert_eq!(metadata.unwrap(), edit.set);
        lake.catalog.reset(&repo(), &branch("main"), &ResetScope::Path(path("a")), &by("r3")).await.unwrap();
        lake.catalog.set_read_only(&repo(), true, &lake.by()).await.unwrap();
    }
}
