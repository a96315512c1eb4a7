//! Structural changes with concurrent writers, step by step.

use std::time::Duration;

use braid_kv::Outcome;
use braid_types::{Code, ResetScope};
use futures::future::join;

use super::fences::committed_after;
use crate::operation::heads::publish::PublishOutcome;
use crate::operation::layers::flatten::publish_flat;
use crate::operation::layers::fold::fold_layers;
use crate::operation::refs::repositories::get_repository;
use crate::operation::structure::graft::graft_tree;
use crate::record::layer::Layer;
use crate::scope::SystemScope;
use crate::testing::backend::Backend;
use crate::testing::fences::paused_writer;
use crate::testing::lake::*;
use crate::transaction::branch_state::lock_branch;

/// `main` with committed directories `a/` and `b/` of `count` each.
async fn two(count: usize) -> Lake {
    let lake = Lake::new().await;
    lake.fill("main", "a/", count).await;
    lake.fill("main", "b/", count).await;
    lake.commit("main").await;
    lake
}

/// Removing the exclusive fence, or the marks on its stripes, lets the writer in.
#[tokio::test]
async fn a_paused_writer_cannot_commit_across_a_structural_change() {
    for count in [3, 50] {
        for change in 0..3 {
            let lake = two(count).await;
            let writer = paused_writer(&lake, "main").await;
            match change {
                0 => lake.rename("main", "a/", "c/").await,
                1 => assert!(lake.erase("main", "a/").await),
                _ => {
                    let tree = lake.record_of("main").await.base.unwrap();
                    lake.erase("main", "a/").await;
                    graft_tree(&lake.catalog, &repo(), &branch("main"), &prefix("a/"), tree, &lake.by())
                        .await
                        .unwrap();
                }
            }
            assert!(matches!(writer.commit().await, Outcome::Conflict(_)), "{count}, change {change}");
            assert_eq!(lake.get("main", "a").await, None);
        }
    }
}

#[tokio::test]
async fn an_if_absent_put_does_not_survive_a_rename_to_its_place() {
    for count in [3, 50] {
        let lake = two(count).await;
        let other = lake.restarted();
        lake.world.interrupt(move || async move { other.rename("main", "a/", "c/").await });
        let refused = lake.stage("main", &[put_if_absent("c/01", "late")]).await.unwrap_err();
        assert_eq!(refused.code(), Code::PreconditionFailed);
        assert_eq!(lake.get("main", "c/01").await.as_deref(), Some("1"));
    }
}

#[tokio::test]
async fn a_put_beside_a_rename_of_its_directory_lands_where_it_says() {
    for count in [3, 50] {
        let lake = two(count).await;
        let other = lake.restarted();
        lake.world.interrupt(move || async move { other.rename("main", "a/", "c/").await });
        lake.put("main", "a/01", "late").await;
        assert_eq!(lake.get("main", "a/01").await.as_deref(), Some("late"));
        assert_eq!(lake.get("main", "c/01").await.as_deref(), Some("1"));
        assert_eq!(lake.content("main").await.len(), 2 * count + 1);
    }
}

#[tokio::test]
async fn of_two_renames_into_one_empty_place_one_is_refused() {
    for count in [3, 50] {
        for _ in 0..10 {
            let lake = two(count).await;
            let other = lake.restarted();
            let (one, two) =
                join(lake.try_move("main", "a/", "c/"), other.try_move("main", "b/", "c/")).await;
            let (moved, refused) = if one.is_ok() { (one, two) } else { (two, one) };
            moved.unwrap();
            assert_eq!(refused.unwrap_err().code(), Code::DestinationExists);
            assert_eq!(lake.content("main").await.len(), 2 * count);
        }
    }
}

#[tokio::test]
async fn two_attempts_of_one_move_are_answered_alike() {
    for count in [3, 50] {
        let lake = two(count).await;
        let (other, by, what) = (lake.restarted(), lake.by(), move_directory("main", "a/", "c/", false));
        let name = repo();
        let attempts = (
            lake.catalog.move_directory(&SystemScope, &name, &what, &by),
            other.catalog.move_directory(&SystemScope, &name, &what, &by),
        );
        let (one, two) = join(attempts.0, attempts.1).await;
        one.unwrap();
        two.unwrap();
        assert_eq!(lake.content("main").await.len(), 2 * count);
    }
}

