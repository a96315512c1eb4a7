//! Committing trees as they are.

use braid_types::{CommitId, MetarangeId, Result};

use crate::model::commit_text::CommitText;
use crate::operation::heads::commit_tree::CommitTree;
use crate::operation::read::stat::get_commit_at;
use crate::scope::SystemScope;
use crate::testing::lake::*;

/// `main` with `a`, and the tree of `side`, which has `b` beside it.
pub async fn two_trees() -> (Lake, MetarangeId) {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    lake.put("side", "b", "1").await;
    lake.commit("side").await;
    let tree = tree_of(&lake, "side").await;
    (lake, tree)
}

pub async fn tree_of(lake: &Lake, at: &str) -> MetarangeId {
    get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr(at)).await.unwrap().1.metarange.unwrap()
}

pub fn commit_of(tree: MetarangeId) -> CommitTree {
    CommitTree {
        branch: branch("main"),
        tree,
        text: CommitText {
            metadata: [("k".to_owned(), "v".to_owned())].into(),
            ..CommitText::new("ada", "as it is")
        },
    }
}

pub async fn commit_tree(lake: &Lake, tree: MetarangeId) -> Result<CommitId> {
    lake.catalog.commit_tree(&SystemScope, &repo(), &commit_of(tree), &lake.by()).await
}
