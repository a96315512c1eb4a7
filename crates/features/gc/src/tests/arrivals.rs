//! The time at which a file arrived on a branch is the same by trees, by packs, and after its commits are collected.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_catalog::extend::{stat_file, stat_file_with_arrival};
use braid_catalog::testing::lake::{Lake, branch, entry, expr, path, repo};
use braid_catalog::{Condition, MergeRequest, StagedOperation, SystemScope, pack_commits};
use braid_policy::PathFilter;
use braid_tree::Strategy;
use braid_types::{AddressType, Entry, FilePath, Time};
use futures::TryStreamExt;

use crate::testing::bucket::{Bucket, DAY};

/// Lets a minute pass, and returns the time.
fn tick(lake: &Lake) -> i64 {
    lake.world.clock.advance(Duration::from_secs(60));
    lake.catalog.now().seconds
}

/// Returns the time of an arrival in this second.
fn just_arrived(lake: &Lake) -> i64 {
    lake.catalog.now().seconds + 1
}

fn written(lake: &Lake, content: &str) -> Entry {
    Entry { mtime: Time::from_seconds(tick(lake)), ..entry(content) }
}

/// Commits an entry, and returns its own time.
async fn commit(lake: &Lake, on: &str, at: &str, entry: Entry) -> i64 {
    let own = entry.mtime.seconds;
    lake.stage(on, &[StagedOperation::Put { path: path(at), entry, condition: Condition::Always }])
        .await
        .unwrap();
    lake.commit(on).await;
    own
}

async fn write(lake: &Lake, on: &str, at: &str, content: &str) -> i64 {
    commit(lake, on, at, written(lake, content)).await
}

async fn revert(lake: &Lake, reverted: &str) -> i64 {
    tick(lake);
    lake.catalog
        .revert(&SystemScope, &repo(), &lake.pick_request("main", reverted), &lake.by())
        .await
        .unwrap();
    just_arrived(lake)
}

async fn pack(lake: &Lake) {
    pack_commits(&lake.catalog, repo(), false).try_collect::<Vec<_>>().await.unwrap();
}

async fn time(bucket: &Bucket, node: &Lake, on: &str, at: &str) -> i64 {
    let status = stat_file_with_arrival(
        &node.catalog,
        &SystemScope,
        &PathFilter::ALL,
        &repo(),
        &expr(on),
        &FilePath::new(at).unwrap(),
        bucket,
    )
    .await;
    status.unwrap().entry.map_or(0, |entry| entry.mtime.seconds)
}

async fn check(bucket: &Bucket, expected: &[(&str, i64)]) {
    for node in [&bucket.lake, &bucket.lake.restarted()] {
        for (at, seconds) in expected {
            for on in ["main", "main@"] {
                assert_eq!(time(bucket, node, on, at).await, *seconds, "{on}/{at}");
            }
        }
    }
}

/// Returns how many more rows and trees are read than for a plain status.
async fn extra_reads(bucket: &Bucket, node: &Lake, at: &str) -> [u64; 2] {
    let counters = &node.world.counters;
    let take = || [&counters.gets, &counters.metaranges].map(|count| count.swap(0, Ordering::Relaxed));
    for _ in 0..2 {
        take();
        stat_file(
            &node.catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repo(),
            &expr("main"),
            &FilePath::new(at).unwrap(),
        )
        .await
        .unwrap();
    }
    let plain = take();
    time(bucket, node, "main", at).await;
    let all = take();
    [all[0] - plain[0], all[1] - plain[1]]
}

