//! Attempts without locks, and writers that get in their way.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_types::{Code, ResetScope};

use crate::operation::refs::branches::delete_branch;
use crate::operation::refs::default_branch::set_default_branch;
use crate::scope::SystemScope;
use crate::testing::lake::*;

fn locked(lake: &Lake) -> u64 {
    lake.world.counters.exclusive.swap(0, Ordering::SeqCst)
}

/// Makes another process put `at` just before the next transaction begins, or just before it commits.
fn slip_in(lake: &Lake, at: &'static str, is_early: bool) {
    let other = lake.restarted();
    let put = move || async move { other.put("main", at, "late").await };
    if is_early { lake.world.interrupt_begin(put) } else { lake.world.interrupt(put) }
}

#[tokio::test]
async fn a_quiet_branch_is_never_locked_and_a_commit_is_one_transaction() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    lake.fill("side", "a/", 50).await;
    locked(&lake);
    let before = lake.world.counters.commits.load(Ordering::SeqCst);
    lake.commit("side").await;
    assert_eq!(lake.world.counters.commits.load(Ordering::SeqCst), before + 1);
    lake.merge("side", "main").await;
    lake.rename("main", "a/", "b/").await;
    assert!(lake.erase("main", "b/0").await);
    lake.commit("main").await;
    lake.reset("main", ResetScope::All).await;
    delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("side"), &lake.by()).await.unwrap();
    assert_eq!(locked(&lake), 0);
    assert_eq!(lake.content("main@").await.len(), 40);
}

#[tokio::test]
async fn a_write_between_the_fold_and_the_deferred_seal_is_kept() {
    for is_early in [true, false] {
        let lake = Lake::new().await;
        lake.put("main", "a", "1").await;
        slip_in(&lake, "b", is_early);
        lake.commit("main").await;
        assert_eq!(lake.content("main@").await, content([("a", "1"), ("b", "late")]));
    }
}

#[tokio::test]
async fn a_move_between_the_fold_and_the_deferred_seal_is_kept() {
    let lake = Lake::with_layers().await;
    lake.fill("main", "a/", 3).await;
    let other = lake.restarted();
    lake.world.interrupt_begin(move || async move { other.rename("main", "a/", "b/").await });
    lake.commit("main").await;
    assert_eq!(lake.get("main", "b/01").await.as_deref(), Some("1"));
}

#[tokio::test]
async fn a_write_beside_a_merge_makes_the_branch_dirty() {
    for is_early in [true, false] {
        let lake = Lake::new().await;
        lake.branch("side", "main").await;
        lake.put("side", "a", "1").await;
        lake.commit("side").await;
        slip_in(&lake, "b", is_early);
        let merged = lake.try_merge("side", "main", braid_tree::Strategy::Refuse).await;
        assert_eq!(merged.unwrap_err().code(), Code::DirtyBranch);
        assert_eq!(lake.content("main").await, content([("b", "late")]));
    }
}

#[tokio::test]
async fn a_write_beside_a_move_is_moved_too() {
    for count in [3, 50] {
        let lake = Lake::new().await;
        lake.fill("main", "a/", count).await;
        slip_in(&lake, "a/late", false);
        lake.rename("main", "a/", "b/").await;
        assert_eq!(lake.get("main", "b/late").await.as_deref(), Some("late"));
        assert_eq!(lake.content("main").await.len(), count + 1);
    }
}

#[tokio::test]
async fn a_branch_is_locked_for_a_while_after_a_lost_race() {
    let lake = Lake::new().await;
    lake.fill("main", "a/", 3).await;
    slip_in(&lake, "x", false);
    lake.rename("main", "a/", "b/").await;
    locked(&lake);
    lake.rename("main", "b/", "c/").await;
    assert_eq!(locked(&lake), 1);
    lake.world.clock.advance(Duration::from_secs(6));
    lake.rename("main", "c/", "d/").await;
    assert_eq!(locked(&lake), 0);
}

#[tokio::test]
async fn a_reset_that_loses_to_a_writer_takes_locks_and_discards_that_write_too() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    slip_in(&lake, "b", false);
    locked(&lake);
    lake.reset("main", ResetScope::All).await;
    assert_eq!(locked(&lake), 1);
    assert!(lake.content("main").await.is_empty());
}

#[tokio::test]
async fn a_deletion_without_locks_sees_what_happens_to_its_branch_meanwhile() {
    let lake = Lake::new().await;
    let delete =
        async |name| delete_branch(&lake.catalog, &SystemScope, &repo(), &branch(name), &lake.by()).await;
    lake.branch("moved", "main").await;
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        let to = other.branch("ahead", "main").await;
        other.put("ahead", "a", "1").await;
        assert_ne!(other.commit("ahead").await, to);
        other
            .catalog
            .hard_reset(&SystemScope, &repo(), &branch("moved"), &expr("ahead"), &other.by())
            .await
            .unwrap();
    });
    let head = delete("moved").await.unwrap();
    assert_eq!(head, Some(lake.branch_head("ahead").await));

    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        set_default_branch(&other.catalog, &repo(), &branch("ahead"), &other.by()).await.unwrap();
    });
    assert_eq!(delete("ahead").await.unwrap_err().code(), Code::DefaultBranch);
}