#[tokio::test]
async fn a_prefix_deleted_written_and_deleted_again_while_an_older_commit_folds_stays_deleted() {
    let lake = two(50).await;
    assert!(lake.erase("main", "a/").await);
    let published = committed_after(&lake, "main", async |lake| {
        lake.fill("main", "a/", 40).await;
        assert!(lake.erase("main", "a/").await);
    });
    assert!(matches!(published.await, PublishOutcome::Published));
    assert_eq!(lake.record_of("main").await.sealed.len(), 2, "what came later is not part of the commit");
    assert_eq!(lake.content("main@").await.len(), 50);
    assert_eq!(lake.content("main").await.len(), 50);
    assert_eq!(lake.try_commit("main").await.unwrap_err().code(), Code::NothingToCommit);
}

/// The layers look the same, on the same head and tree: only their ids differ.
#[tokio::test]
async fn a_commit_does_not_take_a_later_deletion_for_the_one_that_it_folded() {
    let lake = two(50).await;
    assert!(lake.erase("main", "a/").await);
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
    let (from, snapshot) = (lake.record_of("main").await, lake.catalog.snapshot().await.unwrap());
    let ranges = lake.catalog.ranges(&repository).await.unwrap();
    let tree = fold_layers(&lake.catalog, &ranges, &repository, &branch("main"), &from, &snapshot)
        .await
        .unwrap()
        .tree;
    let published = committed_after(&lake, "main", async |lake| {
        lake.reset("main", ResetScope::All).await;
        assert!(lake.erase("main", "a/").await);
    });
    assert!(matches!(published.await, PublishOutcome::Outdated(_)));
    let flat = publish_flat(&lake.catalog, &repository, &branch("main"), &from, tree, None).await;
    assert!(!flat.unwrap());
    lake.commit("main").await;
    assert_eq!(lake.content("main@").await.len(), 50);
}

#[tokio::test]
async fn flattening_and_commits_are_not_starved_by_a_branch_that_is_always_locked() {
    if Backend::chosen() == Backend::Tikv {
        // Its waiters are not served in order, so the time of this test would be left to chance.
        return;
    }
    let lake = two(50).await;
    lake.rename("main", "a/", "c/").await;
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
    let keep_locking = async || loop {
        let mut txn = lake.catalog.begin_exclusive().await.unwrap();
        lock_branch(&lake.catalog, &mut *txn, &repository, &branch("main")).await.unwrap();
        tokio::time::sleep(Duration::from_millis(1)).await;
    };
    let work = async {
        assert!(lake.flatten("main").await);
        lake.commit("main").await
    };
    let commit = tokio::select! {
        biased;
        _ = Box::pin(join(keep_locking(), keep_locking())) => unreachable!("they never end"),
        commit = Box::pin(work) => commit,
    };
    assert_eq!(lake.branch_head("main").await, commit);
}

#[tokio::test]
async fn a_commit_goes_on_when_its_older_layers_are_flattened() {
    let lake = two(50).await;
    lake.put("main", "x", "1").await;
    lake.rename("main", "a/", "c/").await;
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
    let (from, snapshot) = (lake.record_of("main").await, lake.catalog.snapshot().await.unwrap());
    let ranges = lake.catalog.ranges(&repository).await.unwrap();
    let tree = fold_layers(&lake.catalog, &ranges, &repository, &branch("main"), &from, &snapshot)
        .await
        .unwrap()
        .tree;
    assert!(lake.erase("main", "b/").await);
    let committed = lake.content("main").await;
    let published = committed_after(&lake, "main", async |lake| {
        assert!(publish_flat(&lake.catalog, &repository, &branch("main"), &from, tree, None).await.unwrap());
        lake.rename("main", "c/", "d/").await;
    });
    assert!(matches!(Box::pin(published).await, PublishOutcome::Published));
    assert_eq!(lake.content("main@").await, committed);
    let left = lake.record_of("main").await.sealed;
    assert!(
        matches!(&left[..], [only] if only.layer == Layer::Moved { from: prefix("c/"), to: prefix("d/") })
    );
    assert_eq!(lake.content("main").await.len(), 51);
}

#[tokio::test]
async fn a_commit_of_many_layers_waits_for_the_lock_at_once() {
    let lake = two(50).await;
    for (from, to) in [("a/", "c/"), ("c/", "a/")].into_iter().cycle().take(9) {
        lake.rename("main", from, to).await;
    }
    let published = committed_after(&lake, "main", async |lake| {
        let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
        let mut txn = lake.catalog.begin_exclusive().await.unwrap();
        lock_branch(&lake.catalog, &mut *txn, &repository, &branch("main")).await.unwrap();
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_millis(100)).await;
            drop(txn);
        });
    });
    assert!(matches!(Box::pin(published).await, PublishOutcome::Published));
}
