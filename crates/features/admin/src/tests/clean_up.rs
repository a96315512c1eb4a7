//! What the clean-up of staging tokens reads, deletes and destroys.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_catalog::extend::{DroppedToken, PendingDeletion, finish, record, staged};
use braid_catalog::testing::backend::crash_steps;
use braid_catalog::testing::lake::*;
use braid_catalog::{Settings, get_repository};
use braid_feature_feed::seal_feeds;
use braid_feature_feed::testing::feed::LakeWithFeed;
use braid_kv::{KeyRange, ScanOptions};
use braid_types::Code;

use crate::clean_up::clean_up;
use crate::tests::lake::LakeWithAdmin;

async fn commit_files(lake: &Lake, name: &str, commits: usize) {
    for number in 0..commits {
        lake.put("main", name, &number.to_string()).await;
        lake.commit("main").await;
    }
}

async fn rows(lake: &Lake, prefix: &[u8]) -> usize {
    let snapshot = lake.world.kv.snapshot().await.unwrap();
    snapshot.scan(&KeyRange::prefix(prefix), ScanOptions::first(1000).keys_only()).await.unwrap().len()
}

fn wait_for_content(lake: &Lake) {
    lake.world.clock.advance(Settings::default().destroy_delay);
}

fn wait_for_fences(lake: &Lake) {
    lake.world.clock.advance(Settings::default().fence_delay);
}

#[tokio::test]
async fn small_commits_are_cleaned_up_in_few_transactions_and_no_range_is_destroyed() {
    let lake = Lake::new().await;
    commit_files(&lake, "a", 300).await;
    seal_feeds(&lake.catalog).await.unwrap();
    lake.world.destroys.store(false, Ordering::SeqCst);
    lake.world.counters.commits.store(0, Ordering::Relaxed);
    wait_for_content(&lake);
    assert_eq!(lake.clean_up().await.tokens, 300);
    wait_for_fences(&lake);
    assert_eq!(lake.clean_up().await.fences, 300);
    let transactions = lake.world.counters.commits.load(Ordering::Relaxed);
    assert!(transactions < 30, "{transactions}");
    assert_eq!((rows(&lake, b"s").await, rows(&lake, b"i").await), (0, 0));
}

#[tokio::test]
async fn a_run_reads_no_token_or_fence_that_is_not_due() {
    let mut read = Vec::new();
    for commits in [2, 20] {
        let lake = Lake::new().await;
        commit_files(&lake, "a", commits).await;
        wait_for_content(&lake);
        commit_files(&lake, "b", commits).await;
        assert_eq!(lake.clean_up().await.tokens, commits);
        assert_eq!(rows(&lake, b"i").await, 2 * commits);
        lake.world.counters.rows.store(0, Ordering::Relaxed);
        lake.clean_up().await;
        read.push(lake.world.counters.rows.load(Ordering::Relaxed));
    }
    assert_eq!(read[0], read[1]);
}

#[tokio::test]
async fn a_large_token_is_destroyed_twice_and_holds_up_no_small_one() {
    let lake = Lake::new().await;
    lake.fill("main", "large/", Settings::default().small_token_rows + 1).await;
    let large = lake.record_of("main").await.open.token;
    lake.commit("main").await;
    commit_files(&lake, "a", 3).await;
    for (wait, queue) in [(wait_for_content as fn(&Lake), b"iT"), (wait_for_fences, b"iF")] {
        wait(&lake);
        lake.world.destroys.store(false, Ordering::SeqCst);
        assert_eq!(clean_up(&lake.catalog,).await.unwrap_err().code(), Code::Unavailable);
        // The stores that were reached have destroyed it, but the others must still be asked.
        lake.world.kv.destroy(staged::content_range(&large)).await.unwrap();
        assert_eq!(clean_up(&lake.catalog,).await.unwrap_err().code(), Code::Unavailable);
        assert_eq!(rows(&lake, queue).await, 1);
        lake.world.destroys.store(true, Ordering::SeqCst);
        lake.clean_up().await;
        assert_eq!(rows(&lake, queue).await, 0);
    }
    assert_eq!(rows(&lake, b"s").await, 0);
}

#[tokio::test]
async fn tokens_and_fences_whose_keys_have_no_time_are_cleaned_up() {
    let lake = Lake::new().await;
    commit_files(&lake, "a", 1).await;
    wait_for_content(&lake);
    commit_files(&lake, "b", 1).await;
    lake.clean_up().await;
    let mut txn = lake.catalog.begin().await.unwrap();
    for (key, row) in txn.scan(&KeyRange::prefix(b"i"), ScanOptions::first(10)).await.unwrap() {
        txn.put(PendingDeletion::parse_key(&key).unwrap().key(), row);
        txn.delete(key);
    }
    finish(txn, "test").await.unwrap().into_result().unwrap();
    assert_eq!((rows(&lake, b"it").await, rows(&lake, b"if").await, rows(&lake, b"i").await), (1, 1, 2));
    for _ in 0..2 {
        wait_for_fences(&lake);
        assert_eq!(lake.clean_up().await.fences, 1);
    }
    assert_eq!((rows(&lake, b"s").await, rows(&lake, b"i").await), (0, 0));
}

#[tokio::test]
async fn a_token_that_a_slow_clock_has_dated_is_found_within_an_hour() {
    let lake = Lake::new().await;
    let early = lake.catalog.now();
    wait_for_fences(&lake);
    lake.clean_up().await;
    let token = braid_types::StagingToken::from_bytes([7; 16]);
    let main =
        record::branch::key(&get_repository(&lake.catalog, &repo()).await.unwrap().id, &branch("main"));
    let mut txn = lake.catalog.begin().await.unwrap();
    txn.put(staged::key(&token, b"a"), staged::encode_tombstone());
    PendingDeletion::Token(token).schedule(&mut *txn, &DroppedToken::of(&main, early));
    finish(txn, "test").await.unwrap().into_result().unwrap();
    assert_eq!(lake.clean_up().await.tokens, 0, "a search begins where the last one ended");
    lake.world.clock.advance(Duration::from_secs(3600));
    assert_eq!(lake.clean_up().await.tokens, 1);
}

#[tokio::test]
async fn a_crash_at_any_step_leaves_no_row_behind_and_loses_no_event() {
    for step in crash_steps(5) {
        let lake = Lake::new().await.restarted_with(|settings| settings.small_token_rows = 5);
        lake.fill("main", "large/", 5).await;
        lake.commit("main").await;
        commit_files(&lake, "a", 1).await;
        wait_for_content(&lake);
        lake.world.fuse.set(step);
        let is_done = clean_up(&lake.catalog).await.is_ok() && !lake.world.fuse.is_burnt();
        let next = lake.restarted();
        for _ in 0..2 {
            wait_for_fences(&next);
            next.clean_up().await;
        }
        assert_eq!((rows(&next, b"s").await, rows(&next, b"i").await), (0, 0), "step {step}");
        assert_eq!(
            next.events().await.iter().filter(|event| !event.path.is_empty()).count(),
            6,
            "step {step}"
        );
        if is_done {
            return assert!(step > 20);
        }
    }
}
