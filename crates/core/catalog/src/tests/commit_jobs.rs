//! Commits whose fold outlives its request or its node.

use std::time::Duration;

use braid_types::{Code, Reason};
use futures::future::join;

use super::commit_sets;
use crate::model::request_context::RequestContext;
use crate::operation::heads::commit::CommitRequest;
use crate::operation::heads::commit_job::{cancel_commit_job, resume_commit_job};
use crate::operation::heads::commit_paths::CommitPaths;
use crate::operation::layers::flatten::fold_if_needed;
use crate::scope::SystemScope;
use crate::testing::backend::Backend;
use crate::testing::commit_jobs::{changed, changed_on};
use crate::testing::lake::*;

#[tokio::test]
async fn every_kind_of_commit_lands_after_its_snapshot_has_expired() {
    for kind in ["commit", "paths", "set"] {
        // On a remote store, the hours could pass in the middle of one read.
        let lake = match Backend::chosen() {
            Backend::Tikv => changed_on(Backend::Memory).await,
            local => changed_on(local).await,
        };
        let (held, by) = (lake.hold_ranges(), lake.by());
        let paths = CommitPaths { commit: lake.commit_request("main", "m"), paths: vec![prefix("b")] };
        let commit = async {
            match kind {
                "commit" => lake.commit("main").await,
                "paths" => lake.catalog.commit_paths(&SystemScope, &repo(), &paths, &by).await.unwrap(),
                _ => lake
                    .catalog
                    .commit_set(&SystemScope, &[commit_sets::commit(&lake, "main")], &by)
                    .await
                    .unwrap()[0],
            }
        };
        let hours_pass = async {
            lake.until_job(true).await;
            lake.world.clock.advance(Duration::from_secs(5 * 3600));
            drop(held);
        };
        let (made, ()) = Box::pin(join(commit, hours_pass)).await;
        assert_eq!(lake.branch_head("main").await, made, "{kind}");
        assert_eq!(lake.content("main@").await.len(), 3, "{kind}");
    }
}

#[tokio::test]
async fn a_repeated_request_takes_the_tree_of_its_job_and_leaves_later_writes() {
    let lake = changed().await;
    let by = lake.by();
    let held = lake.leave_job(&by).await;
    lake.put("main", "a", "2").await;
    drop(held);
    lake.until_job(false).await;
    assert_eq!(lake.content("main@").await.len(), 2, "a job publishes no commit");

    let (name, request, held) = (repo(), lake.commit_request("main", "m"), lake.hold_ranges());
    // An empty commit is allowed, so that no range is read to look for changes.
    lake.with_jobs(0)
        .catalog
        .commit(&SystemScope, &name, &CommitRequest { allow_empty: true, ..request }, &by)
        .await
        .unwrap();
    drop(held);
    assert_eq!(lake.content("main@").await, content([("a", "1"), ("b", "1"), ("c", "1")]));
    assert_eq!(lake.get("main", "a").await.unwrap(), "2");
}

#[tokio::test]
async fn another_request_joins_the_job_and_also_commits_later_writes() {
    let lake = changed().await;
    let held = lake.leave_job(&lake.by()).await;
    lake.put("main", "a", "2").await;
    let other = RequestContext { principal: "other".into(), ..lake.by() };
    drop(lake.leave_job(&other).await);
    assert_eq!(lake.job().await.unwrap().user, "tester");
    drop(held);
    lake.until_job(false).await;
    drop(lake.leave_job(&other).await);
    lake.until_job(false).await;
    lake.commit("main").await;
    assert_eq!(lake.content("main@").await, content([("a", "2"), ("b", "1"), ("c", "1")]));
}

#[tokio::test]
async fn a_cancelled_commit_stops_and_loses_nothing() {
    let lake = changed().await;
    let (held, by, request) = (lake.hold_ranges(), lake.by(), lake.commit_request("main", "m"));
    let commit =
        async || lake.catalog.commit(&SystemScope, &repo(), &request, &by).await.unwrap_err().reason();
    let cancel = async |user| cancel_commit_job(&lake.catalog, &repo(), &branch("main"), user).await.unwrap();
    let cancels = async {
        lake.until_job(true).await;
        [cancel(Some("other")).await, cancel(Some("tester")).await, cancel(None).await]
    };
    assert_eq!(join(commit(), cancels).await, (Some(Reason::CommitCancelled), [false, true, false]));
    *lake.world.ranges.gate.lock() = None;
    assert_eq!(commit().await, Some(Reason::CommitCancelled), "even a quick retry does not land");
    held.closed().await;
    assert_eq!(lake.uncommitted("main").await, ["+b"]);
    lake.commit("main").await;
}

#[tokio::test]
async fn a_commit_that_waits_only_for_its_uploads_becomes_a_job_too() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    drop(lake.leave_job(&lake.by()).await);
    lake.commit("main").await;
    assert_eq!(lake.content("main@").await, content([("a", "1")]));
}

#[tokio::test]
async fn another_node_finishes_the_job_of_a_silent_one_and_removes_its_row_later() {
    let lake = changed().await;
    let _stuck = lake.leave_job(&lake.by()).await;
    let held = lake.hold_ranges();
    resume_commit_job(&lake.catalog).await.unwrap();
    assert_eq!(lake.job().await.unwrap().restarts, 0);
    // The first node still sends heartbeats, one of which may come in between.
    while lake.job().await.unwrap().restarts == 0 {
        lake.world.clock.advance(Duration::from_secs(31));
        resume_commit_job(&lake.catalog).await.unwrap();
    }
    drop(held);
    lake.until_job(false).await;
    assert!(!lake.flatten("main").await, "nothing is left to fold");
    assert_eq!(lake.uncommitted("main").await, ["+b"]);
    for rows in [1, 0] {
        resume_commit_job(&lake.catalog).await.unwrap();
        assert_eq!(lake.job_rows().await, rows);
        lake.world.clock.advance(Duration::from_secs(3600));
    }
}

#[tokio::test]
async fn a_commit_fails_with_the_error_of_its_job() {
    let lake = changed().await;
    let held = lake.hold_ranges();
    let lose = async {
        lake.until_job(true).await;
        lake.world.ranges.lose_everything();
        drop(held);
    };
    assert_eq!(join(lake.try_commit("main"), lose).await.0.unwrap_err().code(), Code::Corrupt);
}

#[tokio::test]
async fn background_folding_waits_for_a_job() {
    let lake = changed().await;
    let held = lake.leave_job(&lake.by()).await;
    for number in 0..10 {
        lake.put("main", "d", &number.to_string()).await;
        lake.seal("main").await;
    }
    assert!(!fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
    drop(held);
    lake.until_job(false).await;
    assert!(fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
}

#[tokio::test]
async fn a_job_outlasts_a_transient_error_and_writes_no_file_twice() {
    let lake = changed().await;
    let held = lake.hold_ranges();
    let puts = || lake.world.counters.puts.load(std::sync::atomic::Ordering::Relaxed);
    let before = (puts(), lake.world.ranges.ids().len());
    let fail = async {
        lake.until_job(true).await;
        *lake.world.ranges.failures.lock() = 1;
        drop(held);
    };
    join(lake.commit("main"), fail).await;
    assert_eq!(*lake.world.ranges.failures.lock(), 0);
    assert_eq!(lake.content("main@").await.len(), 3);
    assert_eq!(puts() - before.0, (lake.world.ranges.ids().len() - before.1) as u64);
}
