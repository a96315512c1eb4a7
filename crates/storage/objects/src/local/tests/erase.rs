//! Erasing leaves no bytes in any file, whatever interrupts it.

use std::os::unix::fs::MetadataExt;
use std::sync::Arc;

use bytes::Bytes;

use super::bucket;
use crate::testing::{Lossy, clock};
use crate::{LocalStore, ObjectStore, PartPlace, PutOptions, Source};

const SECRET: &str = "planted secret";
const SMALL: usize = 100;

async fn put(objects: &dyn ObjectStore, key: &str, body: &str) {
    objects.put(key, body.to_owned().into(), PutOptions::default()).await.unwrap();
}

/// Returns a store, and the keys that have or had the secret.
async fn planted(disk: &Lossy) -> (Arc<LocalStore>, [String; 5]) {
    let store = disk.store(clock(), SMALL);
    let objects = bucket(&store);
    put(&*objects, "kept", "small").await;
    put(&*objects, "kept-large", &"x".repeat(2 * SMALL)).await;
    put(&*objects, "large", &SECRET.repeat(SMALL)).await;
    put(&*objects, "small", SECRET).await;
    put(&*objects, "deleted", SECRET).await;
    objects.copy("large", "copy", None).await.unwrap();
    let upload = objects.start_upload("unfinished", None).await.unwrap();
    let part = PartPlace { key: "unfinished", upload: &upload, number: 1 };
    objects.put_part(part, Source::from(Bytes::from_static(SECRET.as_bytes()))).await.unwrap();
    objects.delete("deleted").await.unwrap();
    (store, ["large", "small", "deleted", "copy", "unfinished"].map(str::to_owned))
}

/// Erases, and checks the disk as it is and as a crash would leave it.
async fn assert_erases(disk: &Lossy, store: &Arc<LocalStore>, keys: &[String]) {
    assert_eq!(bucket(store).erase(keys).await, Ok(vec![]));
    let crashed = disk.after_crash();
    assert!(!disk.contains(SECRET.as_bytes()));
    assert!(!crashed.contains(SECRET.as_bytes()));
    assert_eq!(bucket(store).get("kept", None).await.unwrap(), "small");
    assert_eq!(bucket(store).get("kept-large", None).await.unwrap().len(), 2 * SMALL);
}

#[tokio::test]
async fn neither_an_earlier_deletion_nor_a_slow_reader_keeps_bytes() {
    let disk = Lossy::default();
    let (store, keys) = planted(&disk).await;
    let _reader = store.content("braid.local", "large").unwrap();
    put(&*bucket(&store), "other", &"y".repeat(2 * SMALL)).await;
    let other_reader = store.content("braid.local", "other").unwrap();
    bucket(&store).delete("other").await.unwrap();
    bucket(&store).delete_many(&keys).await.unwrap();
    assert!(disk.contains(SECRET.as_bytes()));
    assert_erases(&disk, &store, &keys).await;
    assert_eq!(other_reader.read(0..2).await.unwrap(), "yy");
}

#[tokio::test]
async fn the_index_is_rewritten_only_for_small_content_and_stays_whole_and_locked() {
    let folder = tempfile::tempdir().unwrap();
    let index = folder.path().join("index.redb");
    let inode = || index.metadata().unwrap().ino();
    let store = LocalStore::open(folder.path(), clock()).unwrap();
    let objects = bucket(&store);
    put(&*objects, "small", SECRET).await;
    for key in ["large", "kept"] {
        put(&*objects, key, &"x".repeat(5000)).await;
    }
    let upload = objects.start_upload("parts", None).await.unwrap();
    let part = PartPlace { key: "parts", upload: &upload, number: 1 };
    let etag = objects.put_part(part, Source::from(Bytes::from_static(b"part"))).await.unwrap().etag;
    for (key, is_rewritten) in [("large", false), ("small", true), ("small", false)] {
        let before = inode();
        objects.erase(&[key.to_owned()]).await.unwrap();
        assert_eq!(inode() != before, is_rewritten, "{key}");
    }
    assert_eq!(memchr::memmem::find(&std::fs::read(&index).unwrap(), SECRET.as_bytes()), None);
    assert!(LocalStore::open(folder.path(), clock()).is_err());
    objects.complete_upload("parts", &upload, &[(1, etag)]).await.unwrap();

    drop((objects, store));
    let store = LocalStore::open(folder.path(), clock()).unwrap();
    store.settled().await;
    assert_eq!(bucket(&store).get("kept", None).await.unwrap().len(), 5000);
    assert_eq!(bucket(&store).get("parts", None).await.unwrap(), "part");
}

mod long {
    use super::*;

    #[tokio::test]
    async fn a_second_try_finishes_what_a_crash_or_a_failing_disk_interrupted() {
        for changes in (0..).step_by(4) {
            let disk = Lossy::default();
            let (store, keys) = planted(&disk).await;
            // The first flush syncs every folder, which would only make for more rounds.
            store.pins.flush().await.unwrap();
            disk.die_after(changes);
            let is_done = bucket(&store).erase(&keys).await.is_ok();
            let crashed = disk.after_crash();
            assert_erases(&crashed, &crashed.store(clock(), SMALL), &keys).await;
            disk.revive();
            assert_erases(&disk, &store, &keys).await;
            if is_done {
                break;
            }
        }
    }
}
