//! Power loss at any moment, and process crashes.

use super::{
    disk::{Disk, Plan},
    workload::{self, ReportedOutcome},
    *,
};
use bytes::Bytes;
use std::{
    io::{self, BufRead, BufReader, Write},
    process::{Command, Stdio},
};

const SEEDS: u64 = 150;

/// Runs the workload on a new disk with these faults; returns the disk and the reported outcomes.
async fn run_workload(plan: Plan) -> (Disk, Vec<ReportedOutcome>) {
    let disk = Disk::new();
    let store = open_on(&disk).unwrap();
    disk.follow(plan);
    let told = workload::run(&store, 0).await;
    drop(store);
    (disk, told)
}

/// Returns the number of disk operations in a fault-free workload.
async fn operations() -> u64 {
    let disk = Disk::new();
    let store = open_on(&disk).unwrap();
    disk.follow(Plan::default());
    workload::run(&store, 0).await;
    disk.operations() as u64
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_transactions_survive_and_others_are_whole_or_absent() {
    let operations = operations().await;
    let mut committed = 0;
    for seed in 0..SEEDS {
        let at = usize::try_from(seed * operations / SEEDS).unwrap();
        let (disk, told) = run_workload(Plan { power_off_at: Some(at), ..Plan::default() }).await;
        let store =
            open_on(&disk.after_power_loss(seed)).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        workload::check(&store, &told).await.unwrap_or_else(|wrong| panic!("seed {seed}: {wrong}"));
        workload::assert_writable(&store, &told).await;
        committed += usize::from(workload::any(&told, |outcome| matches!(outcome, Outcome::Committed(_))));
    }
    assert!(committed > 20, "most runs got as far as a commit, not {committed}");
}

/// Shows that the test above would fail if commits were not synced.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_syncs_acknowledged_transactions_are_lost() {
    let (disk, told) = run_workload(Plan { lies: true, ..Plan::default() }).await;
    // With only some of the writes, redb would follow pointers into arbitrary bytes, which can abort the process.
    let store = open_on(&disk.without_unsynced_writes()).unwrap();
    assert!(workload::check(&store, &told).await.is_err(), "a disk that never syncs went unnoticed");
}

const CHILD_STORE: &str = "BRAID_KV_TEST_STORE";

/// The body of the process that `a_killed_process_loses_nothing` kills; on its own it does nothing.
#[tokio::test]
async fn child_that_writes_until_killed() {
    let Some(path) = std::env::var_os(CHILD_STORE) else { return };
    let store = Embedded::open(Path::new(&path), settings(), clock(), &SeededRandom::new(1)).unwrap();
    for number in 0u32.. {
        let mut txn = store.begin(Mode::Optimistic).await.unwrap();
        txn.put(Bytes::from(format!("{number:08}")), Bytes::from_static(b"here"));
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        // Not `println`: the test harness captures that.
        writeln!(io::stdout(), "committed {number}").unwrap();
    }
}

#[tokio::test]
async fn a_killed_process_loses_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("store");
    let mut child = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "--nocapture", "embedded::tests::crash::child_that_writes_until_killed"])
        .env(CHILD_STORE, &path)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
    let committed = lines.filter_map(|line| line.rsplit_once("committed ")?.1.parse::<u32>().ok());
    let last = committed.take(30).last().expect("the child commits");
    child.kill().unwrap();
    child.wait().unwrap();

    let store = Embedded::open(&path, settings(), clock(), &SeededRandom::new(2)).unwrap();
    let snapshot = store.snapshot().await.unwrap();
    for number in 0..=last {
        let value = snapshot.get(format!("{number:08}").as_bytes()).await.unwrap();
        assert_eq!(value, Some(Bytes::from_static(b"here")), "{number} of {last}");
    }
}
