//! What one worker keeps, and what it asks of the object store.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use braid_cache::DataObject;
use braid_objects::{Failure, Operation};
use braid_types::integrity::Recorded;
use braid_types::{AddressType, ChecksumSource, Entry, Time};
use bytes::Bytes;
use futures::future::join_all;
use tempfile::TempDir;
use tokio::io::AsyncReadExt;

use crate::support::*;

#[tokio::test]
async fn readers_share_one_fetch_and_later_ones_need_none_also_after_a_restart() {
    let (lake, data) = (Lake::new(), content(8 * MIB));
    let (worker, object) = (lake.worker().await, lake.put("a", &data).await);
    let url = lake.download_url(&worker, &object);
    for answer in join_all((0..8).map(|_| get(&url))).await {
        answer.assert_is(200, &data);
    }
    assert_eq!(lake.gets(), 1);
    let folder = Arc::clone(&worker.folder);
    drop(worker);
    let worker = lake.worker_with(folder, Some(64 * MIB), None).await;
    get(&lake.open_url(&worker, &object)).await.assert_is(200, &data);
    assert_eq!(lake.gets(), 1);
}

#[tokio::test]
async fn only_missing_blocks_are_fetched_in_growing_pieces() {
    let (lake, data) = (Lake::new(), content(24 * MIB));
    let worker = lake.worker().await;
    let url = lake.open_url(&worker, &lake.put("a", &data).await);
    get(&format!("{url}&offset={}", 24 * MIB - 8)).await.assert_is(200, &data[24 * MIB - 8..]);
    assert_eq!((lake.gets(), lake.requests.counts().read), (2, 2 * MIB as u64 + 2));
    get(&url).await.assert_is(200, &data);
    assert_eq!(
        (lake.gets(), lake.requests.counts().read),
        (2 * 7, 48 * MIB as u64 + 2 * 7),
        "1, 1, 1, 2, 4, 8, 7, and each again with two more bytes"
    );
}

#[tokio::test]
async fn a_reader_that_stalls_does_not_make_the_whole_file_come() {
    let (lake, data) = (Lake::new(), content(120 * MIB));
    let worker = lake.worker().await;
    let url = lake.open_url(&worker, &lake.put("a", &data).await);
    let mut stalled = send("GET", &url, "").await;
    stalled.read_exact(&mut [0; 1000]).await.unwrap();
    tokio::time::sleep(Duration::from_secs(1)).await;
    // Each piece takes two requests, of which the second reads two more bytes.
    assert!(lake.requests.counts().read <= 2 * 64 * MIB as u64 + lake.gets());
}

#[tokio::test]
async fn a_damaged_block_is_fetched_again() {
    let (lake, data) = (Lake::new(), content(2 * MIB));
    let worker = lake.worker().await;
    let url = lake.download_url(&worker, &lake.put("a", &data).await);
    get(&url).await.assert_is(200, &data);
    let files = worker.files();
    let whole = fs::read(&files[0]).unwrap();
    let mut flipped = whole.clone();
    flipped[5000] ^= 1;
    let of_another_block = fs::read(&files[1]).unwrap();
    for damaged in
        [Some(flipped), Some(whole[..MIB].to_vec()), Some(Vec::new()), Some(of_another_block), None]
    {
        match damaged {
            Some(damaged) => fs::write(&files[0], damaged).unwrap(),
            None => fs::remove_file(&files[0]).unwrap(),
        }
        let before = lake.gets();
        for _ in 0..2 {
            get(&url).await.assert_is(200, &data);
            assert_eq!(lake.gets(), before + 2);
        }
    }
}

#[tokio::test]
async fn a_bit_that_flips_on_the_way_from_the_store_is_neither_served_nor_kept() {
    for (size, responses) in [(1000, 1), (9 * MIB, 1), (1000, 2), (9 * MIB, 2)] {
        let (lake, data) = (Lake::new(), content(size));
        let worker = lake.worker().await;
        let url = lake.download_url(&worker, &lake.put("a", &data).await);
        lake.store.fail(Operation::Get, responses, Failure::FlippedBit);
        for _ in 0..2 {
            get(&url).await.assert_is(200, &data);
        }
    }
}

#[tokio::test]
async fn a_cache_whose_folder_was_removed_fills_again() {
    let (lake, data) = (Lake::new(), content(2 * MIB));
    let worker = lake.worker().await;
    fs::remove_dir_all(worker.folder.path()).unwrap();
    get(&lake.download_url(&worker, &lake.put("a", &data).await)).await.assert_is(200, &data);
    assert_eq!(worker.files().len(), 2);
}

#[tokio::test]
async fn a_disk_that_takes_nothing_costs_only_time() {
    let (lake, data) = (Lake::new(), content(2 * MIB));
    let (worker, object) = (lake.worker().await, lake.put("a", &data).await);
    for shard in
        fs::read_dir(worker.folder.path()).unwrap().map(|entry| entry.unwrap().path()).collect::<Vec<_>>()
    {
        fs::remove_dir(&shard).and_then(|()| fs::write(&shard, "")).unwrap();
    }
    get(&lake.download_url(&worker, &object)).await.assert_is(200, &data);
    assert!(!node(&[&worker]).await.warm(&object, 0..2).await.unwrap().are_kept);
}

