//! Which commits are durable while some files are only in the fast store.

use std::sync::atomic::Ordering;

use braid_types::{MetarangeId, Time};

use crate::model::commit_text::CommitText;
use crate::operation::durability::is_durable;
use crate::operation::heads::commit_tree::CommitTree;
use crate::operation::read::stat::get_commit_at;
use crate::scope::SystemScope;
use crate::testing::lake::*;

impl Lake {
    pub async fn is_durable(&self, at: &str) -> bool {
        is_durable(&self.catalog, &SystemScope, &repo(), &expr(at)).await.unwrap()
    }

    pub async fn top_of(&self, at: &str) -> MetarangeId {
        get_commit_at(&self.catalog, &SystemScope, &repo(), &expr(at)).await.unwrap().1.metarange.unwrap()
    }

    /// Sets whether later commits write to the fast store. Those that do not leave no pending copy.
    pub fn write_fast(&self, is_fast: bool) {
        self.world.ranges.is_fast.store(is_fast, Ordering::SeqCst);
    }

    pub async fn commit_tree_of(&self, at: &str, on: &str) {
        let request = CommitTree {
            branch: branch(on),
            tree: self.top_of(at).await,
            text: dated(Time::from_seconds(1)),
        };
        self.catalog.commit_tree(&SystemScope, &repo(), &request, &self.by()).await.unwrap();
    }
}

pub fn dated(time: Time) -> CommitText {
    CommitText { time: Some(time), ..CommitText::new("tester", "dated") }
}

/// Returns a lake in which `main` is durable, and `job` has a further commit that is not.
pub async fn with_pending_job(has_tiny_trees: bool) -> Lake {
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
