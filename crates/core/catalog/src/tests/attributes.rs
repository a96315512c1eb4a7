//! Attributes of objects, branches and commits.

use std::collections::BTreeMap;

use braid_search::Query;
use braid_tree::Strategy;
use braid_types::{Code, DiffMode, limits};

use crate::operation::read::stat::stat_object;
use crate::operation::refs::attributes::{edit_ref_attributes, get_ref_attributes};
use crate::operation::refs::branches::delete_branch;
use crate::operation::staging::stage::StagedOperation;
use crate::operation::staging::stage::condition::Condition;
use crate::scope::SystemScope;
use crate::testing::attributes::{change, edit, pairs};
use crate::testing::lake::{Lake, branch, delete, expr, path, put, repo};

async fn attributes(lake: &Lake, at: &str) -> BTreeMap<String, String> {
    stat_object(&lake.catalog, &SystemScope, &repo(), &expr(at), &path("a")).await.unwrap().entry.metadata
}

#[tokio::test]
async fn attributes_merge_one_by_one_and_previews_agree() {
    for (theirs, merged) in [
        (edit("a", "y=1 z"), Some("x=1 y=1")),
        (edit("a", "x=2"), None),
        (put("a", "2"), None),
        (delete("a"), None),
    ] {
        let lake = Lake::new().await;
        lake.stage("main", &[put("a", "1"), edit("a", "z=0")]).await.unwrap();
        lake.commit("main").await;
        lake.branch("side", "main").await;
        lake.stage("main", &[edit("a", "x=1")]).await.unwrap();
        lake.commit("main").await;
        lake.stage("side", &[theirs]).await.unwrap();
        let preview = [if merged.is_some() { "~a" } else { "!a" }];
        assert_eq!(lake.diff("main", "side$", DiffMode::ThreeDot).await, preview);
        lake.commit("side").await;
        assert_eq!(lake.diff("main", "side", DiffMode::ThreeDot).await, preview);
        assert_eq!(lake.try_merge("side", "main", Strategy::Refuse).await.is_ok(), merged.is_some());
        assert_eq!(attributes(&lake, "main").await, pairs(merged.unwrap_or("x=1 z=0")));
    }
}

#[tokio::test]
async fn of_two_claims_one_wins_and_the_other_leaves_nothing() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let (other, free): (_, Query) = (lake.restarted(), "-owner:*".parse().unwrap());
    let claim = |text| StagedOperation::Edit {
        path: path("a"),
        edit: change(text),
        marker: None,
        condition: Condition::IfMatches(path("a"), free.clone()),
    };
    let theirs = claim("owner=other");
    lake.world.interrupt(move || async move { drop(other.stage("main", &[theirs]).await.unwrap()) });
    assert_eq!(
        lake.stage("main", &[put("b", "1"), claim("owner=we")]).await.unwrap_err().code(),
        Code::PreconditionFailed
    );
    assert_eq!((attributes(&lake, "main").await, lake.get("main", "b").await), (pairs("owner=other"), None));
}

#[tokio::test]
async fn edits_cannot_add_up_to_more_than_the_limit() {
    let (lake, half) = (Lake::new().await, "v".repeat(limits::ENTRY_METADATA_BYTES / 2));
    lake.stage("main", &[put("a", "1"), edit("a", &format!("x={half}"))]).await.unwrap();
    assert_eq!(
        lake.stage("main", &[edit("a", &format!("y={half}"))]).await.unwrap_err().code(),
        Code::LimitExceeded
    );
}

#[tokio::test]
async fn attributes_go_with_their_branch_and_stay_with_their_commit() {
    let lake = Lake::new().await;
    let head = lake.branch("side", "main").await.to_hex();
    let set = async |at, text| {
        edit_ref_attributes(&lake.catalog, &SystemScope, &repo(), &expr(at), &change(text), &lake.by()).await
    };
    let get = async |at| get_ref_attributes(&lake.catalog, &SystemScope, &repo(), &expr(at)).await.unwrap();
    set("side", "a=1").await.unwrap();
    set("side@", "b=1").await.unwrap();
    assert_eq!((get("side").await, get("main").await), (pairs("a=1"), pairs("")));

    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        delete_branch(&other.catalog, &SystemScope, &repo(), &branch("side"), &other.by()).await.unwrap();
    });
    assert_eq!(set("side", "late=1").await.unwrap_err().code(), Code::RefNotFound);
    lake.branch("side", "main").await;
    assert_eq!((get("side").await, get(&head).await), (pairs(""), pairs("b=1")));
}
