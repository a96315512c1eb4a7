//! Who a commit names as its writers.

use std::sync::atomic::Ordering;

use braid_catalog::extend::{BranchQueues, TreeUpdate};
use braid_catalog::testing::lake::*;
use braid_catalog::{CommitText, CommitTree, RollbackRequest, SystemScope, load_created_commit};
use braid_tree::Strategy;

use crate::testing::checks::judge::LakeWithJudge;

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
