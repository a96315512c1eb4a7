//! A verification finds what was done to the files and rows of the log, and nothing in what the log does itself.

use std::sync::Arc;
use std::time::Duration;

use braid_auth::Keys;
use braid_kv::{KeyRange, Mode};
use braid_types::{Clock, Code, ManualClock, Time};
use bytes::Bytes;

use super::sealing::{Files, rows};
use super::{keys_of, nodes, record};
use crate::Kind::{self, Broken, Changed, Foreign, Inserted, Late, Missing, Unsigned, Unverified};
use crate::log::commit_if_first;
use crate::{AuditLog, Expected, Filter, Priority, Segment, SegmentStore, Summary, keys};

const HOUR: Duration = Duration::from_secs(3600);
const SIGNING_KEY: &[u8] = b"ayaudit log";

struct Lake {
    clock: Arc<ManualClock>,
    log: AuditLog,
    other: AuditLog,
    keys: Arc<Keys>,
    files: Arc<Files>,
}

impl Lake {
    /// Returns a log with this many files from before the chain, and then this many signed ones.
    async fn new(unsigned: usize, signed: usize) -> Self {
        let (clock, [log, other]) = nodes();
        let lake = Self { keys: keys_of(&log).await, clock, log, other, files: Arc::default() };
        lake.pass_hours(unsigned).await;
        if signed > 0 {
            lake.begin().await;
        }
        lake.pass_hours(signed).await;
        lake
    }

    async fn begin(&self) {
        assert_eq!(self.log.begin_chain(&self.keys, &*self.files, "").await, Ok(true));
    }

    async fn write(&self) {
        self.log.add(record("ada", &["a"]), Priority::High);
        self.log.flush().await.unwrap();
    }

    async fn seal(&self, log: &AuditLog, files: &Files) -> bool {
        log.seal(&self.keys, files, "", self.clock.now()).await.unwrap()
    }

    async fn pass_hours(&self, hours: usize) {
        for _ in 0..hours {
            self.write().await;
            self.clock.advance(HOUR);
            assert!(self.seal(&self.log, &self.files).await);
        }
    }

    async fn verify(&self, expected: &Expected) -> (Vec<Kind>, Summary) {
        let mut run = self.log.verify(self.keys.clone(), self.files.clone(), "", expected).await.unwrap();
        let mut findings = run.step().await.unwrap();
        while !run.is_done() {
            findings.extend(run.step().await.unwrap());
        }
        let mut kinds: Vec<_> = findings.iter().map(|finding| finding.kind).collect();
        kinds.sort();
        (kinds, run.summary().clone())
    }

    async fn found(&self) -> Vec<Kind> {
        self.verify(&Expected::default()).await.0
    }

    async fn pinned(&self) -> Expected {
        let Summary { public_key, checkpoint, .. } = self.verify(&Expected::default()).await.1;
        let checkpoint = checkpoint.map(|checkpoint| checkpoint.to_string().parse().unwrap());
        Expected { public_key, checkpoint, is_standby: false }
    }

    async fn rows(&self, prefix: &[u8]) -> Vec<(Bytes, Bytes)> {
        rows(&self.log, KeyRange::prefix(prefix)).await
    }

    async fn set(&self, key: &[u8], row: Option<Bytes>) {
        let mut txn = self.log.kv.begin(Mode::Optimistic).await.unwrap();
        match row {
            Some(row) => txn.put(Bytes::copy_from_slice(key), row),
            None => txn.delete(Bytes::copy_from_slice(key)),
        }
        assert_eq!(commit_if_first(txn).await, Ok(true));
    }

    async fn remove(&self, prefix: &[u8]) {
        for (key, _) in self.rows(prefix).await {
            self.set(&key, None).await;
        }
    }

    async fn restore(&self, backup: Vec<(Bytes, Bytes)>) {
        self.remove(b"L").await;
        for (key, row) in backup {
            self.set(&key, Some(row)).await;
        }
    }

    async fn take_over(&self) {
        self.log.follow_take_over(&self.keys, &*self.files, "").await.unwrap();
    }

    async fn expire(&self, seconds: i64) {
        self.log.expire(&self.keys, Time::from_seconds(seconds)).await.unwrap();
    }

    fn file(&self, index: usize) -> (String, Bytes) {
        self.files.files.lock().clone().into_iter().nth(index).unwrap()
    }

    fn put(&self, name: &str, content: Bytes) {
        self.files.files.lock().insert(name.to_owned(), content);
    }
}

#[tokio::test]
async fn an_untouched_log_has_no_findings_and_says_what_is_not_sealed() {
    let lake = Lake::new(0, 2).await;
    let pinned = lake.pinned().await;
    lake.pass_hours(1).await;
    assert_eq!(lake.verify(&pinned).await.1.unsealed_since, None);
    lake.write().await;
    let (found, summary) = lake.verify(&pinned).await;
    assert_eq!((found, summary.checked_files, summary.unsealed_since), (vec![], 3, Some(lake.clock.now())));
    lake.clock.advance(4 * HOUR);
    lake.seal(&lake.log, &lake.files).await;
    assert_eq!(lake.found().await, [Late]);
}

