//! Moving batches from the key-value store into segments.
//!
//! A process stores its *intent* to write a file, writes it, and then replaces the intent and the batches with the segment's
//! row in one transaction. The intent keeps other processes away. One that takes over an abandoned intent retires its file.

use std::ops::Range;

use braid_boxed::boxed;
use braid_kv::{Mode, ScanOptions};
use braid_types::{Code, Error, Result, Time};
use bytes::Bytes;

use crate::batches::{BatchRow, PAGE, SEGMENT_PAGE, read_rows};
use crate::keys::{self, BatchId, INTENT};
use crate::log::{AuditLog, commit_if_first};
use crate::segment::{HOUR_SECONDS, SEGMENT_BYTES, Segment, SegmentStore, end_of_hour};

/// Maximum number of batches in a segment, which one transaction deletes.
const SEGMENT_BATCHES: usize = 10_000;
/// Age in seconds at which an intent counts as abandoned.
const INTENT_SECONDS: u64 = 300;
/// Seconds for which an hour waits for late batches, such as those of a node with a slow clock. Later ones get another segment.
const GRACE_SECONDS: i64 = 1800;

/// Returns the full hour before which records are due to be sealed at the time `now`.
pub fn sealed_before(now: Time) -> Time {
    Time::from_seconds((now.seconds - GRACE_SECONDS) / HOUR_SECONDS * HOUR_SECONDS)
}

#[boxed]
impl AuditLog {
    /// Returns whether the key-value store has batches from before `time`.
    pub async fn has_unsealed_before(&self, time: Time) -> Result<bool> {
        let (snapshot, one) = (self.kv.snapshot().await?, ScanOptions::first(1).keys_only());
        Ok(!read_rows(&*snapshot, keys::ids_before(time), one).await?.1.is_empty())
    }

    /// Seals the batches from before `time` into files under the URI `location`. Returns `false` if another process is sealing.
    /// Call [`use_newest_format`](Self::use_newest_format) first.
    pub async fn seal(&self, store: &dyn SegmentStore, location: &str, time: Time) -> Result<bool> {
        let mut ids = keys::ids_before(time);
        loop {
            // It begins before the batches are read, so it conflicts with whoever seals them meanwhile.
            let (mut txn, now) = (self.kv.begin(Mode::Optimistic).await?, self.clock.now());
            if let Some(row) = txn.get(INTENT).await? {
                let begun = Segment::from_row(&row)?;
                if begun.created.abs_diff(now.seconds) < INTENT_SECONDS {
                    return Ok(false);
                }
                let (key, row) = begun.retirement(now);
                txn.put(key, row);
            }
            let rows = self.next_batches(ids.clone()).await?;
            let Some(last) = rows.last() else { return Ok(true) };
            ids.start = last.id + 1;
            let (sealed, batches) = rows.into_iter().map(|row| (row.key, (row.id, row.value))).unzip();
            let (segment, file) = Segment::build(batches, location, now, &*self.random);
            txn.put(INTENT.into(), segment.to_row());
            if !commit_if_first(txn).await? {
                return Ok(false);
            }
            store.write(&segment, file).await?;
            if !self.publish(&segment, sealed).await? {
                return Ok(false);
            }
        }
    }

    /// Reads the files of all segments, and returns an error for each that is missing or damaged.
    pub async fn check_segments(&self, store: &dyn SegmentStore) -> Result<Vec<Error>> {
        let (mut range, mut faults) = (keys::segments(&keys::ALL), Vec::new());
        loop {
            let rows = self.kv.snapshot().await?.scan(&range, ScanOptions::first(SEGMENT_PAGE)).await?;
            let Some((last, _)) = rows.last() else { return Ok(faults) };
            range = range.after(last);
            for (_, row) in rows {
                match Segment::from_row(&row)?.read(store).await {
                    Err(fault) if fault.code() == Code::Corrupt => faults.push(fault),
                    read => drop(read?),
                }
            }
        }
    }

    /// Returns the oldest batches, as many as go into one segment.
    async fn next_batches(&self, mut ids: Range<BatchId>) -> Result<Vec<BatchRow>> {
        let (snapshot, mut batches, mut bytes) = (self.kv.snapshot().await?, Vec::new(), 0);
        while !ids.is_empty() {
            let (covered, rows) = read_rows(&*snapshot, ids.clone(), ScanOptions::first(PAGE)).await?;
            ids.start = covered.end;
            for row in rows {
                ids.end = ids.end.min(end_of_hour(row.id));
                if row.id >= ids.end || bytes >= SEGMENT_BYTES || batches.len() == SEGMENT_BATCHES {
                    return Ok(batches);
                }
                bytes += row.value.len() as u64;
                batches.push(row);
            }
        }
        Ok(batches)
    }

    /// Replaces batches with their segment, unless its intent was taken over.
    async fn publish(&self, segment: &Segment, sealed: Vec<Bytes>) -> Result<bool> {
        let (mut txn, row) = (self.kv.begin(Mode::Optimistic).await?, segment.to_row());
        if txn.get(INTENT).await?.as_ref() != Some(&row) {
            return Ok(false);
        }
        txn.delete(INTENT.into());
        sealed.into_iter().for_each(|key| txn.delete(key));
        txn.put(keys::segment(segment.newest()?, &segment.name), row);
        commit_if_first(txn).await
    }
}
