//! Opening a store that was not closed, and stores of other versions.

use super::{
    disk::{Disk, Plan},
    workload, *,
};
use crate::ScanOptions;
use bytes::Bytes;
use redb::{ReadableDatabase, ReadableTable, TableDefinition};
use std::fs;

/// A store whose server was killed, as the last version without a write-ahead log left it.
const FORMAT_1: &[u8] = include_bytes!("format_1.redb.zst");

fn open(path: &Path) -> Result<Embedded, KvError> {
    Embedded::open(path, settings(), clock(), &SeededRandom::new(1))
}

pub(super) async fn commit(store: &Embedded, key: &'static str, value: Option<&'static str>) {
    let mut txn = store.begin(Mode::Optimistic).await.unwrap();
    match value {
        Some(value) => txn.put(key.into(), value.into()),
        None => txn.delete(key.into()),
    }
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
}

pub(super) async fn rows(store: &Embedded) -> Vec<(Bytes, Bytes)> {
    store.snapshot().await.unwrap().scan(&KeyRange::all(), ScanOptions::first(10_000)).await.unwrap()
}

fn stored_format(path: &Path) -> Vec<u8> {
    let facts: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("braid-kv");
    let database = redb::Database::open(path).unwrap();
    database.begin_read().unwrap().open_table(facts).unwrap().get("format").unwrap().unwrap().value().to_vec()
}

#[tokio::test]
async fn deleted_and_destroyed_keys_stay_away_after_a_crash() {
    let disk = Disk::new();
    let store = open_on(&disk).unwrap();
    for key in ["a", "b/1", "b/2", "c"] {
        commit(&store, key, Some("old")).await;
    }
    commit(&store, "a", None).await;
    store.destroy(KeyRange::prefix(b"b/")).await.unwrap();
    commit(&store, "b/2", Some("new")).await;

    let recovered = open_on(&disk.after_power_loss(0)).unwrap();
    assert_eq!(rows(&recovered).await, [("b/2".into(), "new".into()), ("c".into(), "old".into())]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_crash_at_any_step_of_recovery_loses_nothing() {
    let disk = Disk::new();
    let store = open_on(&disk).unwrap();
    let told = workload::run(&store, 0).await;
    commit(&store, "logged", Some("only")).await;
    let expected = rows(&store).await;
    for step in 0.. {
        let crashed = disk.after_power_loss(0);
        crashed.follow(Plan { power_off_at: Some(step), ..Plan::default() });
        let interrupted = open_on(&crashed);
        let recovered = open_on(&crashed.after_power_loss(step as u64)).unwrap();
        workload::check(&recovered, &told).await.unwrap_or_else(|wrong| panic!("step {step}: {wrong}"));
        assert_eq!(rows(&recovered).await, expected, "step {step}");
        if interrupted.is_ok() {
            return assert!(step > 3, "recovery writes and syncs");
        }
    }
}

#[tokio::test]
async fn only_a_closed_store_can_do_without_its_log() {
    let directory = tempfile::tempdir().unwrap();
    let (path, copy) = (directory.path().join("store"), directory.path().join("copy"));
    let store = open(&path).unwrap();
    commit(&store, "a", Some("here")).await;
    fs::copy(&path, &copy).unwrap();
    let refusal = open(&copy).unwrap_err().to_string();
    assert!(refusal.contains("the store was not closed, and its write-ahead log is missing"), "{refusal}");
    assert_eq!(stored_format(&copy), [0, 0, 0, 2], "versions without a log refuse it");

    store.close().await;
    assert_eq!(stored_format(&path), [0, 0, 0, 1], "versions without a log open it");
    fs::remove_file(file::log_name(&path)).unwrap();
    assert_eq!(rows(&open(&path).unwrap()).await, [("a".into(), "here".into())]);
}

#[tokio::test]
async fn a_restored_copy_does_not_replay_its_later_commits() {
    let directory = tempfile::tempdir().unwrap();
    let [path, backup, crashed] = ["store", "backup", "crashed"].map(|name| directory.path().join(name));
    let open =
        |path: &Path, seed| Embedded::open(path, settings(), clock(), &SeededRandom::new(seed)).unwrap();
    open(&path, 1).close().await;
    fs::copy(&path, &backup).unwrap();
    let store = open(&path, 2);
    commit(&store, "abandoned", Some("later")).await;
    store.close().await;

    // The restored file is opened, and its server dies before the old log is cleared.
    let _restored = open(&backup, 3);
    fs::copy(&backup, &crashed).unwrap();
    let [old, mut log] = [&path, &backup].map(|store| fs::read(file::log_name(store)).unwrap());
    log[..settings().log_bytes].copy_from_slice(&old[..settings().log_bytes]);
    fs::write(file::log_name(&crashed), log).unwrap();
    assert_eq!(rows(&open(&crashed, 4)).await, []);
}

#[tokio::test]
async fn a_store_of_format_1_opens_whole() {
    let directory = tempfile::tempdir().unwrap();
    let (path, copy) = (directory.path().join("store"), directory.path().join("copy"));
    for file in [&path, &copy] {
        fs::write(file, zstd::decode_all(FORMAT_1).unwrap()).unwrap();
    }
    let database = redb::Database::open(&copy).unwrap();
    let data = database.begin_read().unwrap().open_table(format::DATA).unwrap();
    let stored = data.iter().unwrap().map(Result::unwrap);
    let mut expected: Vec<(Bytes, Bytes)> = stored
        .map(|(key, value)| (key.value().to_vec().into(), value.value()[4..].to_vec().into()))
        .collect();
    assert!(expected.len() > 20);

    let store = open(&path).unwrap();
    assert_eq!(rows(&store).await, expected);
    assert_eq!(store.snapshot().await.unwrap().timestamp(), format::last(&database).unwrap());
    commit(&store, "\0", Some("new")).await;
    drop(store);
    expected.insert(0, ("\0".into(), "new".into()));
    assert_eq!(rows(&open(&path).unwrap()).await, expected);
}
