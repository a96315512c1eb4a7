//! A disk that is full for a while.

use super::{
    compaction::{restless, until},
    disk::{Disk, Plan},
    recovery::{commit, rows},
    workload, *,
};
use futures::future::join_all;
use proptest::prelude::*;

fn full_at(operation: usize) -> Plan {
    Plan { full_at: Some(operation), ..Plan::default() }
}

#[tokio::test]
async fn a_commit_that_waits_for_space_is_visible_only_once_it_is_durable() {
    let disk = Disk::new();
    let store = open_on(&disk).unwrap();
    disk.follow(full_at(0));
    let mut txn = store.begin(Mode::Optimistic).await.unwrap();
    txn.put("key".into(), "value".into());
    assert!(matches!(txn.commit().await, Outcome::Unknown(_)));
    assert!(matches!(store.writable(), Err(KvError::DiskFull { .. })));
    assert!(rows(&store).await.is_empty());

    disk.follow(Plan::default());
    until(|| store.writable().is_ok()).await;
    assert_eq!(rows(&store).await, [("key".into(), "value".into())]);
}

#[tokio::test]
async fn a_sync_that_fails_when_there_is_space_again_halts_the_store() {
    let disk = Disk::new();
    let store = open_on(&disk).unwrap();
    disk.follow(full_at(0));
    workload::run(&store, 0).await;
    disk.follow(Plan { failing_sync: Some(0), ..Plan::default() });
    until(|| matches!(store.writable(), Err(KvError::Halted { .. }))).await;
    assert!(rows(&store).await.is_empty());
}

proptest! {
    #[test]
    fn a_file_with_a_backlog_reads_like_one_without(
        changes in prop::collection::vec((0..200_u64, prop::option::of(prop::collection::vec(any::<u8>(), 1..60))), 1..12),
        first_waiting in 0..12_usize,
        start in 0..200_u64,
        length in 1..100_usize,
    ) {
        let (disk, backlog, model) = (Disk::new(), Backlog::default(), Disk::new().files().0);
        let file = backlog.database(Arc::new(disk.files().0));
        backlog.switch_to_newest_database();
        disk.follow(full_at(first_waiting));
        let both: [&dyn StorageBackend; 2] = [&file, &model];
        for (offset, data) in &changes {
            for file in both {
                data.as_ref().map_or_else(|| file.set_len(*offset), |data| file.write(*offset, data)).unwrap();
            }
        }
        let read = |file: &dyn StorageBackend| {
            let mut out = vec![1; length];
            (file.len().unwrap(), file.read(start, &mut out).is_ok().then_some(out))
        };
        prop_assert_eq!(read(&file), read(&model));
        disk.follow(Plan::default());
        backlog.write_out().unwrap();
        prop_assert_eq!(read(&disk.files().0), read(&model));
    }
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn reads_go_on_and_writes_resume_wherever_the_disk_fills_up() {
        let run = async |operation: usize, compacts: bool| {
            let disk = Disk::new();
            let store = if compacts { restless(&disk) } else { open_on(&disk).unwrap() };
            commit(&store, "first", Some("here")).await;
            disk.follow(full_at(operation));
            let mut told = workload::run(&store, 0).await;
            let was_refusing = store.writable().is_err();
            workload::check(&store, &told).await.unwrap();
            workload::check(&open_on(&disk.after_power_loss(1)).unwrap(), &told).await.unwrap();

            disk.follow(Plan::default());
            until(|| store.writable().is_ok()).await;
            told.extend(workload::run(&store, 1).await);
            until(|| store.writable().is_ok()).await;
            workload::check(&store, &told).await.unwrap();
            workload::assert_writable(&store, &told).await;
            assert_eq!(rows(&open_on(&disk.after_power_loss(2)).unwrap()).await, rows(&store).await);
            was_refusing
        };
        for compacts in [false, true] {
            let refusing = join_all((0..40).map(|step| run(step * 2, compacts))).await;
            assert!(refusing.into_iter().filter(|was| *was).count() > 10);
        }
    }
}