#[tokio::test]
async fn a_scan_leaves_the_hot_set_and_the_disk_within_its_limit() {
    let (lake, hot, scan) = (Lake::new(), content(8 * MIB), content(48 * MIB));
    let worker = lake.worker_with(Arc::new(TempDir::new().unwrap()), Some(16 * MIB), None).await;
    let hot_url = lake.open_url(&worker, &lake.put("hot", &hot).await);
    let scan_url = lake.open_url(&worker, &lake.put("scan", &scan).await);
    for (url, data) in [(&hot_url, &hot), (&hot_url, &hot), (&scan_url, &scan)] {
        get(url).await.assert_is(200, data);
        lake.clock.advance(Duration::from_secs(60));
    }
    let before = lake.gets();
    get(&hot_url).await.assert_is(200, &hot);
    assert_eq!(lake.gets(), before);
    let bytes =
        |worker: &Worker| worker.files().iter().map(|file| file.metadata().unwrap().len()).sum::<u64>();
    assert!(bytes(&worker) <= 16 * MIB as u64);
    let folder = Arc::clone(&worker.folder);
    drop(worker);
    assert!(bytes(&lake.worker_with(folder, Some(4 * MIB), None).await) <= 4 * MIB as u64);
}

#[tokio::test]
async fn an_address_that_is_overwritten_never_gives_another_version() {
    let (lake, old, new) = (Lake::new(), content(2 * MIB), Bytes::from(vec![1; 2 * MIB]));
    let worker = lake.worker().await;
    let imported = |object| lake.open_url(&worker, &DataObject { is_own: false, ..object });
    let old_url = imported(lake.put("a", &old).await);
    get(&format!("{old_url}&length=9")).await.assert_is(200, &old[..9]);
    lake.clock.advance(Duration::from_secs(5));
    get(&imported(lake.put("a", &new).await)).await.assert_is(200, &new);
    get(&format!("{old_url}&length=9")).await.assert_is(200, &old[..9]);
    assert_eq!(get(&format!("{old_url}&offset={MIB}")).await.exception().0, 412);
}

#[tokio::test]
async fn data_that_cannot_be_told_from_another_version_is_not_kept() {
    let (lake, data) = (Lake::new(), content(100));
    let (worker, object) = (lake.worker().await, lake.put("a", &data).await);
    let (checksum, modified) = (format!("{}-2", "0".repeat(32)), object.modified + 5);
    let linked = DataObject { is_own: false, checksum, modified, ..object.clone() };
    get(&lake.download_url(&worker, &linked)).await.assert_is(200, &data);
    let shorter = DataObject { size: 99, ..object };
    assert_eq!(get(&lake.download_url(&worker, &shorter)).await.status, 500);
    assert!(worker.files().is_empty());
}

#[tokio::test]
async fn data_that_is_damaged_in_the_store_is_refused_until_it_is_repaired() {
    for size in [1000, 9 * MIB] {
        let (lake, data) = (Lake::new(), content(size));
        let worker = lake.worker().await;
        let url = lake.open_url(&worker, &lake.put("a", &data).await);
        lake.put("a", &Bytes::from(vec![1; size])).await;
        assert_eq!(get(&url).await.status, 500);
        assert!(worker.files().is_empty());
        lake.put("a", &data).await;
        get(&url).await.assert_is(200, &data);
    }
}

#[tokio::test]
async fn another_etag_is_accepted_only_in_a_known_copy_of_the_storage() {
    let (lake, data) = (Lake::new(), content(100));
    let (worker, DataObject { address, size, modified, .. }) =
        (lake.worker().await, lake.put("a", &data).await);
    for (copied_until, status) in [(None, 500), (Some(modified - 1), 500), (Some(modified), 200)] {
        let (address, checksum) = (address.clone(), format!("{}-2", "0".repeat(32)));
        let recorded = Recorded {
            address,
            size,
            checksum,
            checksum_source: ChecksumSource::Unknown,
            modified: modified + 60,
            is_own: true,
            copied_until,
        };
        assert_eq!(get(&lake.download_url(&worker, &DataObject::of(recorded).unwrap())).await.status, status);
    }
}

#[tokio::test]
async fn an_entry_that_has_the_etag_of_its_store_is_held_to_it_whatever_its_time() {
    let lake = Lake::new();
    let (worker, DataObject { address, size, modified, .. }) =
        (lake.worker().await, lake.put("a", &content(100)).await);
    let recorded = |checksum_source| Recorded {
        address: address.clone(),
        size,
        checksum: format!("{}-2", "0".repeat(32)),
        checksum_source,
        modified: modified + 60,
        is_own: false,
        copied_until: None,
    };
    let imported = DataObject::of(recorded(ChecksumSource::Store)).unwrap();
    assert_eq!(get(&lake.download_url(&worker, &imported)).await.status, 412);
    assert_eq!(DataObject::of(recorded(ChecksumSource::Caller { store_etag: "other".to_owned() })), None);
}

#[test]
fn empty_inline_and_untagged_objects_are_not_cached() {
    let of = |address: &str, size, checksum: &str| {
        let entry = Entry {
            address: address.to_owned(),
            address_type: AddressType::Full,
            size,
            checksum: checksum.to_owned(),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: std::collections::BTreeMap::new(),
            mtime: Time::from_seconds(0),
        };
        DataObject::of(Recorded::of(&entry, "s3://lake/one")).map(|object| object.is_own)
    };
    let tag = "a".repeat(32);
    assert_eq!(of("s3://lake/one/a", 1, "any"), Some(true));
    assert_eq!(of("s3://lake/one-more/a", 1, &tag), Some(false));
    assert_eq!(of("s3://lake/one-more/a", 1, "any"), None);
    assert_eq!(of("s3://lake/one/a", 0, &tag), None);
    assert_eq!(of("data:;base64,YQ==", 1, &tag), None);
}
