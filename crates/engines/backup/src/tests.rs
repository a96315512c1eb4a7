#![expect(clippy::disallowed_methods, reason = "the tests delete from their own stores")]

mod incremental;
mod sweeps;
mod world;

use std::sync::Arc;

use braid_kv::{Kv, Memory, MemorySettings, Mode, Outcome};
use braid_objects::{Counted, Failure, Faulty, MemoryStore, ObjectStore, Operation, PutOptions};
use braid_types::{Code, ManualClock, Result, Time};
use bytes::Bytes;

use super::*;

type Rows = Vec<(Bytes, Bytes)>;

async fn put(kv: &Memory, rows: &Rows) {
    let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
    rows.iter().cloned().for_each(|(key, value)| txn.put(key, value));
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
}

/// Returns a backup of three parts, during which all its rows were overwritten.
async fn backup() -> (Arc<MemoryStore>, Rows) {
    let clock = Arc::new(ManualClock::at(Time::from_seconds(1)));
    let (kv, store) =
        (Memory::new(MemorySettings::default(), clock.clone()), Arc::new(MemoryStore::new(clock)));
    let rows = |value: u8| {
        (0..1024_u32)
            .map(|key| (key.to_be_bytes().to_vec().into(), vec![value; 10_000].into()))
            .collect::<Rows>()
    };
    put(&kv, &rows(1)).await;
    let mut writer = Writer::new(kv.held_snapshot().await.unwrap(), store.clone(), "name", Origin::default());
    while writer.write_part().await.unwrap().is_some() {
        put(&kv, &rows(2)).await;
        assert_eq!(read(&store).await.unwrap_err().code(), Code::DataNotFound, "it is not finished");
    }
    writer.finish().await.unwrap();
    (store, rows(1))
}

async fn read(store: &Arc<MemoryStore>) -> Result<Rows> {
    read_all(Reader::open(store.clone(), store.clone()).await?).await
}

async fn read_all(mut reader: Reader) -> Result<Rows> {
    let mut rows = Vec::new();
    while let Some(part) = reader.read_part().await? {
        rows.extend(part);
    }
    Ok(rows)
}

#[tokio::test]
async fn a_backup_has_one_state_row_by_row_and_can_be_deleted() {
    let (store, rows) = backup().await;
    assert!(read(&store).await.unwrap() == rows);
    assert_eq!(store.list_all("").await.unwrap().len(), 4);
    let mut world = world::World::new(1, 0).await;
    world.place = Arc::new(Counted::new(store.clone()));
    delete_copy(&*store, &world).await.unwrap();
    assert_eq!(store.list_all("").await.unwrap(), []);
}

#[tokio::test]
async fn damage_and_a_newer_format_are_named() {
    let (store, _) = backup().await;
    let mut shortened = Manifest::read(&*store).await.unwrap();
    shortened.parts.pop();
    let mut redated = Manifest::read(&*store).await.unwrap();
    redated.origin.as_mut().unwrap().pin += 1;
    for (key, content, code) in [
        (manifest::KEY.to_owned(), serde_json::to_vec(&redated).unwrap().into(), Code::Corrupt),
        (part::key(1), store.get(&part::key(0), None).await.unwrap(), Code::Corrupt),
        (manifest::KEY.to_owned(), serde_json::to_vec(&shortened).unwrap().into(), Code::Corrupt),
        (manifest::KEY.to_owned(), "{".into(), Code::Corrupt),
        (manifest::KEY.to_owned(), r#"{"format": 3}"#.into(), Code::UnsupportedFormat),
    ] {
        let sound = store.get(&key, None).await.unwrap();
        store.put(&key, content, PutOptions::default()).await.unwrap();
        assert_eq!(read(&store).await.unwrap_err().code(), code, "{key}");
        store.put(&key, sound, PutOptions::default()).await.unwrap();
    }
}

#[tokio::test]
async fn a_listing_tells_finished_damaged_and_unfinished_backups_apart() {
    let (source, _) = backup().await;
    let now = Time::parse_rfc3339("2026-01-04T00:00:00Z").unwrap();
    let folder: Arc<dyn ObjectStore> = Arc::new(MemoryStore::new(Arc::new(ManualClock::at(now))));
    for (name, left_out) in [
        ("20260101T000000Z-0001", ""),
        ("20260102T000000Z-0002", "parts/00000001"),
        ("20260103T000000Z-0003", manifest::KEY),
        ("20270101T000000Z-0004", ""),
        ("2026-reports", ""),
    ] {
        for file in source.list_all("").await.unwrap().into_iter().filter(|file| file.key != left_out) {
            let content = source.get(&file.key, None).await.unwrap();
            folder.put(&format!("{name}/{}", file.key), content, PutOptions::default()).await.unwrap();
        }
    }
    let listed = list(&folder, "s3://vault/").await.unwrap().unwrap();
    let states: Vec<_> =
        listed.iter().map(|backup| (backup.was_finished(), backup.manifest.is_ok())).collect();
    assert_eq!(states, [(true, true), (true, false), (false, false), (true, true)]);
    assert_eq!(listed[0].location, "s3://vault/20260101T000000Z-0001");
    assert_eq!(listed[3].started, now, "a wrong clock named it");
}

#[tokio::test]
async fn a_step_that_failed_is_repeated_without_losing_a_row() {
    let clock = Arc::new(ManualClock::at(Time::from_seconds(1)));
    let kv = Memory::new(MemorySettings::default(), clock.clone());
    let store = Arc::new(MemoryStore::new(clock));
    let faulty = Arc::new(Faulty::new(store.clone()));
    let rows: Rows =
        (0..1024_u32).map(|key| (key.to_be_bytes().to_vec().into(), vec![1; 10_000].into())).collect();
    put(&kv, &rows).await;
    let mut writer =
        Writer::new(kv.held_snapshot().await.unwrap(), faulty.clone(), "name", Origin::default());
    for _ in 0..3 {
        faulty.fail(Operation::Put, 1, Failure::Unavailable);
        assert!(writer.write_part().await.unwrap_err().is_retryable());
        writer.write_part().await.unwrap().unwrap();
    }
    writer.finish().await.unwrap();
    assert!(read(&store).await.unwrap() == rows);
}