#[tokio::test]
async fn each_changed_swapped_removed_or_added_file_is_found() {
    let lake = Lake::new(0, 3).await;
    for index in 0..3 {
        let (name, content) = lake.file(index);
        let (other_name, other) = lake.file((index + 1) % 3);
        for changed in [content.slice(1..), [&content[..], b"x"].concat().into(), other.clone()] {
            lake.put(&name, changed);
            assert_eq!(lake.found().await, [Changed]);
        }
        lake.put(&other_name, content.clone());
        assert_eq!(lake.found().await, [Changed, Changed]);
        lake.put(&other_name, other);
        lake.files.files.lock().remove(&name);
        assert_eq!(lake.found().await, [Missing]);
        lake.put(&name, content);
    }
    lake.put("added", lake.file(0).1);
    assert_eq!(lake.found().await, [Inserted]);
}

#[tokio::test]
async fn a_file_that_is_rewritten_with_the_key_from_its_row_is_found() {
    for unsigned in [0, 1] {
        let lake = Lake::new(unsigned, 1).await;
        let segment = Segment::from_row(&lake.rows(b"Ls").await[0].1).unwrap();
        let forged = segment.rewritten(&lake.file(0).1);
        lake.put(&segment.name, forged);
        assert!(segment.read(&*lake.files).await.is_ok(), "the cipher alone does not show it");
        assert_eq!(lake.found().await, [Changed]);
    }
}

#[tokio::test]
async fn each_changed_moved_or_removed_row_is_found() {
    let lake = Lake::new(0, 3).await;
    let backup = lake.rows(b"L").await;
    let segments = lake.rows(b"Ls").await;
    let links = lake.rows(b"Lc").await;
    for index in 0..3 {
        let ((key, row), (link, signed)) = (&segments[index], &links[index]);
        lake.set(key, Some(segments[(index + 1) % 3].1.clone())).await;
        assert_eq!(lake.found().await, [Changed]);
        lake.set(key, None).await;
        assert_eq!(lake.found().await, [Missing]);
        lake.set(&keys::segment(1, "moved"), Some(row.clone())).await;
        assert_eq!(lake.found().await, [Missing, Inserted]);
        lake.restore(backup.clone()).await;

        let mut forged = signed.to_vec();
        forged[5] ^= 1;
        for wrong in [None, Some(forged.into()), Some(links[(index + 1) % 3].1.clone())] {
            lake.set(link, wrong).await;
            assert_eq!(lake.found().await, [Inserted, Broken]);
        }
        lake.set(link, None).await;
        lake.set(key, None).await;
        let (name, content) = lake.file(index);
        lake.files.files.lock().remove(&name);
        assert_eq!(lake.found().await, [Broken], "no trace of the file is left");
        lake.put(&name, content);
        lake.restore(backup.clone()).await;
    }
}

#[tokio::test]
async fn a_log_that_was_set_back_is_found_by_what_is_left_or_by_a_checkpoint() {
    let lake = Lake::new(0, 2).await;
    let backup = lake.rows(b"L").await;
    let head = lake.rows(keys::HEAD).await.remove(0).1;
    lake.pass_hours(1).await;
    let pinned = lake.pinned().await;
    let (link, of_other_past) = lake.rows(b"Lc").await.remove(2);
    lake.set(keys::HEAD, Some(head)).await;
    assert_eq!(lake.found().await, [Inserted, Broken]);
    lake.restore(backup).await;
    assert_eq!(lake.found().await, [Inserted]);
    lake.files.files.lock().pop_last();
    for _ in 0..3 {
        assert_eq!((lake.found().await, lake.verify(&pinned).await.0), (vec![], vec![Broken]));
        lake.pass_hours(1).await;
    }
    lake.set(&link, Some(of_other_past)).await;
    assert_eq!(lake.found().await, [Missing, Inserted, Broken]);
}

#[tokio::test]
async fn expiry_is_no_fault_and_hides_no_removal_of_a_newer_file() {
    let lake = Lake::new(1, 3).await;
    let pinned = lake.pinned().await;
    lake.expire(7200).await;
    let (found, summary) = lake.verify(&pinned).await;
    assert_eq!((found, summary.files, summary.expired_before), (vec![], 2, Some(Time::from_seconds(7200))));
    assert_eq!(lake.rows(b"Lc").await.len(), 2);
    lake.set(&lake.rows(b"Ls").await[0].0, None).await;
    lake.expire(7300).await;
    assert_eq!(lake.found().await, [Missing]);
    lake.pass_hours(1).await;
    lake.expire(lake.clock.now().seconds).await;
    // Without its row the file was never retired, so it outlasts its link.
    assert_eq!(lake.found().await, [Inserted]);
    assert_eq!(lake.verify(&pinned).await.0, [Inserted, Unverified]);
}

#[tokio::test]
async fn a_late_batch_expires_from_the_middle_of_the_chain() {
    let lake = Lake::new(0, 1).await;
    lake.other.add(record("bo", &["late"]), Priority::High);
    lake.clock.advance(HOUR);
    lake.pass_hours(1).await;
    lake.other.flush().await.unwrap();
    lake.pass_hours(1).await;
    lake.expire(7200).await;
    let (found, summary) = lake.verify(&Expected::default()).await;
    assert_eq!((found, summary.files), (vec![], 2));
}

