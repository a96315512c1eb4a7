//! Who a commit names as its writers.

use std::sync::atomic::Ordering;

use braid_tree::Strategy;
use braid_types::{CommitId, ResetScope};

use super::lake::*;
use crate::operation::heads::commit_tree::TreeUpdate;
use crate::operation::heads::queue::BranchQueues;
use crate::operation::read::stat::load_created_commit;
use crate::record::stager;
use crate::scope::SystemScope;
use crate::view::scan_all;
use crate::*;

impl Lake {
    fn by_user(&self, user: &str) -> RequestContext {
        RequestContext { principal: user.to_owned(), ..self.by() }
    }

    async fn put_as(&self, user: &str, on: &str, at: &str) {
        self.catalog
            .stage(&SystemScope, &repo(), &branch(on), &[put(at, user)], &self.by_user(user))
            .await
            .unwrap();
    }

    /// Returns the writers beside the committer.
    async fn other_writers(&self, id: CommitId) -> Vec<String> {
        let commit = load_created_commit(&self.catalog, &repo(), id).await.unwrap();
        writers_of(&commit).into_iter().filter(|user| *user != commit.committer).collect()
    }
}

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

#[tokio::test]
async fn rollbacks_reverts_and_trees_name_the_writers_of_what_they_bring() {
    let lake = Lake::new().await;
    for name in ["draft", "rolled", "reverted", "tree"] {
        lake.branch(name, "main").await;
    }
    lake.put_as("bo", "draft", "b").await;
    let written = lake.commit("draft").await;
    lake.delete("draft", "b").await;
    lake.commit("draft").await;
    let text = CommitText::new("tester", "m");

    let rollback = |on| RollbackRequest {
        branch: branch(on),
        target: expr(&written.to_hex()),
        text: text.clone(),
        strategy: Strategy::Refuse,
    };
    let rolled = lake.catalog.rollback(&SystemScope, &repo(), &rollback("rolled"), &lake.by()).await.unwrap();
    let reverted = lake
        .catalog
        .revert(&SystemScope, &repo(), &lake.pick_request("reverted", "draft"), &lake.by())
        .await
        .unwrap();
    lake.guard().await;
    let tree = load_created_commit(&lake.catalog, &repo(), written).await.unwrap().metarange.unwrap();
    let tree = CommitTree { branch: branch("tree"), tree, text: text.clone() };
    let tree = lake.catalog.commit_tree(&SystemScope, &repo(), &tree, &lake.by()).await.unwrap();
    for (kind, made) in [("rollback", rolled), ("revert", reverted), ("tree", tree)] {
        assert_eq!(lake.other_writers(made).await, ["bo"], "{kind}");
    }
    let in_history =
        lake.catalog.rollback(&SystemScope, &repo(), &rollback("draft"), &lake.by()).await.unwrap();
    assert!(lake.other_writers(in_history).await.is_empty(), "its own commit names the writer");
}

#[tokio::test]
async fn the_commits_of_a_tree_are_searched_outside_the_queue_unless_checks_came_later() {
    for has_checks_at_first in [true, false] {
        let lake = Lake::new().await;
        lake.branch("draft", "main").await;
        lake.branch("tree", "main").await;
        lake.put_as("bo", "draft", "b").await;
        let written = lake.commit("draft").await;
        let tree = load_created_commit(&lake.catalog, &repo(), written).await.unwrap().metarange.unwrap();
        let request = CommitTree { branch: branch("tree"), tree, text: CommitText::new("tester", "m") };
        if has_checks_at_first {
            lake.guard().await;
        }
        let update = TreeUpdate::prepare(&lake.catalog, &repo(), &request).await;
        if !has_checks_at_first {
            lake.guard().await;
        }
        lake.world.counters.rows.store(0, Ordering::Relaxed);
        let queues = BranchQueues::new((*lake.catalog).clone());
        let made = queues.update(&SystemScope, &repo(), Box::new(update), &lake.by()).await.unwrap();
        assert_eq!(lake.world.counters.rows.load(Ordering::Relaxed) == 0, has_checks_at_first);
        assert_eq!(lake.other_writers(made).await, ["bo"]);
    }
}

#[tokio::test]
async fn a_cherry_pick_names_the_writer_of_content_that_its_commit_only_brought_back() {
    let lake = Lake::new().await;
    lake.guard().await;
    for name in ["draft", "picked"] {
        lake.branch(name, "main").await;
    }
    for (user, at) in [("cy", "other"), ("bo", "b")] {
        lake.put_as(user, "draft", at).await;
        lake.commit("draft").await;
    }
    for _ in 0..2 {
        lake.catalog
            .revert(&SystemScope, &repo(), &lake.pick_request("draft", "draft"), &lake.by())
            .await
            .unwrap();
    }
    let picked = lake
        .catalog
        .cherry_pick(&SystemScope, &repo(), &lake.pick_request("picked", "draft"), &lake.by())
        .await
        .unwrap();
    assert_eq!(lake.other_writers(picked).await, ["bo"]);
}
