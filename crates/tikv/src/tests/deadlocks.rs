//! Commits that hold a key in one region while they wait for a key in another.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::support::{
    LONG, all, b, begin, begin_pessimistic, client_with, committed, conflict, pairs, settings, split_cluster,
};
use crate::testing::{Call, Effect, Filter};
use crate::{Client, ConflictReason, Settings, Transaction};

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
async fn a_commit_does_not_stall_an_older_pessimistic_transaction() {
    let cluster = split_cluster(&["m"]).await;
    let client = client_with(&cluster, patient()).await;
    let mut holder = begin_pessimistic(&client).await;
    holder.lock_for_update(b"z", LONG).await.unwrap();
    let optimistic = writing(&client, &["a", "z"], "optimistic").await;
    let begun = Instant::now();
    let locking = async {
        while cluster.locks().len() < 2 {
            sleep(Duration::from_millis(1)).await;
        }
        holder.lock_for_update(b"a", LONG).await
    };
    let (lost, locked) = tokio::join!(conflict(optimistic), locking);
    assert_eq!((lost, locked), ((b("z"), ConflictReason::Held), Ok(None)));
    assert!(begun.elapsed() < LOCK_WAIT / 10, "{:?}", begun.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_commit_waits_if_it_holds_nothing_or_the_holder_is_old() {
    for (keys, age) in [(&["z"][..], Duration::ZERO), (&["a", "z"][..], LOCK_WAIT)] {
        let cluster = split_cluster(&["m"]).await;
        let client = client_with(&cluster, patient()).await;
        let mut holder = begin_pessimistic(&client).await;
        holder.lock_for_update(b"z", LONG).await.unwrap();
        cluster.advance(age);
        let waiting = writing(&client, keys, "waited").await;
        let releasing = async {
            sleep(LOCK_WAIT / 2).await;
            holder.rollback().await;
        };
        tokio::join!(committed(waiting), releasing);
    }
}
