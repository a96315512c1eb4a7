//! Promoting one directory.

use braid_tree::Strategy;
use braid_types::Code;

use crate::operation::heads::promote::PromoteRequest;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::testing::merge_history::promotion::{diverged, request};

#[tokio::test]
async fn a_promoted_file_that_the_source_deletes_does_not_stay_unnoticed() {
    let lake = diverged().await;
    lake.promote("job", "t/").await.unwrap();
    lake.edit("job", &["t/sub/new"]).await;
    lake.assert_conflicts("job", "main", &["t/sub/new"]).await;
    lake.promote("job", "t/").await.unwrap();
    lake.try_merge("job", "main", Strategy::Refuse).await.unwrap();
    assert_eq!(lake.files("main").await, ["t/both=2", "t2/a=2", "u=1"]);
}

#[tokio::test]
async fn a_path_that_the_source_lacks_is_deleted_only_on_request() {
    let lake = diverged().await;
    for at in ["u", "t/s", "nothing/"] {
        assert_eq!(lake.promote("job", at).await.unwrap_err().code(), Code::ObjectNotFound);
    }
    let deletion = PromoteRequest { allow_empty: true, ..request("job", "u") };
    lake.catalog.promote(&SystemScope, &repo(), &deletion, &lake.by()).await.unwrap();
    assert_eq!(lake.get("main", "u").await, None);
}

#[tokio::test]
async fn uncommitted_changes_and_the_branch_itself_are_refused() {
    let lake = diverged().await;
    let head = lake.branch_head("main").await;
    lake.promote("main", "t/").await.unwrap_err();
    lake.put("main", "t/staged", "1").await;
    lake.promote("job", "t/").await.unwrap_err();
    assert_eq!(
        (lake.branch_head("main").await, lake.uncommitted("main").await),
        (head, vec!["+t/staged".into()])
    );
}

#[tokio::test]
async fn a_table_is_promoted_whole_or_not_at_all() {
    let lake = diverged().await;
    lake.edit("job", &["l/_versions/1.manifest=0", "l/data/1=0"]).await;
    lake.edit("job", &["d/_delta_log/00000000000000000000.json=0", "d/day=1"]).await;
    for (part, table) in [("l/data/", "'l/'"), ("l/_versions/1.manifest", "'l/'"), ("d/day", "'d/'")] {
        let error = lake.promote("job", part).await.unwrap_err();
        assert!(error.code() == Code::InvalidArgument && error.message().contains(table), "{error}");
    }
    lake.promote("job", "l").await.unwrap();
    assert_eq!(lake.get("main", "l/data/1").await.as_deref(), Some("l/data/1=0"));
}
