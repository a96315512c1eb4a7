//! Async commits of two keys in two regions.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::support::{
    KillableClient, b, begin, client, client_with, committed, conflict, get, impatient, put, settings,
    split_cluster, unknown,
};
use super::truth::{self, OVER, VALUE};
use crate::testing::{Call, Effect, Filter, TestCluster};
use crate::{Client, Outcome, Settings, Transaction};

const KEYS: [&str; 2] = ["a", "z"];

fn asynchronous(others: Settings) -> Settings {
    Settings { async_commit: true, ..others }
}

async fn writing(client: &Client) -> Transaction {
    let mut txn = begin(client).await;
    KEYS.iter().for_each(|key| txn.put(b(key), b(VALUE)));
    txn
}

fn lose_commits(cluster: &TestCluster) {
    cluster.inject(Filter::on(Call::KvCommit), Effect::LoseRequest);
}

#[tokio::test(start_paused = true)]
async fn it_is_acknowledged_without_a_second_phase_and_its_client_reads_it_at_once() {
    let cluster = split_cluster(&["m"]).await;
    let writer = client_with(&cluster, asynchronous(settings())).await;
    let before = writer.snapshot().await.unwrap();
    lose_commits(&cluster);
    let begun = Instant::now();
    committed(writing(&writer).await).await;
    for key in KEYS {
        assert_eq!(get(&writer, key).await, Some(b(VALUE)));
        assert_eq!(before.get(key.as_bytes()).await.unwrap(), None);
    }
    assert_eq!((cluster.locks().len(), cluster.count(Call::KvCheckTxnStatus)), (2, 0));
    assert!(begun.elapsed() < Duration::from_millis(100));
}

#[tokio::test(start_paused = true)]
async fn others_see_it_soon_after_its_client_died() {
    let cluster = split_cluster(&["m"]).await;
    let writer = KillableClient::connect(&cluster, asynchronous(settings())).await;
    lose_commits(&cluster);
    let txn = writing(&writer.client).await;
    let (start, outcome) = (txn.start(), txn.commit().await);
    writer.kill();
    cluster.withdraw_all();
    let begun = Instant::now();
    assert_eq!(get(&client(&cluster).await, "z").await, Some(b(VALUE)));
    assert!(begun.elapsed() < Duration::from_secs(4), "{:?}", begun.elapsed());
    truth::check(&cluster, &KEYS, start, Some(&outcome), &"died").await;
}

#[tokio::test(start_paused = true)]
async fn it_comes_after_what_was_read_and_what_began_before() {
    let cluster = split_cluster(&["m"]).await;
    let writer = client_with(&cluster, asynchronous(settings())).await;
    let (first, mut second) = (writing(&writer).await, begin(&writer).await);
    committed(first).await;
    second.put(b("a"), b("late"));
    cluster.unlocked().await;
    conflict(second).await;

    put(&writer, &[("z", "old")]).await;
    cluster.inject(Filter::on(Call::KvPrewrite).with_key("z"), Effect::Delay(Duration::from_millis(50)));
    let reading = async {
        sleep(Duration::from_millis(20)).await;
        let snapshot = writer.snapshot().await.unwrap();
        assert_eq!(snapshot.get(b"z").await.unwrap(), Some(b("old")));
        snapshot
    };
    let (_, snapshot) = tokio::join!(committed(writing(&writer).await), reading);
    cluster.unlocked().await;
    assert_eq!(snapshot.get(b"z").await.unwrap(), Some(b("old")));
}

#[tokio::test(start_paused = true)]
async fn a_lost_prewrite_is_settled_by_all_keys() {
    for key in KEYS {
        for (effect, is_committed) in [(Effect::LoseReply, true), (Effect::LoseRequest, false)] {
            let cluster = split_cluster(&["m"]).await;
            let writer = client_with(&cluster, asynchronous(impatient())).await;
            cluster.inject(Filter::on(Call::KvPrewrite).with_key(key), effect.clone());
            let txn = writing(&writer).await;
            let (start, outcome) = (txn.start(), txn.commit().await);
            match outcome {
                Outcome::Committed(_) => assert!(is_committed),
                Outcome::Refused(_) => assert!(!is_committed),
                ref other => panic!("{key} {effect:?}: {other:?}"),
            }
            writer.close().await;
            assert!(cluster.locks().is_empty());
            truth::check(&cluster, &KEYS, start, Some(&outcome), &(key, effect)).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_outcome_is_unknown_while_a_key_cannot_be_checked() {
    for (effect, value) in [(Effect::LoseReply, Some(b(VALUE))), (Effect::LoseRequest, None)] {
        let cluster = split_cluster(&["m"]).await;
        let writer = client_with(&cluster, asynchronous(impatient())).await;
        cluster.inject(Filter::on(Call::KvPrewrite).or_on(Call::KvCheckSecondaryLocks).with_key("z"), effect);
        unknown(writing(&writer).await).await;
        cluster.withdraw_all();
        cluster.advance(OVER);
        for key in KEYS {
            assert_eq!(get(&client(&cluster).await, key).await, value);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_conflict_on_one_key_leaves_nothing() {
    let cluster = split_cluster(&["m"]).await;
    let writer = client_with(&cluster, asynchronous(settings())).await;
    let txn = writing(&writer).await;
    put(&writer, &[("z", "first")]).await;
    conflict(txn).await;
    writer.close().await;
    assert_eq!((cluster.locks().len(), cluster.value(b"a")), (0, None));
}

#[tokio::test(start_paused = true)]
async fn a_transaction_with_many_keys_takes_two_phases() {
    let cluster = split_cluster(&["m"]).await;
    let writer = client_with(&cluster, asynchronous(impatient())).await;
    lose_commits(&cluster);
    let mut txn = writing(&writer).await;
    (0..300).for_each(|number| txn.put(format!("b{number}").into(), b(VALUE)));
    assert!(matches!(txn.commit().await, Outcome::Refused(_)));
}

#[tokio::test(start_paused = true)]
async fn recovery_clears_the_locks_of_all_keys() {
    for key in KEYS {
        let cluster = split_cluster(&["m"]).await;
        let writer = KillableClient::connect(&cluster, asynchronous(settings())).await;
        lose_commits(&cluster);
        committed(writing(&writer.client).await).await;
        writer.kill();
        cluster.withdraw_all();
        cluster.advance(OVER);
        assert_eq!(cluster.locks().len(), 2);
        assert_eq!(get(&client(&cluster).await, key).await, Some(b(VALUE)));
        assert!(cluster.locks().is_empty(), "{:?}", cluster.locks());
        assert_eq!((cluster.value(b"a"), cluster.value(b"z")), (Some(b(VALUE)), Some(b(VALUE))));
    }
}
