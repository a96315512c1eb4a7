mod sealing;
mod tampering;

use std::sync::Arc;
use std::time::Duration;

use braid_auth::{Keys, MasterKey};
use braid_kv::{Kv, Memory, MemorySettings};
use braid_types::{Clock, ManualClock, SeededRandom, Time};
use futures::TryStreamExt;

use self::sealing::Files;
use crate::{AuditLog, Filter, Priority, Record, Target};

fn nodes() -> (Arc<ManualClock>, [AuditLog; 2]) {
    let clock = Arc::new(ManualClock::at(Time::from_seconds(1000)));
    let kv: Arc<dyn Kv> = Arc::new(Memory::new(MemorySettings::default(), clock.clone()));
    let logs = [1, 2].map(|seed| AuditLog::new(kv.clone(), Arc::new(SeededRandom::new(seed))));
    (clock, logs)
}

async fn keys_of(log: &AuditLog) -> Arc<Keys> {
    let master = MasterKey::generate(&SeededRandom::new(3));
    Arc::new(Keys::open(log.kv.clone(), &master, Arc::new(SeededRandom::new(4))).await.unwrap())
}

fn record(user: &str, paths: &[&str]) -> Record {
    let target = |path: &&str| Target {
        path: (*path).to_owned(),
        is_prefix: path.ends_with('/'),
        ..Target::default()
    };
    Record { user: user.to_owned(), targets: paths.iter().map(target).collect(), ..Record::default() }
}

async fn paths(log: &AuditLog, filter: Filter) -> Vec<String> {
    let records: Vec<Record> = log.search(Arc::new(Files::default()), filter).try_collect().await.unwrap();
    records.into_iter().flat_map(|record| record.targets).map(|target| target.path).collect()
}

#[tokio::test]
async fn the_records_of_all_nodes_come_newest_first_and_by_time() {
    let (clock, logs) = nodes();
    for second in 0..1000 {
        logs[second % 2].add(record("ada", &[&second.to_string()]), Priority::High);
        if second % 7 == 0 || second % 31 == 1 {
            logs[second % 2].flush().await.unwrap();
        }
        clock.advance(Duration::from_secs(1));
    }
    for log in &logs {
        log.flush().await.unwrap();
    }
    let seconds =
        |range: std::ops::Range<i32>| range.rev().map(|second| second.to_string()).collect::<Vec<_>>();
    assert_eq!(paths(&logs[0], Filter::default()).await, seconds(0..1000));
    let (since, until) = (Some(Time::from_seconds(1103)), Some(Time::from_seconds(1205)));
    assert_eq!(paths(&logs[1], Filter { since, until, ..Filter::default() }).await, seconds(103..205));
    logs[0].expire(&*keys_of(&logs[0]).await, Time::from_seconds(1900)).await.unwrap();
    let left = paths(&logs[0], Filter::default()).await;
    assert!(left.starts_with(&seconds(900..1000)) && left.len() <= 110, "{left:?}");
    assert!(
        paths(&logs[0], Filter { since: Some(clock.now()), until: since, ..Filter::default() })
            .await
            .is_empty()
    );
}

#[tokio::test]
async fn a_path_is_found_in_a_large_request_and_in_a_change_of_its_directory() {
    let (_, [log, _]) = nodes();
    let long = "x".repeat(1000);
    log.add(record("ada", &[vec![long.as_str(); 10_000], vec!["a/b/c"]].concat()), Priority::High);
    log.add(record("ada", &["a/", "a", "b/"]), Priority::High);
    log.add(record("bob", &["a/b/d"]), Priority::Low);
    log.flush().await.unwrap();
    let mut found =
        paths(&log, Filter { user: "ada".into(), path: "a/b/".into(), ..Filter::default() }).await;
    found.sort();
    assert_eq!(found, ["a/", "a/b/c"]);
    assert_eq!(paths(&log, Filter::default()).await.len(), 10_005);
}

#[tokio::test]
async fn unknown_callers_cannot_crowd_out_changes() {
    let (_, [log, _]) = nodes();
    (0..1000).for_each(|_| log.add(record("", &["refused"]), Priority::Anonymous));
    log.add(record("ada", &["changed"]), Priority::High);
    log.flush().await.unwrap();
    let found = paths(&log, Filter::default()).await;
    assert_eq!((found.len(), &*found[0]), (101, "changed"));
}

#[tokio::test]
async fn a_search_for_text_does_not_probe_a_detail_that_is_withheld() {
    let (_, [log, _]) = nodes();
    let target =
        |name: &str| Target { repository: name.to_owned(), path: name.to_owned(), ..Target::default() };
    let targets = vec![target("lake"), target("other")];
    log.add(Record { detail: "Secret".to_owned(), targets, ..Record::default() }, Priority::High);
    log.flush().await.unwrap();
    for (is_confined, expected) in [(false, 1), (true, 0)] {
        let filter =
            Filter { repository: "lake".into(), text: "secret".into(), is_confined, ..Filter::default() };
        assert_eq!(paths(&log, filter).await.len(), expected);
    }
}

#[tokio::test]
async fn the_reader_of_one_repository_gets_no_detail_about_another() {
    let (_, [log, _]) = nodes();
    let target = |name: &&str| Target { repository: (*name).to_owned(), ..Target::default() };
    let many = [vec!["lake"; 200], vec!["other"]].concat();
    for (detail, names) in [("own", vec!["lake"]), ("shared", vec!["lake", "other"]), ("split", many)] {
        let targets = names.iter().map(target).collect();
        log.add(Record { detail: detail.to_owned(), targets, ..Record::default() }, Priority::High);
    }
    log.flush().await.unwrap();
    for (is_confined, expected) in [(false, ["own", "shared", "split"]), (true, ["", "", "own"])] {
        let filter = Filter { repository: "lake".into(), is_confined, ..Filter::default() };
        let mut details: Vec<_> = log
            .search(Arc::new(Files::default()), filter)
            .map_ok(|record| record.detail)
            .try_collect()
            .await
            .unwrap();
        details.sort();
        assert_eq!(details, expected);
    }
}
