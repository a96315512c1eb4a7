//! Changes of directories on a branch whose fold takes long.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_types::{Reason, ResetScope};
use tokio::sync::watch;

use super::fences::committed_after;
use crate::operation::heads::commit::CommitRequest;
use crate::operation::heads::publish::PublishOutcome;
use crate::operation::layers::compact::compact_layers;
use crate::operation::layers::flatten::fold_if_needed;
use crate::operation::refs::repositories::get_repository;
use crate::record::Layer;
use crate::scope::SystemScope;
use crate::testing::joins::{chain, directories, paths};
use crate::testing::lake::*;

/// Waits until a fold is held up, and lets all later reads pass.
async fn hold_only_the_fold(lake: &Lake, held: &watch::Sender<()>) {
    while held.receiver_count() == 1 {
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    *lake.world.ranges.gate.lock() = None;
}

#[tokio::test]
async fn directories_move_during_a_commit_job_and_its_commit_lands() {
    let lake = directories(100).await;
    lake.fill("main", "new/", 2).await;
    let mut expected = lake.content("main").await;
    let committed = expected.clone();
    let by = lake.by();
    let held = lake.leave_job(&by).await;
    let of_job = lake.record_of("main").await.sealed;
    for at in 0..100 {
        lake.put("main", &format!("a{at}/00"), "2").await;
        expected.retain(|path, _| !path.starts_with(&format!("a{at}/")));
        if at % 10 == 0 {
            assert!(lake.erase("main", &format!("a{at}/")).await);
        } else {
            lake.rename("main", &format!("a{at}/"), &format!("b{at}/")).await;
            expected.insert(format!("b{at}/00"), "2".into());
            expected.insert(format!("b{at}/01"), "1".into());
        }
    }
    assert_eq!(lake.content("main").await, expected);
    assert!(lake.record_of("main").await.sealed.starts_with(&of_job));
    drop(held);
    lake.until_job(false).await;

    // The later layers would be slow to fold too, so the commit ends below them.
    let request = CommitRequest { allow_empty: true, ..lake.commit_request("main", "m") };
    let held = lake.hold_ranges();
    lake.with_jobs(0).catalog.commit(&SystemScope, &repo(), &request, &by).await.unwrap();
    drop(held);
    assert_eq!(lake.content("main@").await, committed);
    lake.commit("main").await;
    assert_eq!(lake.content("main@").await, expected);
}

#[tokio::test]
async fn directories_move_during_a_commit_job_that_began_on_a_full_branch() {
    let lake = directories(1).await;
    chain(&lake, 0, 64).await;
    let of_job = lake.record_of("main").await.sealed;
    let held = lake.hold_ranges();
    let left = lake.with_jobs(0).try_commit("main").await;
    assert_eq!(left.unwrap_err().reason(), Some(Reason::CommitRunning));
    hold_only_the_fold(&lake, &held).await;
    chain(&lake, 64, 134).await;
    assert!(lake.record_of("main").await.sealed.starts_with(&of_job));
    drop(held);
    lake.commit("main").await;
    assert_eq!(paths(&lake, "main@").await, ["a134/00", "a134/01"]);
}

#[tokio::test]
async fn a_commit_of_a_nearly_full_branch_is_a_job_before_its_layers_can_be_joined() {
    let lake = directories(1).await;
    chain(&lake, 0, 49).await;
    let lake = lake.restarted_with(|settings| {
        settings.commit_job_after = Duration::from_secs(3600);
        settings.commit_job_wait = Duration::ZERO;
    });
    let _held = lake.hold_ranges();
    let left = tokio::time::timeout(Duration::from_secs(60), lake.try_commit("main")).await.unwrap();
    assert_eq!(left.unwrap_err().reason(), Some(Reason::CommitRunning));
}

#[tokio::test]
async fn directories_move_during_a_long_background_fold_and_do_not_waste_it() {
    let lake = directories(1).await;
    chain(&lake, 0, 64).await;
    let held = lake.hold_ranges();
    let other = lake.restarted();
    let fold = tokio::spawn(async move { fold_if_needed(&other.catalog, &repo(), &branch("main")).await });
    hold_only_the_fold(&lake, &held).await;
    chain(&lake, 64, 134).await;
    drop(held);
    assert!(fold.await.unwrap().unwrap());
    assert_eq!(paths(&lake, "main").await, ["a134/00", "a134/01"]);
}

#[tokio::test]
async fn a_directory_is_reset_on_a_full_branch() {
    let lake = directories(1).await;
    chain(&lake, 0, 64).await;
    lake.reset("main", ResetScope::Prefix(prefix("a0/"))).await;
    assert_eq!(paths(&lake, "main").await, ["a0/00", "a0/01", "a64/00", "a64/01"]);
}

#[tokio::test]
async fn a_join_reads_no_unrelated_rows_and_leaves_a_large_move_alone() {
    let lake = directories(1).await;
    lake.fill("main", "large/", 3000).await;
    lake.fill("main", "other/", 3000).await;
    chain(&lake, 0, 3).await;
    lake.rename("main", "large/", "moved/").await;
    chain(&lake, 3, 8).await;
    let lake = lake.restarted_with(|settings| settings.join_entries = 500);
    lake.world.counters.rows.store(0, Ordering::Relaxed);
    assert!(lake.join("main", 1).await);
    assert!(lake.world.counters.rows.load(Ordering::Relaxed) < 2000);
    let sealed = lake.record_of("main").await.sealed;
    assert_eq!(sealed.len(), 6);
    assert_eq!(sealed[4].layer, Layer::Moved { from: prefix("large/"), to: prefix("moved/") });
}

#[tokio::test]
async fn a_commit_of_some_joined_layers_brings_back_no_path_that_they_had_in_between() {
    let lake = directories(1).await;
    lake.put("main", "x", "1").await;
    chain(&lake, 0, 1).await;
    let published = committed_after(&lake, "main", async |lake| {
        chain(lake, 1, 2).await;
        assert!(lake.join("main", 1).await);
        assert!(lake.compact("main").await);
    });
    assert!(matches!(Box::pin(published).await, PublishOutcome::Published));
    assert_eq!(paths(&lake, "main@").await, ["a1/00", "a1/01", "x"]);
    assert_eq!(paths(&lake, "main").await, ["a2/00", "a2/01", "x"]);
}

#[tokio::test]
async fn a_compaction_puts_no_delta_above_a_joined_layer_and_takes_no_layer_of_a_job() {
    for has_job in [false, true] {
        let lake = directories(1).await;
        chain(&lake, 0, 2).await;
        lake.fill("main", "x/", 100).await;
        lake.seal("main").await;
        let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
        let record = lake.record_of("main").await;
        let snapshot = lake.catalog.snapshot().await.unwrap();
        let _held = if has_job {
            Some(lake.leave_job(&lake.by()).await)
        } else {
            assert!(lake.restarted_with(|settings| settings.join_entries = 50).join("main", 0).await);
            None
        };
        assert!(
            !compact_layers(&lake.catalog, &repository, &branch("main"), record, &snapshot).await.unwrap()
        );
    }
}
