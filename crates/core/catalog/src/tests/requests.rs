//! Retries with the same request id do the work once and return the first result.

use std::sync::atomic::Ordering;

use braid_tree::Strategy;
use braid_types::{AttributeEdit, Code, ResetScope};

use crate::model::commit_text::CommitText;
use crate::model::request_context::RequestContext;
use crate::operation::heads::commit::CommitRequest;
use crate::operation::refs::attributes::edit_ref_attributes;
use crate::operation::refs::branches::{create_branch, delete_branch, get_branch};
use crate::operation::refs::settings::{set_read_only, update_repository_metadata};
use crate::operation::staging::stage::Applied;
use crate::operation::structure::reset::reset_changes;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::testing::requests::by;

#[tokio::test]
async fn a_retried_put_does_not_undo_what_came_after() {
    let lake = Lake::new().await;
    let first = [put("a", "1")];
    lake.catalog.stage(&SystemScope, &repo(), &branch("main"), &first, &by("r1")).await.unwrap();
    lake.commit("main").await;
    lake.put("main", "a", "2").await;
    lake.catalog.stage(&SystemScope, &repo(), &branch("main"), &first, &by("r1")).await.unwrap();
    assert_eq!(lake.get("main", "a").await.as_deref(), Some("2"));
}

#[tokio::test]
async fn a_stored_result_acknowledges_nothing_until_it_is_durable() {
    let lake = Lake::new().await;
    let (catalog, lake_name, side) = (&lake.catalog, repo(), branch("side"));
    let (commit, merge) =
        (lake.commit_request("side", "m"), lake.merge_request("side", "main", Strategy::Refuse));
    let send_all = async || {
        [
            create_branch(catalog, &SystemScope, &lake_name, &side, &expr("main"), &by("branch")).await.err(),
            catalog
                .stage(&SystemScope, &lake_name, &side, &[put("a/1", "1"), put("b", "1")], &by("put"))
                .await
                .err(),
            catalog.delete_prefix(&lake_name, &side, &prefix("a/"), &by("erase")).await.err(),
            catalog.commit(&SystemScope, &lake_name, &commit, &by("commit")).await.err(),
            catalog.merge(&SystemScope, &lake_name, &merge, &by("merge")).await.err(),
        ]
    };
    lake.world.confirms.store(false, Ordering::SeqCst);
    assert_eq!(send_all().await, [const { None }; 5], "a commit of its own needs no confirmation");
    for error in send_all().await {
        assert!(
            error.as_ref().is_some_and(|error| error.is_retryable() && error.may_have_happened()),
            "{error:?}"
        );
    }
    lake.world.confirms.store(true, Ordering::SeqCst);
    assert_eq!(send_all().await, [const { None }; 5]);
}

#[tokio::test]
async fn a_retried_delete_answers_as_the_first_did() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let operations = [delete("a"), delete("x")];
    let first =
        lake.catalog.stage(&SystemScope, &repo(), &branch("main"), &operations, &by("r1")).await.unwrap();
    let second =
        lake.catalog.stage(&SystemScope, &repo(), &branch("main"), &operations, &by("r1")).await.unwrap();
    assert_eq!(first, [Applied::Deleted, Applied::Missing]);
    assert_eq!(first, second);
}

#[tokio::test]
async fn a_retried_commit_or_merge_gives_the_same_commit() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    lake.put("side", "a", "1").await;
    let request = lake.commit_request("side", "m");
    let first = lake.catalog.commit(&SystemScope, &repo(), &request, &by("c")).await.unwrap();
    lake.put("side", "b", "1").await;
    let second = lake.catalog.commit(&SystemScope, &repo(), &request, &by("c")).await.unwrap();
    assert_eq!(first, second);
    assert_eq!(lake.uncommitted("side").await, ["+b"]);

    let merge = lake.merge_request("side", "main", Strategy::Refuse);
    let first = lake.catalog.merge(&SystemScope, &repo(), &merge, &by("m")).await.unwrap();
    let second = lake.catalog.merge(&SystemScope, &repo(), &merge, &by("m")).await.unwrap();
    assert_eq!(first, second);
}

#[tokio::test]
async fn retried_refs_are_made_and_deleted_once() {
    let lake = Lake::new().await;
    let create = async || {
        create_branch(&lake.catalog, &SystemScope, &repo(), &branch("b"), &expr("main"), &by("r")).await
    };
    let first = create().await.unwrap();
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    assert_eq!(create().await.unwrap(), first);
    let delete = async || delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("b"), &by("d")).await;
    delete().await.unwrap();
    lake.branch("b", "main").await;
    delete().await.unwrap();
    get_branch(&lake.catalog, &repo(), &branch("b")).await.expect("the retry did not delete the new branch");
}

#[tokio::test]
async fn a_request_id_names_one_request_of_one_principal() {
    let lake = Lake::new().await;
    let stage = async |at: &str, by: RequestContext| {
        lake.catalog.stage(&SystemScope, &repo(), &branch("main"), &[put(at, "1")], &by).await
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
    lake.catalog.commit(&SystemScope, &repo(), &request, &by("c")).await.unwrap();
    let metadata = [("k".to_owned(), "v".to_owned())].into();
    let with = |text: CommitText| CommitRequest { text, ..request.clone() };
    let text = &request.text;
    for other in [
        with(CommitText { message: "n".into(), ..text.clone() }),
        with(CommitText { metadata, ..text.clone() }),
        with(CommitText { time: Some(braid_types::Time::from_seconds(1)), ..text.clone() }),
        CommitRequest { allow_empty: true, ..request.clone() },
    ] {
        let refused = lake.catalog.commit(&SystemScope, &repo(), &other, &by("c")).await.unwrap_err();
        assert_eq!(refused.code(), Code::RequestIdReused);
    }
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
            lake.catalog.stage(&SystemScope, &repo, &main, &operations, &id),
            other.catalog.stage(&SystemScope, &repo, &main, &operations, &id)
        );
        assert_eq!(one.unwrap(), two.unwrap(), "one of them replays the other");
    }
}

#[tokio::test]
async fn retried_edits_and_resets_succeed_after_the_repository_became_read_only() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let edit = AttributeEdit { set: crate::testing::attributes::pairs("k=v"), remove: Vec::new() };
    for _ in 0..2 {
        let attributes =
            edit_ref_attributes(&lake.catalog, &SystemScope, &repo(), &expr("main"), &edit, &by("r1")).await;
        assert_eq!(attributes.unwrap(), edit.set);
        let metadata = update_repository_metadata(&lake.catalog, &repo(), &edit.set, &[], &by("r2")).await;
        assert_eq!(metadata.unwrap(), edit.set);
        reset_changes(
            &lake.catalog,
            &SystemScope,
            &repo(),
            &branch("main"),
            &ResetScope::Path(path("a")),
            &by("r3"),
        )
        .await
        .unwrap();
        set_read_only(&lake.catalog, &repo(), true, &lake.by()).await.unwrap();
    }
}
