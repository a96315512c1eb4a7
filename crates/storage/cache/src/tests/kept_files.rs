//! Tests of a worker's file cache, in memory and on disk.

use std::fs;
use std::path::Path;
use std::sync::mpsc;
use std::time::Duration;

use braid_objects::ByteRange;
use braid_tree::{FileId, Record, TreeError, TreeFormat, Value};
use braid_types::{Random, RangeId, SeededRandom};
use bytes::Bytes;
use futures::executor::block_on;
use tokio::runtime::Runtime;

use super::support::*;
use crate::{FileCache, FileCacheOptions, Use};

const MEMORY: usize = 1 << 20;
const DISK: usize = 64 << 20;

async fn open(folder: &Path) -> FileCache {
    let disk = Some((folder.to_owned(), DISK));
    FileCache::open(FileCacheOptions { memory_bytes: MEMORY, disk }).await.unwrap()
}

async fn read_all(room: &Room, cache: &FileCache, ranges: &[RangeId], used: Use) {
    for id in ranges {
        let file = FileId::from(*id);
        assert_eq!(cache.read(&room.cache(), file, used).await.unwrap(), room.file(file).await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn files_are_there_again_after_a_restart() {
    let (room, folder) = (Room::new().await, tempfile::tempdir().unwrap());
    let ranges = room.ranges().await;
    let cache = open(folder.path()).await;
    read_all(&room, &cache, &ranges, Use::Lookup).await;
    let again = FileCacheOptions { memory_bytes: MEMORY, disk: Some((folder.path().to_owned(), DISK)) };
    assert!(
        FileCache::open(again).await.unwrap_err().to_string().contains("another worker uses this folder")
    );
    cache.close().await;
    drop(cache);
    let cache = open(folder.path()).await;
    let before = room.gets();
    read_all(&room, &cache, &ranges, Use::Lookup).await;
    assert_eq!(room.gets() - before, ranges.len() as u64, "only the comparisons");
    let figures = cache.figures().await;
    assert_eq!((figures.from_disk + figures.from_memory, figures.from_store), (ranges.len() as u64, 0));
    assert!((1..=MEMORY as u64).contains(&figures.memory_bytes), "{figures:?}");
    assert!((1..=DISK as u64 + 4096).contains(&figures.disk_bytes), "{figures:?}");
    assert_eq!((figures.memory_limit, figures.disk_limit), (MEMORY as u64, DISK as u64));
}

#[test]
fn a_runtime_that_shuts_down_causes_no_deadlock() {
    let folder = tempfile::tempdir().unwrap();
    for disk in [None, Some((folder.path().to_owned(), DISK))] {
        let runtime = Runtime::new().unwrap();
        let room = runtime.block_on(Room::new());
        let (file, trees) = (runtime.block_on(room.ranges())[0].into(), room.cache());
        let cache =
            runtime.block_on(FileCache::open(FileCacheOptions { memory_bytes: MEMORY, disk })).unwrap();
        let (stopped, (done, wait)) = (runtime.handle().clone(), mpsc::channel());
        drop(runtime);
        std::thread::spawn(move || {
            let _entered = stopped.enter();
            done.send(block_on(cache.read(&trees, file, Use::Lookup))).unwrap();
        });
        let read = wait.recv_timeout(Duration::from_secs(60)).expect("the read ends");
        assert!(read.unwrap_err().to_string().contains("interrupted"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_disk_costs_requests_and_nothing_else() {
    let (room, folder) = (Room::new().await, tempfile::tempdir().unwrap());
    let ranges = room.ranges().await;
    let cache = open(folder.path()).await;
    read_all(&room, &cache, &ranges, Use::Lookup).await;
    cache.close().await;
    drop(cache);
    for entry in fs::read_dir(folder.path()).unwrap() {
        let path = entry.unwrap().path();
        let mut content = fs::read(&path).unwrap();
        content.iter_mut().step_by(97).for_each(|byte| *byte ^= 0x55);
        fs::write(&path, content).unwrap();
    }
    read_all(&room, &open(folder.path()).await, &ranges, Use::Lookup).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_disk_is_not_written_to_until_it_has_space_again() {
    let (room, folder) = (Room::new().await, tempfile::tempdir().unwrap());
    let ranges = room.ranges().await;
    let (while_full, later) = ranges.split_at(1);
    let options = FileCacheOptions { memory_bytes: MEMORY, disk: Some((folder.path().to_owned(), DISK)) };
    let free_bytes = |folder: &Path| Ok(if folder.join("freed").exists() { u64::MAX } else { 4096 });
    let cache = FileCache::open_with(options, free_bytes).await.unwrap();
    for _ in 0..2 {
        read_all(&room, &cache, while_full, Use::Lookup).await;
    }
    assert_eq!(cache.figures().await.from_store, 1, "the memory is still used");
    fs::write(folder.path().join("freed"), "").unwrap();
    read_all(&room, &cache, later, Use::Lookup).await;
    cache.close().await;
    drop(cache);
    let cache = open(folder.path()).await;
    read_all(&room, &cache, later, Use::Lookup).await;
    assert_eq!(cache.figures().await.from_store, 0);
    read_all(&room, &cache, while_full, Use::Lookup).await;
    assert_eq!(cache.figures().await.from_store, 1);
}

#[tokio::test]
async fn content_of_another_name_is_not_kept() {
    let room = Room::new().await;
    let ranges = room.ranges().await;
    let cache = FileCache::open(FileCacheOptions { memory_bytes: MEMORY, disk: None }).await.unwrap();
    let other = room.file(ranges[1]).await;
    cache.keep(ranges[0].into(), other).await.unwrap_err();
    read_all(&room, &cache, &ranges, Use::Scan).await;
}

#[tokio::test]
async fn a_scan_does_not_push_out_what_is_read_often() {
    let value = Value::framed(&[7; 32], b"data");
    let records =
        (0..8_000).map(|number| Record { key: format!("{number:04}").into(), value: value.clone() });
    let room = Room::of(&small_format(), records.collect()).await;
    let ranges = room.ranges().await;
    let mut bytes = 0;
    for id in &ranges {
        bytes += room.file(*id).await.len();
    }
    let cache = FileCache::open(FileCacheOptions { memory_bytes: bytes / 2, disk: None }).await.unwrap();
    let hot = &ranges[..ranges.len() / 20];
    for _ in 0..20 {
        read_all(&room, &cache, hot, Use::Lookup).await;
    }
    read_all(&room, &cache, &ranges, Use::Scan).await;
    let before = room.gets();
    read_all(&room, &cache, hot, Use::Lookup).await;
    let compared = hot.len() as u64;
    let pushed_out = room.gets() - before - compared;
    assert!(pushed_out * 10 <= compared, "{pushed_out} of {compared}");
}

/// Creates a tree with one range of nearly incompressible blocks.
async fn large_range() -> (Room, RangeId, Bytes) {
    let random: &dyn Random = &SeededRandom::new(1);
    let record = |number| {
        let (identity, data): ([u8; 32], [u8; 96]) = (random.bytes(), random.bytes());
        Record { key: format!("{number:06}").into(), value: Value::framed(&identity, &data) }
    };
    let format = TreeFormat::version(1).unwrap();
    let room = Room::of(&format, (0..5_000).map(record).collect()).await;
    let range = room.ranges().await[0];
    let file = room.file(range).await;
    assert!(file.len() > 400 << 10, "{}", file.len());
    (room, range, file)
}

async fn in_memory(memory_bytes: usize) -> FileCache {
    FileCache::open(FileCacheOptions { memory_bytes, disk: None }).await.unwrap()
}

#[tokio::test]
async fn any_part_of_a_range_is_that_of_its_file() {
    let (room, range, file) = large_range().await;
    let len = file.len() as u64;
    let (with_room, without) = (in_memory(8 << 20).await, in_memory(200 << 10).await);
    let random: &dyn Random = &SeededRandom::new(2);
    let offset = || u64::from(u32::from_be_bytes(random.bytes())) % len;
    let some = (0..200).map(|_| {
        let (a, b) = (offset(), offset());
        ByteRange::Span(a.min(b), a.max(b) + 1)
    });
    let ends = [1, 4 << 10, 64 << 10, 65 << 10, len, len + 1].map(ByteRange::Last);
    let others = [ByteRange::From(0), ByteRange::From(len - 1), ByteRange::Span(len - 1, len + 9)];
    for part in ends.into_iter().chain(others).chain(some) {
        let expected = part.within(len).map(|span| file.slice(span.start as usize..span.end as usize));
        for cache in [&with_room, &without] {
            let found = cache.read_part(&room.cache(), range.into(), part).await.unwrap();
            assert!(found == expected, "{part:?}");
        }
    }
    for cache in [&with_room, &without] {
        assert_eq!(cache.read_part(&room.cache(), range.into(), ByteRange::From(len)).await, Ok(None));
        assert_eq!(cache.read(&room.cache(), range.into(), Use::Scan).await.unwrap(), file);
    }
}

/// While there is space, one read of a file serves all requests for it.
#[tokio::test]
async fn a_cache_without_room_reads_what_is_asked_for_only() {
    let (room, range, file) = large_range().await;
    let parts = || (0..20).map(|part| ByteRange::Span(part * 20_000, part * 20_000 + 1));
    let cost = async |cache: &FileCache| {
        let trees = room.cache();
        cache.read_part(&trees, range.into(), ByteRange::Last(1)).await.unwrap();
        let before = room.requests.counts();
        for part in parts() {
            cache.read_part(&trees, range.into(), part).await.unwrap().unwrap();
        }
        room.since(&before)
    };
    let with_room = in_memory(8 << 20).await;
    assert_eq!(cost(&with_room).await.gets, 0);
    let without = in_memory(file.len() / 2).await;
    let cost = cost(&without).await;
    assert!((1..=20).contains(&cost.gets), "{cost:?}");
    assert!(cost.read < cost.gets * (40 << 10), "{cost:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_piece_is_read_again() {
    let (room, range, file) = large_range().await;
    let cache = in_memory(file.len() / 2).await;
    let trees = room.cache();
    cache.read_part(&trees, range.into(), ByteRange::Last(1)).await.unwrap();
    let mut damaged = file.to_vec();
    damaged[50_000..90_000].fill(0x55);
    room.set_file(range, damaged.into()).await;
    let part = ByteRange::Span(60_000, 60_100);
    assert!(matches!(cache.read_part(&trees, range.into(), part).await, Err(TreeError::Corrupt { .. })));
    room.set_file(range, file.clone()).await;
    assert_eq!(cache.read_part(&trees, range.into(), part).await, Ok(Some(file.slice(60_000..60_100))));
}
