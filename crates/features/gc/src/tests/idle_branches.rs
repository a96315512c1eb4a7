//! The expiry of idle branches.

use std::sync::Arc;

use braid_catalog::testing::lake::{Lake, branch, repo};
use braid_catalog::{
    Protection, RequestContext, RetentionRules, set_branch_protection, set_default_branch, set_retention,
};
use braid_feature_feed::testing::feed::LakeWithFeed;
use braid_feature_review::{create_pull, update_pull};
use braid_types::{Code, EventKind};
use braid_wire::{CreatePullRequest, PullRequestStatus, UpdatePullRequest};

use crate::control::{AbandonedGcJob, find_collections_to_run, load_gc_status};
use crate::idle_branches::{IdleBranch, load_branch_expiry, store_branch_expiry};
use crate::run::run_gc;
use crate::schedule::start_due_collections;
use crate::testing::bucket::DAY;
use crate::testing::idle_branches::{exists, rule, with_idle};

async fn open_pull(lake: &Lake, source: &str, destination: &str) -> braid_types::Result<braid_types::PullId> {
    let create = CreatePullRequest {
        repository: repo(),
        title: "Title".into(),
        description: String::new(),
        source: branch(source),
        destination: branch(destination),
    };
    Ok(create_pull(&lake.catalog, &create, &lake.by()).await?.id)
}

async fn protect(lake: &Lake, name: &str) {
    let protection = Protection::new(vec![name.into()]).unwrap();
    set_branch_protection(&lake.catalog, &repo(), &protection, None, &lake.by()).await.unwrap();
}

#[tokio::test]
async fn only_branches_that_nothing_uses_expire() {
    let kept = ["protected", "source", "destination", "dirty", "moved"];
    let bucket = with_idle(&[&kept[..], &["idle", "closed"]].concat()).await;
    let lake = &bucket.lake;
    protect(lake, "protected").await;
    open_pull(lake, "source", "destination").await.unwrap();
    let closed = open_pull(lake, "closed", "destination").await.unwrap();
    let status = Some(PullRequestStatus::Closed);
    let close = UpdatePullRequest { repository: repo(), id: closed, title: None, description: None, status };
    update_pull(&lake.catalog, &close, &lake.by()).await.unwrap();
    lake.put("dirty", "a", "1").await;
    lake.put("moved", "a", "1").await;
    lake.commit("moved").await;
    lake.branch("new", "main").await;

    let planned = bucket.plan().await.idle_branches;
    assert_eq!(planned.iter().map(|idle| idle.name.as_str()).collect::<Vec<_>>(), ["closed", "idle"]);
    assert!(exists(lake, "idle").await);
    let note = bucket.collect(DAY).await.note.unwrap();
    assert!(note.starts_with("deleted the idle branches 'closed', 'idle', which"), "{note}");
    for name in kept.into_iter().chain(["main", "new"]) {
        assert!(exists(lake, name).await, "{name}");
    }
    let events = lake.events().await;
    let deleted = events.iter().filter(|event| event.kind == EventKind::BranchDeleted);
    assert_eq!(deleted.map(|event| event.reference.as_str()).collect::<Vec<_>>(), ["closed", "idle"]);
}

#[tokio::test]
async fn the_deleting_transaction_decides_again() {
    for change in ["commit", "write", "pull", "protect", "default", "rule", "none"] {
        let bucket = with_idle(&["first", "second"]).await;
        let lake = &bucket.lake;
        bucket.start(DAY).await;
        // Both are candidates by the time the first has expired.
        let interrupt = |_: &IdleBranch, _: &RequestContext| {
            let other = lake.restarted();
            lake.world.interrupt_begin(move || async move { Box::pin(use_second(&other, change)).await });
        };
        run_gc(&lake.catalog, &repo(), &*bucket, &interrupt).await.unwrap();
        assert_eq!(
            (exists(lake, "first").await, exists(lake, "second").await),
            (false, change != "none"),
            "{change}"
        );
        let note = load_gc_status(&lake.catalog, &repo()).await.unwrap().note.unwrap();
        assert!(!note.contains("was not deleted"), "{note}");
    }
}

async fn use_second(lake: &Lake, change: &str) {
    if !exists(lake, "second").await {
        return;
    }
    match change {
        "commit" => {
            lake.put("second", "a", "1").await;
            lake.commit("second").await;
        }
        "write" => lake.put("second", "a", "1").await,
        "pull" => drop(open_pull(lake, "main", "second").await.unwrap()),
        "protect" => protect(lake, "second").await,
        "default" => {
            set_default_branch(&lake.catalog, &repo(), &branch("second"), &lake.by()).await.unwrap();
        }
        "rule" => store_branch_expiry(&lake.catalog, &repo(), &rule("*", 4), None, &lake.by()).await.unwrap(),
        _ => {}
    }
}

#[tokio::test]
async fn a_pull_request_that_loses_the_race_with_an_expiry_is_refused() {
    let bucket = with_idle(&["idle"]).await;
    let collector = Arc::clone(&bucket);
    bucket.lake.world.interrupt(move || async move {
        collector.start(DAY).await;
        // Later steps of a collection would also write the repository's row.
        let pause = |_: &IdleBranch, _: &RequestContext| {
            collector.lake.world.fuse.set(0);
        };
        let _ = run_gc(&collector.lake.catalog, &repo(), &*collector, &pause).await;
        collector.lake.world.fuse.off();
    });
    assert_eq!(open_pull(&bucket.lake, "idle", "main").await.unwrap_err().code(), Code::BranchNotFound);
}

#[tokio::test]
async fn the_rules_outlast_those_for_commits_and_suffice_for_the_schedule() {
    let bucket = with_idle(&[]).await;
    let lake = &bucket.lake;
    for retention in [Some(&RetentionRules::default()), None] {
        set_retention(&lake.catalog, &repo(), retention, &lake.by()).await.unwrap();
        assert_eq!(load_branch_expiry(&lake.catalog, &repo()).await, Ok(rule("*", 3)));
    }
    start_due_collections(&lake.catalog, DAY).await.unwrap();
    assert_eq!(find_collections_to_run(&lake.catalog,).await.unwrap(), [AbandonedGcJob::Collection(repo())]);
}
