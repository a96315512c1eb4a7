//! Segments give the same answers as the rows that they replace.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Mode, ScanOptions};
use braid_types::{Clock, Code, ManualClock, Result, Time};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt};
use parking_lot::Mutex;

use super::{keys_of, nodes, record};
use crate::log::commit_if_first;
use crate::{AuditLog, Filter, Priority, Record, STARTED, Segment, SegmentStore, keys};

#[derive(Default)]
pub(super) struct Files {
    pub(super) files: Mutex<BTreeMap<String, Bytes>>,
    /// A write stores its file, and then waits for this.
    pub(super) gate: tokio::sync::Mutex<()>,
}

#[boxed]
impl SegmentStore for Files {
    fn uri(&self, segment: &Segment) -> String {
        segment.name.clone()
    }

    async fn read(&self, segment: &Segment) -> Result<Bytes> {
        let file = self.files.lock().get(&segment.name).cloned().unwrap_or_default();
        Ok(file.slice(..file.len().min(segment.size as usize)))
    }

    async fn list(&self, _: &str) -> Result<Vec<String>> {
        Ok(self.files.lock().keys().cloned().collect())
    }

    async fn write(&self, segment: &Segment, content: Bytes) -> Result<()> {
        self.files.lock().insert(segment.name.clone(), content);
        drop(self.gate.lock().await);
        Ok(())
    }
}

const RECORDS: usize = 600;

/// Returns a log of three hours. The second node has not written its records yet.
async fn filled() -> (Arc<ManualClock>, [AuditLog; 2], Arc<Files>) {
    let (clock, logs) = nodes();
    for number in 0..RECORDS {
        let ended = Record { pair: number as u64 + 1, ..record("confidential", &[&number.to_string()]) };
        for one in [Record { result: STARTED.to_owned(), ..ended.clone() }, ended] {
            logs[number % 2].add(one, Priority::High);
            logs[0].flush().await.unwrap();
            clock.advance(Duration::from_secs(7));
        }
    }
    (clock, logs, Arc::default())
}

async fn found(log: &AuditLog, files: &Arc<Files>, filter: Filter) -> Result<Vec<Record>> {
    log.search(files.clone(), filter).try_collect().await
}

pub(super) async fn rows(log: &AuditLog, range: KeyRange) -> Vec<(Bytes, Bytes)> {
    log.kv.snapshot().await.unwrap().scan(&range, ScanOptions::first(10_000)).await.unwrap()
}

fn between(since: i64, until: i64) -> Filter {
    Filter {
        since: Some(Time::from_seconds(since)),
        until: Some(Time::from_seconds(until)),
        ..Filter::default()
    }
}

#[tokio::test]
async fn searches_agree_over_rows_segments_and_late_batches() {
    let (_, [unsealed, late], _) = filled().await;
    late.flush().await.unwrap();
    let (clock, [log, late], files) = filled().await;
    let keys = keys_of(&log).await;
    let shards: BTreeSet<_> =
        rows(&log, KeyRange::prefix(b"Lb")).await.iter().map(|(key, _)| key[2]).collect();
    assert_eq!(shards.len(), 8);
    for time in [Time::from_seconds(7200), clock.now()] {
        assert_eq!(log.seal(&keys, &*files, "", time).await, Ok(true));
        late.flush().await.unwrap();
        for filter in [Filter::default(), between(3500, 3700), between(4000, 4100), between(7000, 9000)] {
            let expected = found(&unsealed, &files, filter.clone()).await.unwrap();
            assert!(!expected.is_empty());
            assert_eq!(found(&log, &files, filter).await, Ok(expected));
        }
    }
    assert_eq!(rows(&log, KeyRange::new(Bytes::from("A"), Bytes::from("M"))).await.len(), 5, "the segments");
    assert!(files.files.lock().values().all(|file| !String::from_utf8_lossy(file).contains("confidential")));
}

