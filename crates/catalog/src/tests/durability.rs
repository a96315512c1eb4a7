//! Which commits are durable while some files are only in the fast store.

use std::sync::atomic::Ordering;

use braid_tree::Strategy;
use braid_types::{MetarangeId, Time};

use super::lake::*;
use crate::features::preview::prepare_preview;
use crate::maintenance::copies::copy_committed;
use crate::operation::read::stat::get_commit_at;
use crate::scope::SystemScope;
use crate::*;

impl Lake {
    async fn is_durable(&self, at: &str) -> bool {
        is_durable(&self.catalog, &SystemScope, &repo(), &expr(at)).await.unwrap()
    }

    async fn top_of(&self, at: &str) -> MetarangeId {
        get_commit_at(&self.catalog, &SystemScope, &repo(), &expr(at)).await.unwrap().1.metarange.unwrap()
    }

    /// Sets whether later commits write to the fast store. Those that do not leave no pending copy.
    fn write_fast(&self, is_fast: bool) {
        self.world.ranges.is_fast.store(is_fast, Ordering::SeqCst);
    }

    async fn commit_tree_of(&self, at: &str, on: &str) {
        let request = CommitTree {
            branch: branch(on),
            tree: self.top_of(at).await,
            text: dated(Time::from_seconds(1)),
        };
        self.catalog.commit_tree(&SystemScope, &repo(), &request, &self.by()).await.unwrap();
    }
}

fn dated(time: Time) -> CommitText {
    CommitText { time: Some(time), ..CommitText::new("tester", "dated") }
}

/// Returns a lake in which `main` is durable, and `job` has a further commit that is not.
async fn with_pending_job(has_tiny_trees: bool) -> Lake {
    let mut world = super::world::World::new().await;
    world.has_tiny_trees = has_tiny_trees;
    let lake = Lake::over(world).await;
    lake.fill("main", "m/", 60).await;
    lake.commit("main").await;
    lake.branch("job", "main").await;
    lake.put("job", "z", "1").await;
    lake.write_fast(true);
    lake.commit("job").await;
    lake.write_fast(false);
    lake
}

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

#[tokio::test]
async fn the_files_of_a_preview_are_made_durable() {
    let lake = with_pending_job(false).await;
    copy_committed(&lake.catalog).await.unwrap();
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    lake.write_fast(true);
    let merge = Preview::Merge(lake.merge_request("job", "main", Strategy::Refuse));
    let preview =
        prepare_preview(&lake.catalog, &SystemScope, &repo(), merge, &lake.by()).await.unwrap().to_hex();
    lake.commit_tree_of(&preview, "main").await;
    for is_copied in [false, true] {
        assert_eq!(lake.is_durable(&preview).await, is_copied);
        assert_eq!(lake.is_durable("main").await, is_copied);
        copy_committed(&lake.catalog).await.unwrap();
    }
}
