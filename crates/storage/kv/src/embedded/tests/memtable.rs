//! Reads of keys that are partly in the database and partly in the memtable.

use super::{disk::Disk, *};
use crate::ScanOptions;
use bytes::Bytes;
use std::collections::BTreeMap;

type Model = BTreeMap<Bytes, Bytes>;

fn key(number: u16) -> Bytes {
    format!("{:03}", number % 600).into()
}

async fn assert_reads(snapshot: &dyn Snapshot, model: &Model, prefix: &[u8]) {
    let under = model.clone().into_iter().filter(|(key, _)| key.starts_with(prefix)).collect::<Vec<_>>();
    let range = KeyRange::prefix(prefix);
    assert_eq!(snapshot.scan(&range, ScanOptions::first(1000)).await.unwrap(), under);
    let last: Vec<_> = under.into_iter().rev().take(7).collect();
    let backwards = ScanOptions { reverse: true, ..ScanOptions::first(7) };
    assert_eq!(snapshot.scan(&range, backwards).await.unwrap(), last);
    let keys: Vec<_> = (0..600).map(key).collect();
    let values: Vec<_> = keys.iter().map(|key| model.get(key).cloned()).collect();
    assert_eq!(snapshot.get_many(&keys).await.unwrap(), values);
}

#[tokio::test]
async fn reads_agree_with_a_map_across_flushes_checkpoints_and_restarts() {
    let (disk, random) = (Disk::new(), SeededRandom::new(7));
    let number = || u16::from_be_bytes((&random as &dyn Random).bytes());
    let (store, mut model) = (open_on(&disk).unwrap(), Model::new());
    for round in 0..120 {
        let before = (store.snapshot().await.unwrap(), model.clone());
        let mut txn = store.begin(Mode::Optimistic).await.unwrap();
        for changed in (0..25).map(|_| key(number())) {
            if number() % 3 == 0 {
                model.remove(&changed);
                txn.delete(changed);
            } else {
                model.insert(changed.clone(), key(round));
                txn.put(changed, key(round));
            }
        }
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        let prefix = key(number()).slice(..2);
        if round % 10 == 0 {
            store.destroy(KeyRange::prefix(&prefix)).await.unwrap();
            model.retain(|key, _| !key.starts_with(&prefix));
        }
        assert_reads(&*store.snapshot().await.unwrap(), &model, &prefix[..1]).await;
        assert_reads(&*before.0, &before.1, &prefix).await;
    }
    let crashed = open_on(&disk.after_power_loss(0)).unwrap();
    assert_reads(&*crashed.snapshot().await.unwrap(), &model, b"").await;
    drop(store);
    let closed = open_on(&disk).unwrap();
    assert_reads(&*closed.snapshot().await.unwrap(), &model, b"").await;
}

#[tokio::test]
async fn the_memtable_stays_small() {
    let settings = EmbeddedSettings { log_bytes: 1 << 20, ..settings() };
    let store =
        Embedded::open_on(in_memory(), "in memory", settings, clock(), &SeededRandom::new(1)).unwrap();
    for number in 0..600 {
        let mut txn = store.begin(Mode::Optimistic).await.unwrap();
        txn.put(key(number), Bytes::new());
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    }
    assert_eq!(store.0.shared.memtable_keys(), 600 % 512);
}