#[tokio::test]
async fn files_from_before_the_chain_are_named_and_no_later_one_passes_for_such() {
    let lake = Lake::new(20, 0).await;
    assert_eq!(lake.found().await, [Unverified; 20]);
    lake.begin().await;
    assert_eq!(lake.found().await, [Unsigned; 20]);
    let fence = lake.rows(keys::INTENT).await.remove(0).1;
    assert_eq!(Segment::from_row(&fence).unwrap_err().code(), Code::UnsupportedFormat);

    let (segment, file) = Segment::build(vec![(7, Bytes::new())], "", lake.clock.now(), &*lake.log.random);
    lake.set(&keys::segment(7, &segment.name), Some(segment.to_row())).await;
    lake.files.write(&segment, file).await.unwrap();
    lake.begin().await;
    assert!(lake.found().await.contains(&Inserted));
}

#[tokio::test]
async fn stripping_the_chain_stays_visible_after_sealing_has_gone_on() {
    let parts: [&[&[u8]]; 4] =
        [&[keys::HEAD], &[SIGNING_KEY], &[keys::HEAD, SIGNING_KEY, b"Lc", b"Li"], &[b"L", SIGNING_KEY]];
    for prefixes in parts {
        let lake = Lake::new(0, 1).await;
        let pinned = Expected { checkpoint: None, ..lake.pinned().await };
        for prefix in prefixes {
            lake.remove(prefix).await;
        }
        assert!(lake.found().await.into_iter().any(Kind::is_fault));
        lake.begin().await;
        lake.pass_hours(1).await;
        assert!(lake.found().await.contains(&Broken));
        lake.expire(lake.clock.now().seconds).await;
        assert!(!lake.found().await.contains(&Broken));
        assert!(lake.verify(&pinned).await.0.contains(&Broken));
    }
}

#[tokio::test]
async fn a_sealer_that_stops_leaves_no_fault_and_no_gap() {
    let lake = Lake::new(0, 1).await;
    lake.write().await;
    lake.clock.advance(HOUR);
    let gate = lake.files.gate.lock().await;
    let take_over = async {
        while lake.files.files.lock().len() < 2 {
            tokio::task::yield_now().await;
        }
        assert_eq!(lake.found().await, []);
        lake.clock.advance(Duration::from_secs(300));
        let elsewhere = Files::default();
        assert!(lake.seal(&lake.other, &elsewhere).await);
        lake.files.files.lock().append(&mut elsewhere.files.lock());
        drop(gate);
    };
    assert!(!tokio::join!(lake.seal(&lake.log, &lake.files), take_over).0);
    let (found, summary) = lake.verify(&Expected::default()).await;
    assert_eq!((found, summary.files), (vec![], 2));
}

#[tokio::test]
async fn a_beginning_that_stops_at_any_step_keeps_others_out_and_is_done_again() {
    for polls in 1.. {
        let lake = Lake::new(2, 0).await;
        let mut beginning = lake.other.begin_chain(&lake.keys, &*lake.files, "");
        let is_done = (0..polls).any(|_| futures::FutureExt::now_or_never(&mut beginning).is_some());
        drop(beginning);
        if is_done {
            return assert!(polls > 1);
        }
        lake.write().await;
        lake.clock.advance(Duration::from_secs(1));
        assert!(!lake.seal(&lake.log, &lake.files).await);
        lake.expire(3600).await;
        lake.clock.advance(HOUR);
        lake.begin().await;
        assert_eq!(lake.found().await, [Unsigned; 2]);
    }
}

#[tokio::test]
async fn a_take_over_accounts_for_the_files_of_the_original_and_for_a_dropped_key() {
    for has_secrets in [true, false] {
        let lake = Lake::new(0, 1).await;
        let backup = lake.rows(b"L").await;
        lake.pass_hours(1).await;
        lake.restore(backup).await;
        assert_eq!(lake.verify(&Expected { is_standby: true, ..Expected::default() }).await.0, [Unverified]);
        if !has_secrets {
            lake.remove(SIGNING_KEY).await;
        }
        lake.take_over().await;
        lake.pass_hours(1).await;
        assert_eq!(lake.found().await, if has_secrets { vec![Foreign] } else { vec![Unsigned, Foreign] });
    }
}

#[tokio::test]
async fn an_unsealed_batch_cannot_hide_the_sealed_one_with_its_id() {
    let lake = Lake::new(0, 0).await;
    lake.write().await;
    let (key, _) = lake.rows(b"Lb").await.remove(0);
    lake.pass_hours(1).await;
    let forged = crate::Record { micros: 1_000_000_000, ..record("ada", &["forged"]) };
    lake.set(&key, Some(crate::record::encode(vec![forged]))).await;
    let found: Vec<_> =
        futures::TryStreamExt::try_collect(lake.log.search(lake.files.clone(), Filter::default()))
            .await
            .unwrap();
    assert_eq!(found.len(), 3);
}
