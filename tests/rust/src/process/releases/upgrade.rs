//! The upgrade of a release's store: what refuses it, and kills in its course.

use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use braid::StoreServer;
use braid_kv::{Embedded, EmbeddedSettings, KeyRange, Kv, ScanOptions};
use braid_types::{SystemClock, SystemRandom};
use bytes::Bytes;

use super::{Upgraded, binary, unpack};

const MARKER: &str = "upgrade: ";

fn start_and_fail(data: &Path, options: &[&str], environment: &[(&str, &str)]) -> binary::Ended {
    let up = ["up", "--grpc=127.0.0.1:0", "--http=127.0.0.1:0", "--data", data.to_str().unwrap()];
    binary::run(&[&up, options].concat(), environment)
}

/// Starts servers on the release in `folder`, and kills each after the first step that no earlier one has reported.
pub(super) fn kill_at_each_step(folder: &Path, options: &[&str]) {
    let library = folder.join("kill_at_step.so");
    let source = braid_test_inputs::file("tests/compatibility/releases/kill_at_step.c");
    assert!(
        Command::new("cc")
            .args(["-std=c23", "-shared", "-fPIC", "-o"])
            .args([&library, &source])
            .status()
            .unwrap()
            .success()
    );
    let mut known = String::new();
    while !known.contains("now has data format 6") {
        let environment = [("LD_PRELOAD", library.to_str().unwrap()), ("KNOWN_STEPS", &known)];
        let killed = start_and_fail(&folder.join("data"), options, &environment);
        assert!(killed.code.is_none() && killed.stdout.is_empty(), "{killed:?}");
        known += &killed.stderr[killed.stderr.rfind(MARKER).unwrap()..];
    }
    for step in ["marked the store", "raised the data format", "converted the records", "the reflog"] {
        assert!(known.contains(step), "{known}");
    }
}

/// Stops a server that was started on an upgraded store, and checks that it has not upgraded it again.
pub(super) async fn assert_upgraded_once(upgraded: Upgraded) {
    let records = upgraded.run("audit -o json").ok();
    assert_eq!(records.lines().filter(|record| record.contains("kv.upgrade")).count(), 1);
    let (_, _, log) = upgraded.server.terminate().await;
    assert!(!log.contains(MARKER), "{log}");
}

async fn read_rows(data: &Path) -> Vec<(Bytes, Bytes)> {
    let (file, settings) = (data.join("kv.redb"), EmbeddedSettings::default());
    let kv = Embedded::open(&file, settings, Arc::new(SystemClock), &SystemRandom).unwrap();
    let rows = kv.snapshot().await.unwrap().scan(&KeyRange::all(), ScanOptions::first(100_000)).await;
    kv.close().await;
    rows.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_start_that_fails_and_a_tool_leave_an_older_store_as_it_is() {
    let unpacked = unpack("format-5");
    let (data, other_key) = (unpacked.path().join("data"), "7".repeat(64));
    let before = read_rows(&data).await;
    let store =
        StoreServer::start(&unpacked.path().join("store"), "127.0.0.1:0".parse().unwrap()).await.unwrap();
    let (endpoint, login) = (format!("http://{}", store.address()), store.key());
    let in_s3 = [
        ("AWS_ACCESS_KEY_ID", &*login.access_key_id),
        ("AWS_SECRET_ACCESS_KEY", &*login.secret),
        ("BRAID_S3_ENDPOINT", &*endpoint),
    ];
    let said = ["keeps its older data format", "--storage s3://mistyped/"];
    start_and_fail(&data, &["--storage", "s3://mistyped/"], &in_s3).refused(1, &said);
    let other_bucket = ["--storage", "s3://braid.local/braid"];
    start_and_fail(&data, &[&other_bucket[..], &["--backup-storage", "s3://mistyped/"]].concat(), &in_s3)
        .refused(1, &["--backup-storage s3://mistyped/"]);
    let (objects, away) = (data.join("objects"), unpacked.path().join("objects"));
    std::fs::rename(&objects, &away).unwrap();
    start_and_fail(&data, &[], &[])
        .refused(1, &["keeps its older data format", "repository 'copies' is not found"]);
    std::fs::remove_dir_all(&objects).unwrap();
    std::fs::rename(&away, &objects).unwrap();
    start_and_fail(&data, &[], &[("BRAID_MASTER_KEY", &other_key)])
        .refused(1, &["master key does not match"]);
    let short_key = [("BRAID_FIRST_ACCESS_KEY_ID", "ID"), ("BRAID_FIRST_SECRET_ACCESS_KEY", "short")];
    start_and_fail(&data, &[], &short_key).refused(1, &["BRAID_FIRST_ACCESS_KEY_ID"]);
    for tool in ["create", "reseal"] {
        binary::run(&["key", tool, "--data", data.to_str().unwrap()], &[])
            .refused(1, &["have format 5", "braid kv upgrade"]);
    }
    assert!(read_rows(&data).await == before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upgrade_by_hand_says_what_it_did_and_a_second_one_changes_nothing() {
    let unpacked = unpack("format-1");
    let data = unpacked.path().join("data");
    let upgrade = || binary::run(&["kv", "upgrade", "--data", data.to_str().unwrap()], &[]).ok();
    let said = upgrade();
    assert!(said.contains("from 1 to 6") && said.contains("all repositories (1)"), "{said}");
    for user in ["ada", "admin"] {
        assert!(said.contains(&format!("user '{user}' had full access without a role")), "{said}");
    }
    let rows = read_rows(&data).await;
    let formats: Vec<_> = rows
        .iter()
        .filter(|(key, _)| key[0] == b'r' || key == "ar" || key == "O")
        .map(|(_, row)| row[0])
        .collect();
    assert_eq!(
        formats,
        [2, 5, 5],
        "release 0.6 can read neither the role, nor the revision, nor the repository"
    );
    assert!(upgrade().contains("already has the newest data format"));
    assert!(read_rows(&data).await == rows);
    assert_upgraded_once(Upgraded::open(unpacked.path()).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_reflog_begins_with_the_upgrade_unless_it_has_begun_before() {
    for (name, is_whole) in [("format-1", false), ("release-0.6", true)] {
        let unpacked = unpack(name);
        let upgraded = Upgraded::open(unpacked.path()).await;
        let log = upgraded.run("log -o json braid://lake/main").json();
        let time = log[0]["created_at"].as_str().unwrap().replace(['-', ':'], "");
        let read = upgraded.run(&format!("cat braid://lake/main@..{time}/a.txt"));
        assert_eq!(read.stderr.contains("before the reflog"), !is_whole, "{read:?}");
    }
}
