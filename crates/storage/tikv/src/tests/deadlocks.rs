//! Commits that hold a key in one region while they wait for a key in another.

use std::time::Duration;

use futures::future::join_all;
use tokio::time::{Instant, sleep};

use super::support::{
    LONG, all, b, begin, begin_pessimistic, client_with, committed, conflict, pairs, settings, split_cluster,
};
use crate::testing::{Call, Effect, Filter};
use crate::{Client, ConflictReason, Outcome, Settings, Transaction};

const LOCK_WAIT: Duration = Duration::from_secs(2);

fn patient() -> Settings {
    Settings { commit_lock_wait: LOCK_WAIT, ..settings() }
}

async fn writing(client: &Client, keys: &[&str], value: &str) -> Transaction {
    let mut txn = begin(client).await;
    keys.iter().for_each(|key| txn.put(b(key), b(value)));
    txn
}

#[tokio::test(start_paused = true)]
async fn of_two_commits_that_block_each_other_the_younger_wins_without_a_stall() {
    for async_commit in [false, true] {
        let cluster = split_cluster(&["m"]).await;
        let client = client_with(&cluster, Settings { async_commit, ..patient() }).await;
        let older = writing(&client, &["a", "y", "z"], "older").await;
        let younger = writing(&client, &["a", "b", "z"], "younger").await;
        // The older one locks the first region first, and the younger one the second.
        for key in ["b", "y"] {
            let late = Filter::on(Call::KvPrewrite).with_key(key).times(1);
            cluster.inject(late, Effect::Delay(Duration::from_millis(30)));
        }
        let begun = Instant::now();
        let (lost, _) = tokio::join!(conflict(older), committed(younger));
        assert_eq!(lost, (b("z"), ConflictReason::Held));
        assert!(begun.elapsed() < LOCK_WAIT / 10, "{:?}", begun.elapsed());
        assert_eq!(all(&client).await, pairs(&[("a", "younger"), ("b", "younger"), ("z", "younger")]));
    }
}

#[tokio::test(start_paused = true)]
async fn a_cycle_of_three_commits_ends_without_a_stall_in_either_direction() {
    const REGIONS: [&str; 3] = ["a", "m", "t"];
    for step in [1, 2] {
        let cluster = split_cluster(&REGIONS[1..]).await;
        let client = client_with(&cluster, patient()).await;
        let mut commits = Vec::new();
        for (index, own) in REGIONS.into_iter().enumerate() {
            let next = REGIONS[(index + step) % REGIONS.len()];
            let marker = format!("{next}-late");
            let late = Filter::on(Call::KvPrewrite).with_key(marker.clone()).times(1);
            cluster.inject(late, Effect::Delay(Duration::from_millis(30)));
            commits.push(writing(&client, &[own, next, &marker], own).await.commit());
        }
        let begun = Instant::now();
        let mut outcomes: Vec<_> = join_all(commits).await.iter().map(Outcome::word).collect();
        outcomes.sort_unstable();
        assert_eq!(outcomes, ["committed", "conflict", "conflict"]);
        assert!(begun.elapsed() < LOCK_WAIT / 10, "{:?}", begun.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_commit_does_not_stall_a_pessimistic_transaction_of_any_age() {
    for (age, async_commit) in [(Duration::ZERO, false), (LOCK_WAIT, false), (LOCK_WAIT, true)] {
        let cluster = split_cluster(&["m"]).await;
        let client = client_with(&cluster, Settings { async_commit, ..patient() }).await;
        let mut holder = begin_pessimistic(&client).await;
        holder.lock_for_update(b"z", LONG).await.unwrap();
        cluster.advance(age);
        let optimistic = writing(&client, &["a", "z"], "optimistic").await;
        let begun = Instant::now();
        let locking = async {
            while cluster.locks().len() < 2 {
                sleep(Duration::from_millis(1)).await;
            }
            assert_eq!(holder.lock_for_update(b"a", LONG).await, Ok(None));
            holder.put(b("a"), b("pessimistic"));
            committed(holder).await
        };
        let (lost, _) = tokio::join!(conflict(optimistic), locking);
        assert_eq!(lost, (b("z"), ConflictReason::Held));
        assert!(begun.elapsed() < LOCK_WAIT / 10, "{:?}", begun.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_commit_waits_for_a_pessimistic_transaction_only_without_locks() {
    for (keys, expected) in [(&["z"][..], "committed"), (&["a", "z"][..], "conflict")] {
        let cluster = split_cluster(&["m"]).await;
        let client = client_with(&cluster, patient()).await;
        let mut holder = begin_pessimistic(&client).await;
        holder.lock_for_update(b"z", LONG).await.unwrap();
        cluster.advance(LOCK_WAIT);
        let waiting = tokio::spawn(writing(&client, keys, "waited").await.commit());
        sleep(LOCK_WAIT / 2).await;
        assert_eq!((waiting.is_finished(), cluster.locks().len()), (false, 1));
        holder.rollback().await;
        assert_eq!(waiting.await.unwrap().word(), expected);
    }
}
