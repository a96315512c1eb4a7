//! Which commits are durable while some files are only in the fast store.

use braid_tree::Strategy;
use braid_types::Time;

use crate::operation::durable_copies::copy_committed;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::PickRequest;
use crate::scope::SystemScope;
use crate::testing::durability::{dated, with_pending_job};
use crate::testing::lake::*;

#[tokio::test]
async fn a_commit_is_durable_only_with_its_files_whatever_its_date() {
    for has_tiny_trees in [false, true] {
        let lake = with_pending_job(has_tiny_trees).await;
        let takers = ["merge", "squash", "pick", "tree", "range"];
        for name in takers {
            lake.branch(name, "main").await;
        }
        lake.put("range", "a", "1").await;
        lake.commit("range").await;
        let text = dated(Time::from_seconds(1));
        for (on, squash) in [("merge", false), ("squash", true), ("range", true)] {
            let merge = MergeRequest {
                squash,
                text: text.clone(),
                ..lake.merge_request("job", on, Strategy::Refuse)
            };
            lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap();
        }
        let pick = PickRequest { text: text.clone(), ..lake.pick_request("pick", "job") };
        lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap();
        lake.commit_tree_of("job", "tree").await;
        lake.branch("revert", "job").await;
        let revert = PickRequest { text, ..lake.pick_request("revert", "job") };
        lake.catalog.revert(&SystemScope, &repo(), &revert, &lake.by()).await.unwrap();

        for is_copied in [false, true] {
            for name in takers.into_iter().chain(["job", "revert"]) {
                assert_eq!(lake.is_durable(name).await, is_copied, "{name}");
            }
            assert!(lake.is_durable("main").await);
            copy_committed(&lake.catalog).await.unwrap();
        }
    }
}

#[tokio::test]
async fn a_later_commit_without_pending_files_is_durable() {
    let lake = with_pending_job(false).await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    assert!(lake.is_durable("main").await);
}

#[tokio::test]
async fn a_loss_concerns_only_the_commits_that_lack_a_file() {
    let lake = with_pending_job(false).await;
    for name in ["tree", "range"] {
        lake.branch(name, "main").await;
    }
    lake.commit_tree_of("job", "tree").await;
    lake.put("range", "a", "1").await;
    lake.put("range", "z", "1").await;
    lake.commit("range").await;
    lake.world.ranges.remove(lake.top_of("job").await.as_bytes());
    lake.write_fast(true);
    assert_eq!(copy_committed(&lake.catalog,).await.unwrap().unwrap().lost.len(), 1);
    for (name, is_durable) in [("job", false), ("tree", false), ("range", true), ("main", true)] {
        assert_eq!(lake.is_durable(name).await, is_durable, "{name}");
    }
}
