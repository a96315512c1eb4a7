//! Lanes that the feed watches, whose writers queue nothing.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_catalog::SystemScope;
use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::{Lake, put, repo};
use braid_types::{Random, SeededRandom};

use crate::testing::feed::{LakeWithFeed, rows_in};
use crate::testing::watched_lanes::{count_watched, paths, watched};

const IDLE: Duration = Duration::from_secs(10);

#[tokio::test]
async fn a_batch_writes_its_entries_its_stripe_and_one_row_of_the_log() {
    let lake = watched().await;
    let puts: Vec<_> = (0..16).map(|number| put(&number.to_string(), "1")).collect();
    lake.world.counters.mutations.store(0, Ordering::Relaxed);
    lake.catalog
        .stage(
            &SystemScope,
            &repo(),
            &braid_catalog::testing::lake::branch("main"),
            &puts,
            &lake.without_id(),
        )
        .await
        .unwrap();
    assert_eq!(lake.world.counters.mutations.load(Ordering::Relaxed), 16 + 2);
    assert_eq!((rows_in(&lake, b"y").await, paths(&lake).await.len()), (0, 19));
}

#[tokio::test]
async fn rare_writes_are_queued_and_sealed_or_idle_lanes_are_released() {
    for is_sealed in [false, true] {
        let lake = watched().await;
        if is_sealed {
            lake.commit("main").await;
        } else {
            lake.world.clock.advance(IDLE);
        }
        lake.events().await;
        assert_eq!(count_watched(&lake).await, 0);
        for path in ["d", "e"] {
            lake.put("main", path, "1").await;
            lake.world.clock.advance(IDLE / 2);
        }
        assert_eq!(rows_in(&lake, b"y").await, 2);
        assert_eq!((paths(&lake).await.concat(), count_watched(&lake).await), ("abcde".to_owned(), 0));
    }
}

#[tokio::test]
async fn a_write_is_not_missed_if_its_lane_is_released_before_it_commits() {
    let lake = watched().await;
    lake.world.clock.advance(IDLE);
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        other.events().await;
        assert_eq!(count_watched(&other).await, 0);
    });
    lake.put("main", "d", "1").await;
    assert_eq!(paths(&lake).await.concat(), "abcd");
}

#[tokio::test]
async fn a_lane_is_not_released_over_a_write_that_the_sequencer_has_not_seen() {
    for is_before_begin in [false, true] {
        let lake = Arc::new(watched().await);
        lake.world.clock.advance(IDLE);
        let writer = Arc::clone(&lake);
        let write = move || async move { writer.put("main", "d", "1").await };
        if is_before_begin {
            lake.world.interrupt_begin(write);
        } else {
            lake.world.interrupt(write);
        }
        lake.restarted().events().await;
        assert_eq!(paths(&lake).await.concat(), "abcd");
    }
}

#[tokio::test]
async fn changes_of_many_processes_and_branches_keep_their_order() {
    for seed in 0..braid_test_inputs::short_or_full(2, Backend::cases(20)) {
        let (first, random): (_, &dyn Random) = (Lake::new().await, &SeededRandom::new(seed.into()));
        let lakes = [first.restarted(), first.restarted_with(|settings| settings.feed_batch = 40), first];
        let (names, mut expected) = (["main", "b", "c"], Vec::new());
        for name in &names[1..] {
            lakes[0].branch(name, "main").await;
        }
        for step in 0..150 {
            let [lake, on, what] = random.bytes().map(usize::from);
            let (lake, on) = (&lakes[lake % 3], names[on % 3]);
            match what % 32 {
                0 | 1 => assert_eq!(paths(lake).await, expected, "seed {seed}"),
                2 => lake.world.clock.advance(IDLE),
                3 => drop(lake.try_commit(on).await),
                size => {
                    let batch: Vec<_> = (0..if size == 4 { 130 } else { 1 + size % 3 })
                        .map(|at| format!("{step}/{at}"))
                        .collect();
                    lake.stage(on, &Vec::from_iter(batch.iter().map(|path| put(path, "1")))).await.unwrap();
                    expected.extend(batch);
                }
            }
        }
        assert_eq!(paths(&lakes[1]).await, expected, "seed {seed}");
    }
}

mod long {
    braid_test_inputs::full_runs!(changes_of_many_processes_and_branches_keep_their_order);
}
