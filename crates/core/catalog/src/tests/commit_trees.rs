//! Committing trees as they are.

use braid_types::{Code, MetarangeId, ResetScope};

use crate::model::protection::Protection;
use crate::operation::read::stat::get_commit_at;
use crate::operation::refs::settings::set_branch_protection;
use crate::scope::SystemScope;
use crate::testing::commit_trees::{commit_of, commit_tree, two_trees};
use crate::testing::lake::*;

#[tokio::test]
async fn a_tree_is_committed_as_it_is() {
    let (lake, tree) = two_trees().await;
    let (before, by) = (lake.branch_head("main").await, lake.by());
    let id = lake.catalog.commit_tree(&SystemScope, &repo(), &commit_of(tree), &by).await.unwrap();
    let (head, commit) = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
    assert_eq!((head, commit.parents.as_slice(), commit.metarange), (id, &[before][..], Some(tree)));
    assert_eq!((commit.committer.as_str(), commit.message.as_str()), ("ada", "as it is"));
    assert_eq!(commit.metadata["k"], "v");
    assert_eq!(lake.content("main").await, content([("a", "1"), ("b", "1")]));
    assert_eq!(
        lake.catalog.commit_tree(&SystemScope, &repo(), &commit_of(tree), &by).await.unwrap(),
        id,
        "a retry"
    );
    // Committing the same tree again creates another commit.
    lake.world.clock.advance(std::time::Duration::from_secs(1));
    let again = commit_tree(&lake, tree).await.unwrap();
    assert_eq!(lake.branch_head("main").await, again);
    lake.put("main", "c", "1").await;
    lake.commit("main").await;
    assert_eq!(lake.content("main@").await.len(), 3);
}

#[tokio::test]
async fn a_tree_is_committed_onto_a_clean_branch_that_takes_commits() {
    let (lake, tree) = two_trees().await;
    let before = lake.branch_head("main").await;
    let unknown = MetarangeId::from_bytes([7; 32]);
    let error = commit_tree(&lake, unknown).await.unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::MetarangeNotFound, unknown.to_hex().as_str()));
    lake.put("main", "a", "2").await;
    assert_eq!(commit_tree(&lake, tree).await.unwrap_err().code(), Code::DirtyBranch);
    lake.seal("main").await;
    assert_eq!(commit_tree(&lake, tree).await.unwrap_err().code(), Code::DirtyBranch);
    lake.reset("main", ResetScope::All).await;
    let protection = Protection::new(vec!["main".into()]).unwrap();
    set_branch_protection(&lake.catalog, &repo(), &protection, None, &lake.by()).await.unwrap();
    assert_eq!(commit_tree(&lake, tree).await.unwrap_err().code(), Code::ProtectedBranch);
    assert_eq!(lake.branch_head("main").await, before);
}

#[tokio::test]
async fn what_is_staged_while_a_tree_is_committed_is_not_lost() {
    let (lake, tree) = two_trees().await;
    let other = lake.restarted();
    lake.world.interrupt_begin(move || async move { other.put("main", "late", "1").await });
    assert_eq!(commit_tree(&lake, tree).await.unwrap_err().code(), Code::DirtyBranch);
    assert_eq!(lake.content("main").await, content([("a", "1"), ("late", "1")]));
}
