//! Calls that share `BatchCommands` streams.

use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use tokio::time::{Instant, sleep};

use super::support::{
    LONG, b, begin, begin_pessimistic, client_with, committed, conflict, get, impatient, put, refused,
    settings, small_cluster, unknown,
};
use crate::testing::{Call, Effect, Filter, TestCluster, Totals, When};
use crate::{Client, Error, Settings, Transaction};

/// Lets all tasks run until they wait, because only then does the paused clock advance.
async fn quiesce() {
    sleep(Duration::from_millis(1)).await;
}

/// Returns a cluster with the key "a", and a client whose streams for gets and writes are open.
async fn connected(others: Settings) -> (TestCluster, Client) {
    let cluster = small_cluster().await;
    let client = client_with(&cluster, Settings { batch_commands: true, ..others }).await;
    put(&client, &[("a", "1")]).await;
    assert_eq!(get(&client, "a").await, Some(b("1")));
    cluster.take_counts();
    (cluster, client)
}

async fn writing(client: &Client, key: &str) -> Transaction {
    let mut txn = begin(client).await;
    txn.put(b(key), b(key));
    txn
}

#[tokio::test(start_paused = true)]
async fn no_stream_is_used_by_default() {
    let cluster = small_cluster().await;
    let client = client_with(&cluster, Settings::default()).await;
    let late = writing(&client, "a").await;
    put(&client, &[("a", "1"), ("b", "1")]).await;
    conflict(late).await;
    assert_eq!(cluster.totals(), Totals { batches: 0, commits: 1, conflicts: 1 });
}

#[tokio::test(start_paused = true)]
async fn concurrent_calls_share_a_message_and_get_their_own_replies() {
    let (cluster, client) = connected(settings()).await;
    let keys: Vec<String> = (0..20).map(|number| format!("key-{number}")).collect();
    let before = cluster.totals().batches;
    join_all(keys.iter().map(async |key| committed(writing(&client, key).await).await)).await;
    // The first read is answered last.
    cluster.inject(Filter::on(Call::KvGet).times(1), Effect::Delay(Duration::from_millis(5)));
    let values = join_all(keys.iter().map(|key| get(&client, key))).await;
    assert_eq!(values, keys.iter().map(|key| Some(b(key))).collect::<Vec<_>>());
    assert_eq!((cluster.count(Call::KvPrewrite), cluster.count(Call::KvGet)), (20, 20));
    assert_eq!(cluster.totals().batches - before, 2);
}

