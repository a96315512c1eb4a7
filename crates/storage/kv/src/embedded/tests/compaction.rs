//! A file that shrinks while it is read and written, and loses power.

use super::{
    disk::{Disk, Plan},
    recovery::{commit, rows},
    workload, *,
};
use crate::ScanOptions;
use std::{collections::BTreeMap, fs, os::unix::fs::PermissionsExt};

const SPARE: u64 = 2 << 20;
const ROWS: usize = 8_000;

/// Opens a store that is compacted after every few commits, in slices of a few rows.
pub(super) fn restless(disk: &Disk) -> Embedded {
    let settings = EmbeddedSettings { spare_bytes: 128 << 10, ..settings() };
    let folder = Some(Box::new(disk.clone()) as Box<dyn Folder>);
    let place =
        StoreFileInfo { name: "disk".to_owned(), length: Box::new(|| 0), folder, accepts_loss: false };
    Embedded::open_at(disk.files(), place, settings, clock(), &SeededRandom::new(1)).unwrap()
}

fn open(path: &Path, spare_bytes: u64) -> Embedded {
    Embedded::open(path, EmbeddedSettings { spare_bytes, ..settings() }, clock(), &SeededRandom::new(1))
        .unwrap()
}

/// Writes 16 MB under `staged/`, and one other row.
async fn fill(store: &Embedded) {
    commit(store, "kept", Some("here")).await;
    for first in (0..ROWS).step_by(400) {
        let mut txn = store.begin(Mode::Optimistic).await.unwrap();
        (first..first + 400).for_each(|row| txn.put(format!("staged/{row:05}").into(), vec![7; 2000].into()));
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    }
}

pub(super) async fn until(is_done: impl Fn() -> bool) {
    let waiting = async {
        while !is_done() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), waiting).await.expect("the condition holds in time");
}

#[tokio::test]
async fn space_comes_back_while_older_snapshots_are_read() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("store");
    let store = open(&path, SPARE);
    fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
    fill(&store).await;
    let (id, before) = (store.store_id(), store.snapshot().await.unwrap());
    assert!(store.0.shared.file_length() > 16_000_000);
    store.destroy(KeyRange::prefix(b"staged/")).await.unwrap();
    until(|| store.0.shared.file_length() < 2 * SPARE).await;

    commit(&store, "later", Some("too")).await;
    assert_eq!(before.scan(&KeyRange::all(), ScanOptions::first(2 * ROWS)).await.unwrap().len(), ROWS + 1);
    assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
    let second = Embedded::open(&path, settings(), clock(), &SeededRandom::new(2));
    assert!(matches!(second, Err(KvError::InUse { .. })), "{second:?}");
    drop(store);
    let store = open(&path, SPARE);
    assert_eq!(store.store_id(), id);
    assert_eq!(rows(&store).await, [("kept".into(), "here".into()), ("later".into(), "too".into())]);
}

#[tokio::test]
async fn a_long_file_behind_a_link_shrinks_after_a_start_without_any_commit() {
    let directory = tempfile::tempdir().unwrap();
    let [path, link] = ["store", "link"].map(|name| directory.path().join(name));
    let store = open(&path, u64::MAX);
    fill(&store).await;
    let reading = store.snapshot().await.unwrap();
    store.destroy(KeyRange::prefix(b"staged/")).await.unwrap();
    drop((store, reading));
    assert!(fs::metadata(&path).unwrap().len() > 2 * SPARE);

    std::os::unix::fs::symlink(&path, &link).unwrap();
    fs::write(file::name_while_new(&path), "left by a crash").unwrap();
    let store = open(&link, SPARE);
    until(|| fs::metadata(&path).unwrap().len() < 2 * SPARE).await;
    assert!(link.is_symlink());
    assert_eq!(rows(&store).await, [("kept".into(), "here".into())]);
}

#[tokio::test]
async fn a_copy_that_cannot_be_made_does_not_stop_the_store() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("store");
    fs::create_dir(file::name_while_new(&path)).unwrap();
    let first = directory.path().join("first");
    drop(open(&first, SPARE));
    fs::rename(first, &path).unwrap();
    let store = open(&path, SPARE);
    fill(&store).await;
    store.destroy(KeyRange::prefix(b"staged/")).await.unwrap();
    commit(&store, "kept", Some("still")).await;
    assert_eq!(rows(&store).await, [("kept".into(), "still".into())]);
}

#[tokio::test]
async fn changes_during_a_copy_are_in_it() {
    let (disk, random) = (Disk::new(), SeededRandom::new(7));
    let number = || u16::from_be_bytes((&random as &dyn Random).bytes());
    let (store, mut model) = (restless(&disk), BTreeMap::new());
    for round in 0..200_u8 {
        let mut txn = store.begin(Mode::Optimistic).await.unwrap();
        for key in (0..12).map(|_| Bytes::from(format!("{:03}", number() % 100))) {
            if number() % 3 == 0 {
                model.remove(&key);
                txn.delete(key);
            } else {
                model.insert(key.clone(), Bytes::from(vec![round; 500]));
                txn.put(key, vec![round; 500].into());
            }
        }
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        assert!(rows(&store).await.into_iter().eq(model.clone()), "round {round}");
    }
    assert!(disk.copies() > 5, "{} copies", disk.copies());
    assert!(rows(&open_on(&disk.after_power_loss(0)).unwrap()).await.into_iter().eq(model));
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_fault_during_a_compaction_loses_nothing() {
        let run = async |plan| {
            let disk = Disk::new();
            let store = restless(&disk);
            // The first compaction is over when a commit is answered.
            commit(&store, "first", Some("here")).await;
            disk.follow(plan);
            let mut told = workload::run(&store, 0).await;
            until(|| disk.copies() > 1 || disk.has_failed()).await;
            let steps = (disk.operations(), disk.syncs());
            told.extend(workload::run(&store, 1).await);
            drop(store);
            (disk, told, steps)
        };
        // Every step around the copy's renaming, and some of those before.
        let (_, _, (operations, syncs)) = run(Plan::default()).await;
        let steps = (0..operations + 8).filter(|at| at % 5 == 0 || at + 24 > operations);
        let power_losses = steps.map(|at| Plan { power_off_at: Some(at), ..Plan::default() });
        let failed_syncs = (0..syncs + 2).map(|at| Plan { failing_sync: Some(at), ..Plan::default() });
        for (seed, plan) in (0..).zip(power_losses.chain(failed_syncs)) {
            let (disk, told, _) = run(plan).await;
            let store =
                open_on(&disk.after_power_loss(seed)).unwrap_or_else(|error| panic!("{plan:?}: {error}"));
            workload::check(&store, &told).await.unwrap_or_else(|wrong| panic!("{plan:?}: {wrong}"));
            workload::assert_writable(&store, &told).await;
        }
    }
}