#[tokio::test]
async fn a_search_goes_on_while_its_batches_are_sealed_and_written_again() {
    let (clock, [log, _], files) = filled().await;
    let keys = keys_of(&log).await;
    let expected = found(&log, &files, Filter::default()).await.unwrap();
    assert_eq!(expected.len(), RECORDS / 2);
    let batches = rows(&log, KeyRange::prefix(b"Lb")).await;
    let mut search = Box::pin(log.search(files.clone(), Filter::default()));
    let mut read: Vec<_> = search.by_ref().take(5).try_collect().await.unwrap();
    log.seal(&keys, &*files, "", clock.now()).await.unwrap();
    // A write with an unknown outcome is repeated.
    let mut txn = log.kv.begin(Mode::Optimistic).await.unwrap();
    batches.into_iter().step_by(3).for_each(|(key, value)| txn.put(key, value));
    assert_eq!(commit_if_first(txn).await, Ok(true));
    read.extend(search.try_collect::<Vec<_>>().await.unwrap());
    assert_eq!(read, expected);
    log.seal(&keys, &*files, "", clock.now()).await.unwrap();
    assert_eq!(found(&log, &files, Filter::default()).await, Ok(expected));
}

#[tokio::test]
async fn a_sealer_that_stops_before_it_publishes_is_replaced_and_its_file_retired() {
    let (clock, [log, other], files) = filled().await;
    let keys = keys_of(&log).await;
    let (expected, stuck) = (found(&log, &files, Filter::default()).await, Files::default());
    let gate = stuck.gate.lock().await;
    let take_over = async {
        while stuck.files.lock().is_empty() {
            tokio::task::yield_now().await;
        }
        assert_eq!(found(&other, &files, Filter::default()).await, expected);
        assert_eq!(other.seal(&keys, &*files, "", clock.now()).await, Ok(false));
        clock.advance(Duration::from_secs(300));
        assert_eq!(other.seal(&keys, &*files, "", clock.now()).await, Ok(true));
        drop(gate);
    };
    assert_eq!(tokio::join!(log.seal(&keys, &stuck, "", clock.now()), take_over).0, Ok(false));
    assert_eq!(found(&log, &files, Filter::default()).await, expected);
    let retired = log.retired_segments("").await.unwrap();
    assert!(stuck.files.lock().keys().eq(retired.iter().map(|segment| &segment.name)));
}

#[tokio::test]
async fn a_damaged_or_missing_file_is_named_and_other_hours_stay_readable() {
    let (clock, [log, _], files) = filled().await;
    let keys = keys_of(&log).await;
    log.seal(&keys, &*files, "", clock.now()).await.unwrap();
    assert_eq!(log.check_segments(&*files).await, Ok(Vec::new()));
    let (name, file) = files.files.lock().pop_first().unwrap();
    let mut flipped = file.to_vec();
    flipped[100] ^= 1;
    for damaged in [Bytes::new(), file.slice(..100), flipped.into()] {
        files.files.lock().insert(name.clone(), damaged);
        let error = found(&log, &files, Filter::default()).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::Corrupt, &*name));
        assert_eq!(log.check_segments(&*files).await, Ok(vec![error]));
        let newest = log.search(files.clone(), Filter::default()).take(150);
        assert_eq!(newest.try_collect::<Vec<_>>().await.unwrap().len(), 150);
    }
}

#[tokio::test]
async fn a_segment_expires_with_its_newest_record() {
    let (clock, [log, _], files) = filled().await;
    let keys = keys_of(&log).await;
    let kept = found(&log, &files, between(3600, 20_000)).await;
    log.seal(&keys, &*files, "", clock.now()).await.unwrap();
    log.expire(&keys, Time::from_seconds(7000)).await.unwrap();
    assert_eq!(found(&log, &files, Filter::default()).await, kept);
    assert_eq!(log.retired_segments("").await.unwrap().len(), 1);
}

#[tokio::test]
async fn unsharded_batches_are_found_and_sealed_and_the_markers_around_them_are_passed() {
    let (clock, [log, _], files) = filled().await;
    let expected = found(&log, &files, Filter::default()).await.unwrap();
    let mut txn = log.kv.begin(Mode::Optimistic).await.unwrap();
    for (key, batch) in rows(&log, KeyRange::prefix(b"Lb")).await.into_iter().step_by(2) {
        txn.put([b"A", &key[3..]].concat().into(), batch);
        txn.delete(key);
    }
    for id in [0, keys::ALL.end] {
        txn.put([&b"A"[..], &id.to_be_bytes()].concat().into(), Bytes::from_static(&[2]));
    }
    assert_eq!(commit_if_first(txn).await, Ok(true));
    assert_eq!(found(&log, &files, Filter::default()).await.unwrap(), expected);
    assert_eq!(log.seal(&*keys_of(&log).await, &*files, "", clock.now()).await, Ok(true));
    assert_eq!(rows(&log, KeyRange::prefix(b"A")).await.len(), 2);
    assert_eq!(found(&log, &files, Filter::default()).await.unwrap(), expected);
}
