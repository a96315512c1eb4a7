//! Point reads that share a timestamp and a request.

use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use tokio::time::{sleep, timeout};

use super::support::{b, begin, client, client_with, committed, put, settings, small_cluster, split_cluster};
use crate::testing::{Call, Effect, Filter};
use crate::{Client, Settings};

async fn read(client: &Client, own: &str) -> Vec<Option<Bytes>> {
    client.snapshot().await.unwrap().batch_get(&[b("common"), b(own)]).await.unwrap()
}

#[tokio::test(start_paused = true)]
async fn readers_of_one_moment_share_a_request_and_get_their_own_values() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    put(&client, &[("common", "c"), ("0", "zero"), ("2", "two")]).await;
    cluster.take_counts();
    let found = join_all(["0", "1", "2"].map(|own| read(&client, own))).await;
    assert_eq!(found, [Some(b("zero")), None, Some(b("two"))].map(|own| vec![Some(b("c")), own]));
    assert_eq!(cluster.count(Call::KvBatchGet), 1);
}

#[tokio::test(start_paused = true)]
async fn transactions_of_one_moment_have_their_own_timestamps() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    let (one, snapshot, two) = tokio::join!(begin(&client), client.snapshot(), begin(&client));
    assert!(
        one.start() < snapshot.as_ref().unwrap().timestamp() && snapshot.unwrap().timestamp() < two.start()
    );
}

#[tokio::test(start_paused = true)]
async fn a_lock_or_a_cancelled_reader_delays_no_other_reader() {
    let cluster = split_cluster(&["m"]).await;
    let writer = client_with(&cluster, Settings { async_commit: true, ..settings() }).await;
    cluster.inject(Filter::on(Call::KvCommit), Effect::LoseRequest);
    let mut txn = begin(&writer).await;
    ["locked", "z"].iter().for_each(|key| txn.put(b(key), b("new")));
    committed(txn).await;
    cluster.inject(Filter::on(Call::KvBatchGet), Effect::Delay(Duration::from_millis(10)));
    let reader = client(&cluster).await;
    let cancelled = async {
        tokio::select! {
            _ = read(&reader, "a") => panic!("the read is delayed"),
            () = sleep(Duration::from_millis(5)) => {}
        }
    };
    let free = timeout(Duration::from_millis(50), read(&reader, "free"));
    let ((), locked, free) = tokio::join!(cancelled, read(&reader, "locked"), free);
    assert_eq!((locked, free.unwrap()), (vec![None, Some(b("new"))], vec![None, None]));
}

#[tokio::test(start_paused = true)]
async fn readers_that_find_a_request_full_or_abandoned_share_another() {
    let cluster = small_cluster().await;
    let client = client_with(&cluster, Settings { get_batch: 2, ..settings() }).await;
    put(&client, &[("a", "1")]).await;
    let (snapshot, keys) = (client.snapshot().await.unwrap(), [b("a")]);
    assert!(futures::poll!(snapshot.batch_get(&keys)).is_pending());
    let found = join_all((0..4).map(|_| snapshot.batch_get(&keys))).await;
    assert_eq!(found, vec![Ok(vec![Some(b("1"))]); 4]);
    assert_eq!(cluster.count(Call::KvBatchGet), 2);
}
