//! Who a commit names as its writers.

use braid_tree::Strategy;
use braid_types::ResetScope;

use crate::model::writers::WRITERS_KEY;
use crate::operation::heads::commit::CommitRequest;
use crate::operation::heads::commit_paths::CommitPaths;
use crate::operation::heads::merge::MergeRequest;
use crate::record::stager;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::view::scan_all;

#[tokio::test]
async fn stagers_outlive_every_replacement_of_their_layers() {
    for replacement in ["none", "flatten", "compact", "join"] {
        let lake = Lake::with_layers().await;
        lake.fill("main", "old/", 2).await;
        let first = lake.commit("main").await;
        assert!(lake.other_writers(first).await.is_empty());
        let moved = move_directory("main", "old/", "new/", false);
        lake.put_as("bo", "main", "b").await;
        lake.seal("main").await;
        lake.restarted().put_as("cy", "main", "c").await;
        lake.catalog.move_directory(&SystemScope, &repo(), &moved, &lake.by_user("di")).await.unwrap();
        match replacement {
            "flatten" => assert!(lake.flatten("main").await),
            "compact" => assert!(lake.compact("main").await),
            "join" => assert!(lake.join("main", 0).await),
            _ => {}
        }
        assert_eq!(lake.other_writers(lake.commit("main").await).await, ["bo", "cy", "di"], "{replacement}");
        lake.put("main", "later", "1").await;
        assert!(lake.other_writers(lake.commit("main").await).await.is_empty());
    }
}

#[tokio::test]
async fn a_reset_ends_stagers_and_a_commit_of_some_paths_keeps_the_others() {
    let lake = Lake::new().await;
    lake.put_as("gone", "main", "a/gone").await;
    lake.reset("main", ResetScope::All).await;
    lake.put_as("bo", "main", "a/1").await;
    lake.put_as("cy", "main", "b/1").await;
    let some = CommitPaths { commit: lake.commit_request("main", "m"), paths: vec![prefix("a/")] };
    let first = lake.catalog.commit_paths(&SystemScope, &repo(), &some, &lake.by()).await.unwrap();
    assert_eq!(lake.other_writers(first).await, ["bo"]);
    assert_eq!(lake.other_writers(lake.commit("main").await).await, ["cy"]);
}

#[tokio::test]
async fn squashes_and_cherry_picks_keep_writers_and_nobody_can_claim_some() {
    let lake = Lake::new().await;
    for name in ["side", "squashed", "picked"] {
        lake.branch(name, "main").await;
    }
    lake.put_as("bo", "side", "b").await;
    lake.commit("side").await;
    lake.put_as("cy", "side", "c").await;
    lake.commit("side").await;

    let squash = MergeRequest { squash: true, ..lake.merge_request("side", "squashed", Strategy::Refuse) };
    let squash = lake.catalog.merge(&SystemScope, &repo(), &squash, &lake.by()).await.unwrap();
    assert_eq!(lake.other_writers(squash).await, ["bo", "cy"]);
    let mut pick = lake.pick_request("picked", "side");
    pick.text.metadata.insert(WRITERS_KEY.to_owned(), "[]".to_owned());
    let pick = lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap();
    assert_eq!(lake.other_writers(pick).await, ["cy"]);

    assert_eq!(lake.other_writers(lake.promote("side", "b").await.unwrap()).await, ["bo", "cy"]);

    let mut claiming = CommitRequest { allow_empty: true, ..lake.commit_request("main", "m") };
    claiming.text.metadata.insert(WRITERS_KEY.to_owned(), r#"["bo"]"#.to_owned());
    let claiming = lake.catalog.commit(&SystemScope, &repo(), &claiming, &lake.by()).await.unwrap();
    assert!(lake.other_writers(claiming).await.is_empty());
}

#[tokio::test]
async fn a_user_adds_a_row_only_when_its_directory_widens() {
    let lake = Lake::new().await;
    for number in 0..30 {
        lake.put("main", &format!("table/day={number}/part"), "1").await;
    }
    let range = stager::range(&lake.record_of("main").await.open.token);
    let rows = scan_all(&lake.catalog.snapshot().await.unwrap(), range, |_, _| Ok(())).await.unwrap();
    assert_eq!(rows.len(), 2);
}

#[tokio::test]
async fn a_commit_of_some_paths_names_the_writer_of_what_was_moved_there() {
    let lake = Lake::new().await;
    lake.put_as("bo", "main", "a/1").await;
    lake.rename("main", "a/", "b/").await;
    lake.put("main", "later", "1").await;
    let some = CommitPaths { commit: lake.commit_request("main", "m"), paths: vec![prefix("b/")] };
    let made = lake.catalog.commit_paths(&SystemScope, &repo(), &some, &lake.by()).await.unwrap();
    assert_eq!(lake.other_writers(made).await, ["bo"]);
}