#[tokio::test(start_paused = true)]
async fn a_lock_wait_or_a_slow_write_delays_no_other_call() {
    let (cluster, client) = connected(settings()).await;
    let (mut holder, mut waiter) = (begin_pessimistic(&client).await, begin_pessimistic(&client).await);
    holder.lock_for_update(b"a", LONG).await.unwrap();
    let waiting = tokio::spawn(async move { waiter.lock_for_update(b"a", LONG).await });
    cluster.inject(Filter::on(Call::KvPrewrite).with_key("slow"), Effect::Delay(Duration::from_secs(1)));
    let slow = tokio::spawn(committed(writing(&client, "slow").await));
    quiesce().await;
    let begun = Instant::now();
    holder.put(b("a"), b("2"));
    committed(holder).await;
    assert_eq!((waiting.await.unwrap(), begun.elapsed()), (Ok(Some(b("2"))), Duration::ZERO));
    slow.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_call_that_times_out_is_retried_and_others_on_its_stream_go_on() {
    let (cluster, client) = connected(settings()).await;
    let timeout = settings().call_timeout;
    cluster.inject(Filter::on(Call::KvGet).with_key("a").times(1), Effect::SwallowRequest);
    let delayed = cluster.inject(Filter::on(Call::KvGet).with_key("b"), Effect::Delay(timeout * 3 / 4));
    let later = async {
        sleep(timeout / 2).await;
        get(&client, "b").await
    };
    assert_eq!(tokio::join!(get(&client, "a"), later), (Some(b("1")), None));
    assert_eq!((cluster.count(Call::KvGet), delayed.met()), (3, 1));
}

#[tokio::test(start_paused = true)]
async fn a_call_that_is_cancelled_in_the_queue_is_not_sent() {
    let (cluster, client) = connected(settings()).await;
    let snapshot = client.snapshot().await.unwrap();
    assert!(futures::poll!(snapshot.get(b"cancelled")).is_pending());
    assert_eq!(get(&client, "a").await, Some(b("1")));
    assert_eq!(cluster.count(Call::KvGet), 1);
}

#[tokio::test(start_paused = true)]
async fn callers_beyond_the_limit_of_a_stream_wait() {
    let (cluster, client) = connected(settings()).await;
    let stop = cluster.stop(Filter::on(Call::KvGet), When::Before);
    let read = |client: Client| tokio::spawn(async move { get(&client, "a").await });
    let readers: Vec<_> = std::iter::repeat_n(client, 1100).map(read).collect();
    quiesce().await;
    assert_eq!(cluster.count(Call::KvGet), 1024);
    drop(stop);
    for reader in readers {
        assert_eq!(reader.await.unwrap(), Some(b("1")));
    }
}

#[tokio::test(start_paused = true)]
async fn all_writes_in_flight_on_a_broken_stream_are_unknown() {
    let (cluster, client) = connected(impatient()).await;
    cluster.inject(Filter::on(Call::KvPrewrite).with_key("applied"), Effect::SwallowReply);
    cluster.inject(Filter::on(Call::KvPrewrite).with_key("lost"), Effect::SwallowRequest);
    let (applied, lost) = (writing(&client, "applied").await, writing(&client, "lost").await);
    let crash = async {
        quiesce().await;
        cluster.stop_store(1).await;
    };
    tokio::join!(unknown(applied), unknown(lost), crash);
    cluster.start_store(1).await.unwrap();
    assert_eq!((get(&client, "applied").await, get(&client, "lost").await), (Some(b("applied")), None));
}

#[tokio::test(start_paused = true)]
async fn a_write_after_its_stream_broke_is_not_unknown() {
    let (cluster, client) = connected(impatient()).await;
    cluster.stop_store(1).await;
    quiesce().await;
    assert!(matches!(refused(writing(&client, "b").await).await, Error::Deadline { .. }));
    cluster.start_store(1).await.unwrap();
    committed(writing(&client, "b").await).await;
    assert_eq!(cluster.count(Call::KvPrewrite), 1);
}

#[tokio::test(start_paused = true)]
async fn an_oversized_response_fails_only_its_own_read() {
    let (cluster, client) = connected(Settings { answer_bytes: 1000, ..settings() }).await;
    cluster.write(b"fits", &[0; 600]);
    cluster.write(b"large", &[0; 2000]);
    cluster.inject(Filter::on(Call::KvPrewrite), Effect::Delay(Duration::from_millis(50)));
    let (snapshot, write) = (client.snapshot().await.unwrap(), writing(&client, "b").await);
    let (large, one, two, _) =
        tokio::join!(snapshot.get(b"large"), snapshot.get(b"fits"), snapshot.get(b"fits"), committed(write));
    assert!(matches!(large, Err(Error::Refused { .. })), "{large:?}");
    assert_eq!([one, two].map(|value| value.unwrap().unwrap().len()), [600; 2]);
    assert_eq!(cluster.count(Call::KvPrewrite), 1);
    let before = cluster.totals().batches;
    get(&client, "a").await;
    assert_eq!(cluster.totals().batches, before + 1, "the stream was replaced");
}

#[tokio::test(start_paused = true)]
async fn a_large_request_is_a_call_of_its_own() {
    let (cluster, client) = connected(settings()).await;
    let (before, mut txn) = (cluster.totals().batches, begin(&client).await);
    txn.put(b("large"), Bytes::from(vec![0; 100 << 10]));
    committed(txn).await;
    assert_eq!(cluster.totals().batches, before);
}