#[tokio::test]
async fn only_an_arrival_moves_the_time_of_a_file() {
    let bucket = Bucket::new().await;
    let lake = &bucket.lake;
    let (plain, merged) = (written(lake, "plain"), written(lake, "merged"));
    let mut expected = vec![("plain", commit(lake, "main", "plain", plain.clone()).await)];
    lake.branch("side", "main").await;
    commit(lake, "side", "merged", merged.clone()).await;
    write(lake, "side", "overwritten", "1").await;
    lake.merge("side", "main").await;
    expected.push(("merged", just_arrived(lake)));
    let in_that_second = Entry { mtime: lake.catalog.now(), ..entry("2") };
    expected.push(("overwritten", commit(lake, "main", "overwritten", in_that_second).await));

    write(lake, "side", "squashed", "1").await;
    let squash = MergeRequest { squash: true, ..lake.merge_request("side", "main", Strategy::Refuse) };
    lake.catalog.merge(&SystemScope, &repo(), &squash, &lake.by()).await.unwrap();
    expected.push(("squashed", just_arrived(lake)));
    write(lake, "side", "picked", "1").await;
    lake.catalog
        .cherry_pick(&SystemScope, &repo(), &lake.pick_request("main", "side"), &lake.by())
        .await
        .unwrap();
    expected.push(("picked", just_arrived(lake)));

    let whole = |address: &str| Entry {
        address: address.into(),
        address_type: AddressType::Full,
        ..written(lake, "1")
    };
    commit(lake, "main", "imported", whole("mem://other/a")).await;
    expected.push(("imported", just_arrived(lake)));
    expected.push(("own", commit(lake, "main", "own", whole("mem://lake/data/a")).await));

    check(&bucket, &[("reverted", write(lake, "main", "reverted", "1").await)]).await;
    write(lake, "main", "reverted", "2").await;
    expected.push(("reverted", revert(lake, "main").await));
    check(&bucket, &expected).await;

    for (at, entry) in [("plain", plain), ("merged", merged)] {
        commit(lake, "main", at, Entry { metadata: [("k".into(), "v".into())].into(), ..entry }).await;
    }
    lake.merge("main", "side").await;
    lake.merge("side", "main").await;
    lake.put("main", "backdated", "1").await;
    let mut backdated = lake.commit_request("main", "old");
    backdated.text.time = Some(Time::from_seconds(5));
    lake.catalog.commit(&SystemScope, &repo(), &backdated, &lake.by()).await.unwrap();
    check(&bucket, &expected).await;
    pack(lake).await;
    check(&bucket, &expected).await;
    lake.world.clock.advance(2 * DAY);
    assert!(bucket.collect(Duration::ZERO).await.deleted.commits > 10);
    check(&bucket, &expected).await;
}

#[tokio::test]
async fn a_revert_can_bring_a_version_that_the_branch_never_had() {
    let bucket = Bucket::new().await;
    let lake = &bucket.lake;
    lake.branch("side", "main").await;
    write(lake, "side", "a", "1").await;
    write(lake, "side", "a", "2").await;
    lake.merge("side", "main").await;
    check(&bucket, &[("a", revert(lake, "side").await)]).await;
}

#[tokio::test]
async fn no_file_is_older_than_a_hard_reset_that_moved_its_branch() {
    let bucket = Bucket::new().await;
    let lake = &bucket.lake;
    write(lake, "main", "a", "1").await;
    write(lake, "main", "a", "2").await;
    let arrived = tick(lake) + 1;
    for to in ["main~1", "main"] {
        lake.catalog.hard_reset(&SystemScope, &repo(), &branch("main"), &expr(to), &lake.by()).await.unwrap();
        let later = write(lake, "main", "b", to).await;
        check(&bucket, &[("a", arrived), ("b", later)]).await;
    }
}

#[tokio::test]
async fn the_cost_of_an_arrival_does_not_grow_with_history() {
    let bucket = Bucket::new().await;
    let lake = &bucket.lake;
    lake.branch("side", "main").await;
    write(lake, "side", "d/a", "1").await;
    lake.merge("side", "main").await;
    let arrived = just_arrived(lake);
    for number in 0..40 {
        write(lake, "main", "other", &number.to_string()).await;
    }
    let limited = lake.restarted_with(|settings| settings.arrival_walk = 4);
    assert_eq!(extra_reads(&bucket, &limited, "d/a").await, [6, 9]);
    assert!(time(&bucket, &limited, "main", "d/a").await > arrived, "a guess is never too early");

    pack(lake).await;
    let node = lake.restarted();
    assert_eq!(extra_reads(&bucket, &node, "d/a").await, [3, 1]);
    for content in ["a", "b", "c"] {
        write(lake, "main", "other", content).await;
        assert_eq!(extra_reads(&bucket, &node, "d/a").await, [2, 3]);
    }
    lake.put("main", "staged", "1").await;
    for at in ["d/a", "d", "staged"] {
        assert_eq!(extra_reads(&bucket, &node, at).await, [0, 0], "{at}");
    }
    assert_eq!(time(&bucket, &node, "main", "d/a").await, arrived);
}
