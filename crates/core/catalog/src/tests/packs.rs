//! Packs change only the cost of history queries, not their results.

mod model;

use std::sync::atomic::Ordering;

use braid_types::{CommitId, PackProgress, Result};
use futures::TryStreamExt;

use crate::operation::history::log::{LogRequest, open_log};
use crate::operation::history::merge_base::get_merge_base;
use crate::operation::history::pack::{pack_commits, pack_due};
use crate::ports::storage::Folder;
use crate::scope::SystemScope;
use crate::testing::lake::{Lake, expr, path, repo};
use crate::testing::world::World;

async fn new_lake() -> Lake {
    let mut world = World::new().await;
    world.short_walk = 0;
    Lake::over(world).await
}

async fn pack(lake: &Lake) -> Result<PackProgress> {
    Ok(pack_commits(&lake.catalog, repo(), false).try_collect::<Vec<_>>().await?.pop().unwrap())
}

fn log_of(start: &str, at: &str) -> LogRequest {
    LogRequest {
        start: expr(start),
        first_parent: false,
        since: None,
        stop_at: None,
        after: None,
        paths: vec![path(at)],
        prefixes: Vec::new(),
    }
}

async fn log(lake: &Lake, request: LogRequest) -> Vec<CommitId> {
    let (mut history, mut found) =
        (open_log(&lake.catalog, &SystemScope, &repo(), request).await.unwrap(), Vec::new());
    while let Some((id, _)) = history.next().await.unwrap() {
        found.push(id);
    }
    found
}

/// Adds commits to `main` that each write a path of their own: `NAME-0` and so on.
async fn add_commits(lake: &Lake, name: &str, count: usize) -> Vec<CommitId> {
    let mut ids = Vec::new();
    for number in 0..count {
        lake.put("main", &format!("{name}-{number}"), "text").await;
        ids.push(lake.commit("main").await);
    }
    ids
}

/// Checks a log on a new node, and returns whether packs alone answered it.
async fn is_answered_by_packs(lake: &Lake, at: &str, expected: CommitId) -> bool {
    is_answered_by_packs_alone(lake, log_of("main", at), expected).await
}

async fn is_answered_by_packs_alone(lake: &Lake, request: LogRequest, expected: CommitId) -> bool {
    let trees = &lake.world.counters.metaranges;
    trees.store(0, Ordering::Relaxed);
    assert_eq!(log(&lake.restarted(), request).await, [expected]);
    trees.load(Ordering::Relaxed) == 0
}

#[tokio::test]
async fn packed_history_is_not_walked() {
    let lake = new_lake().await;
    let root = lake.branch("old", "main").await;
    lake.put("old", "b", "text").await;
    lake.commit("old").await;
    let ids = add_commits(&lake, "a", 40).await;
    assert!(!is_answered_by_packs(&lake, "a-1", ids[1]).await);
    let done = pack(&lake).await.unwrap();
    assert_eq!((done.commits, done.commits_total, done.changes), (42, 42, 41));
    let gets = || lake.world.counters.gets.swap(0, Ordering::Relaxed);
    gets();
    assert!(is_answered_by_packs(&lake, "a-1", ids[1]).await);
    assert_eq!(gets(), 4, "repository, branch, manifest, commit");
    let found = get_merge_base(&lake.restarted().catalog, &SystemScope, &repo(), &expr("main"), &expr("old"))
        .await
        .unwrap();
    assert_eq!((found.2, gets()), (root, 6));
    lake.restarted().merge("old", "main").await;
    assert!(gets() < 30);
}

#[tokio::test]
async fn a_log_up_to_a_commit_has_an_older_branch_and_reads_no_history_below_its_fork() {
    //  … 30 ── fork ── 1 ── 2 ── seen ── merge
    //           └── work ───────────────┘
    let lake = Lake::new().await;
    add_commits(&lake, "old", 30).await;
    lake.branch("side", "main").await;
    let seen = add_commits(&lake, "new", 3).await[2];
    lake.put("side", "work", "text").await;
    let work = lake.commit("side").await;
    let merge = lake.merge("side", "main").await;
    pack(&lake).await.unwrap();
    let by_path = LogRequest { stop_at: Some(expr(&seen.to_hex())), ..log_of("main", "work") };
    let all = LogRequest { paths: Vec::new(), ..by_path.clone() };
    let (node, gets) = (lake.restarted(), &lake.world.counters.gets);
    gets.store(0, Ordering::Relaxed);
    assert_eq!(log(&node, all).await, [merge, work, seen]);
    assert!(gets.load(Ordering::Relaxed) < 15, "{gets:?}");
    assert!(!is_answered_by_packs_alone(&lake, by_path, work).await, "three commits need no packs");
}

#[tokio::test]
async fn history_is_packed_in_the_background_once_enough_has_changed() {
    let lake = new_lake().await;
    for (name, count, is_due) in [("a", 3, false), ("b", 5, true), ("c", 3, false), ("d", 6, true)] {
        let ids = add_commits(&lake, name, count).await;
        assert_eq!(pack_due(&lake.catalog,).await, Ok(true));
        assert_eq!(is_answered_by_packs(&lake, &format!("{name}-0"), ids[0]).await, is_due, "{name}");
    }
}

#[tokio::test]
async fn lost_packs_are_made_again() {
    let lake = new_lake().await;
    let ids = add_commits(&lake, "a", 9).await;
    let lose = |folder: &str| {
        lake.world.ranges.folder(Folder::Packs).files.lock().retain(|name, _| !name.starts_with(folder));
    };
    pack(&lake).await.unwrap();
    for folder in ["graph", "paths"] {
        lose(folder);
        assert!(!is_answered_by_packs(&lake, "a-1", ids[1]).await);
        pack_due(&lake.catalog).await.unwrap();
        assert!(is_answered_by_packs(&lake, "a-1", ids[1]).await, "a reader noticed it");
        lose(folder);
        pack(&lake).await.unwrap();
        assert!(is_answered_by_packs(&lake, "a-1", ids[1]).await, "the builder noticed it");
    }
}

#[tokio::test]
async fn a_builder_that_is_overtaken_does_not_publish_files_that_were_deleted() {
    let lake = new_lake().await;
    let ids = add_commits(&lake, "a", 3).await;
    let other = lake.restarted();
    lake.world.interrupt_begin(async move || assert_eq!(pack(&other).await.unwrap().commits, 4));
    assert_eq!(pack(&lake).await.unwrap().commits, 4);
    assert!(is_answered_by_packs(&lake, "a-1", ids[1]).await);
}

#[tokio::test]
async fn a_crash_at_any_step_leaves_right_answers_and_no_file_for_good() {
    let lake = new_lake().await;
    let ids = add_commits(&lake, "a", 2).await;
    for steps in 1.. {
        let dying = lake.restarted();
        lake.world.fuse.set(steps);
        let ended = pack_commits(&dying.catalog, repo(), true).try_collect::<Vec<_>>().await;
        lake.world.fuse.off();
        assert_eq!(log(&lake.restarted(), log_of("main", "a-0")).await, [ids[0]]);
        let done = pack(&lake.restarted()).await.unwrap();
        let stored: u64 =
            lake.world.ranges.folder(Folder::Packs).files.lock().values().map(|file| file.len() as u64).sum();
        assert_eq!((done.commits, done.bytes), (3, stored), "after {steps} steps");
        if ended.is_ok() {
            assert!(steps > 20);
            break;
        }
    }
}
