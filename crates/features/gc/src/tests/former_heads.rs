//! A ref's rule counts from the time at which it left a commit.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::extend::expire_branch;
use braid_catalog::testing::lake::{branch, repo};
use braid_catalog::testing::reflog::Holds;
use braid_catalog::{RetentionRules, begin_reflog, set_retention};
use braid_feature_exchange::testing::refs_dump::{dumped, made_again, request, restored};
use braid_types::Code;

use crate::testing::bucket::{Bucket, DAY};

/// Returns a bucket that keeps 90 days of `main` and `long`, and 7 of the rest.
async fn with_rules() -> Arc<Bucket> {
    let bucket = Bucket::new().await;
    let rules =
        RetentionRules { default_days: 7, branches: [(branch("main"), 90), (branch("long"), 90)].into() };
    set_retention(&bucket.lake.catalog, &repo(), Some(&rules), &bucket.lake.by()).await.unwrap();
    bucket
}

impl Bucket {
    /// Commits new data for the object `a`, and returns the commit's id.
    async fn load(&self, on: &str) -> String {
        self.put(on, "a").await;
        self.lake.commit(on).await.to_hex()
    }

    /// Lets days pass, collects, and returns which of the commits can be read.
    async fn kept_after<const N: usize>(&self, days: u32, commits: [&str; N]) -> [bool; N] {
        self.lake.world.clock.advance(days * DAY);
        self.collect(Duration::ZERO).await;
        let mut kept = [true; N];
        for (is_kept, commit) in kept.iter_mut().zip(commits) {
            if let Err(error) = self.read(commit).await {
                assert_eq!(error.code(), Code::DataNotFound, "{error}");
                *is_kept = false;
            }
        }
        kept
    }
}

#[tokio::test]
async fn the_head_before_a_reset_is_kept_for_the_period_of_its_branch() {
    let bucket = with_rules().await;
    let base = bucket.load("main").await;
    let replaced = bucket.load("main").await;
    let head = bucket.load("main").await;
    bucket.lake.world.clock.advance(10 * DAY);
    bucket.lake.move_back("main", &base).await;
    assert_eq!(bucket.kept_after(79, [&replaced, &head]).await, [true, true]);
    assert_eq!(bucket.kept_after(10, [&replaced, &head]).await, [false, true]);
    assert_eq!(bucket.kept_after(2, [&head]).await, [false]);
}

#[tokio::test]
async fn a_deleted_ref_keeps_its_commit_for_its_period_even_if_its_name_is_used_again() {
    let bucket = with_rules().await;
    let lake = &bucket.lake;
    lake.branch("long", "main").await;
    lake.branch("short", "main").await;
    let tagged = bucket.load("short").await;
    let long = bucket.load("long").await;
    let short = bucket.load("short").await;
    lake.world.clock.advance(100 * DAY);
    lake.tag_for_a_moment("v1", &tagged).await;
    lake.remove_branch("short").await;
    lake.remove_branch("long").await;
    lake.branch("long", "main").await;
    assert_eq!(bucket.kept_after(6, [&tagged, &short, &long]).await, [true; 3]);
    assert_eq!(bucket.kept_after(2, [&tagged, &short, &long]).await, [false, false, true]);
    assert_eq!(lake.restore_branch("short").await.unwrap_err().code(), Code::DataNotFound);
    assert_eq!(bucket.kept_after(83, [&long]).await, [false]);
}

#[tokio::test]
async fn what_was_left_before_the_reflog_began_is_kept_for_the_longest_period_from_then() {
    for is_by_dump in [false, true] {
        let bucket = with_rules().await;
        let lake = &bucket.lake;
        let outdated = bucket.load("main").await;
        bucket.load("main").await;
        let base = bucket.load("main").await;
        let left = bucket.load("main").await;
        lake.move_back("main", &base).await;
        lake.world.clock.advance(100 * DAY);
        if is_by_dump {
            dumped(lake).await;
            made_again(lake).await;
            restored(lake, request(None)).await.unwrap();
        } else {
            lake.forget_moves().await;
            begin_reflog(&lake.catalog).await.unwrap();
        }
        assert_eq!(bucket.kept_after(89, [&outdated, &left]).await, [false, true], "{is_by_dump}");
        assert_eq!(bucket.kept_after(2, [&left]).await, [false], "{is_by_dump}");
    }
}

#[tokio::test]
async fn the_head_of_an_expired_branch_is_kept_for_a_week_without_a_rule_for_it() {
    let bucket = Bucket::new().await;
    let lake = &bucket.lake;
    lake.branch("idle", "main").await;
    let head = bucket.load("idle").await;
    expire_branch(&lake.catalog, &repo(), &branch("idle"), &Holds(true), &lake.by()).await.unwrap();
    assert_eq!(bucket.kept_after(6, [&head]).await, [true]);
    assert_eq!(bucket.kept_after(2, [&head]).await, [false]);
}
