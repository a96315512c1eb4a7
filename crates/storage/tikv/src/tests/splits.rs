//! Shared reads while regions split. These tests also run on a real cluster.

use std::cell::Cell;

use bytes::Bytes;
use futures::future::join_all;
use futures::poll;

use super::any_cluster::AnyCluster;
use super::support::b;
use crate::{Client, Settings};

const KEYS: usize = 24;

#[tokio::test]
async fn a_reader_with_an_old_epoch_does_not_join_a_request_with_the_new_one() {
    let cluster = AnyCluster::new().await;
    let left = cluster.key("a");
    let right = cluster.key("n");
    let far = cluster.key("z");
    cluster.split(&far).await;
    cluster.write(&[left.clone(), right.clone(), far.clone()], "1").await;
    let snapshot = cluster.client(Settings::default()).await.snapshot().await.unwrap();
    snapshot.get(&left).await.unwrap();

    // This reader has the region of its first key, and waits for PD to name that of the second.
    let early_keys = [left, far];
    let mut early = snapshot.batch_get(&early_keys);
    assert!(poll!(&mut early).is_pending());
    cluster.split(&right).await;
    snapshot.get(&right).await.unwrap();
    // This one opens a request for the same region id, which no longer has the first key.
    let late_keys = [right];
    let mut late = snapshot.batch_get(&late_keys);
    assert!(poll!(&mut late).is_pending());

    assert_eq!(early.await, Ok(vec![Some(b("1")); 2]));
    assert_eq!(late.await, Ok(vec![Some(b("1"))]));
    cluster.clear().await;
}

/// Each round splits one more key off the last region, and then writes its number to all keys.
#[tokio::test]
async fn shared_reads_during_splits_neither_fail_nor_miss_a_commit() {
    let cluster = AnyCluster::new().await;
    let keys: Vec<Bytes> = (0..KEYS).map(|index| cluster.key(&format!("{index:02}"))).collect();
    cluster.write(&keys, "0").await;
    // With one request at a time, a reader keeps the regions of its later keys while others learn of a split.
    let client = cluster.client(Settings { concurrency: 1, ..Settings::default() }).await;
    let round = Cell::new(0);
    let splitter = async {
        for (number, key) in keys.iter().enumerate().skip(1) {
            cluster.split(key).await;
            cluster.write(&keys, &number.to_string()).await;
            round.set(number);
        }
    };
    let readers = (0..KEYS).map(|reader| read_until_the_last_round(&client, &keys, reader, &round));
    tokio::join!(splitter, join_all(readers));
    cluster.clear().await;
}

async fn read_until_the_last_round(client: &Client, keys: &[Bytes], reader: usize, round: &Cell<usize>) {
    while round.get() < KEYS - 1 {
        let acknowledged = round.get();
        let own = [reader, acknowledged, KEYS - 1].map(|index| keys[index].clone());
        let own = &own[reader % own.len()..];
        let values = client.snapshot().await.unwrap().batch_get(own).await.unwrap();
        let rounds: Vec<usize> = values.into_iter().map(|value| number(&value.unwrap())).collect();
        assert!(rounds.iter().all(|seen| *seen == rounds[0]), "one snapshot shows the rounds {rounds:?}");
        assert!(rounds[0] >= acknowledged, "the round {acknowledged} is missing from {rounds:?}");
    }
}

fn number(value: &[u8]) -> usize {
    std::str::from_utf8(value).unwrap().parse().unwrap()
}
