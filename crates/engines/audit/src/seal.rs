//! Moving batches from the key-value store into segments.
//!
//! A process stores its *intent* to write a file, writes it, and then replaces the intent and the batches with the segment's
//! row and its link in one transaction. The intent keeps other processes away. One that takes over an abandoned intent retires its file.

use std::ops::Range;

use braid_auth::Keys;
use braid_boxed::boxed;
use braid_kv::{Mode, ScanOptions};
use braid_types::{Code, Error, Result, Time};
use bytes::Bytes;

use crate::batches::{BatchRow, PAGE, SEGMENT_PAGE, read_rows};
use crate::chain::{Link, Stored, hash};
use crate::intent::Intent;
use crate::keys::{self, BatchId};
use crate::log::{AuditLog, commit_if_first};
use crate::segment::{HOUR_SECONDS, SEGMENT_BYTES, SIGNED_SUFFIX, Segment, SegmentStore, end_of_hour};

/// Maximum number of batches in a segment, which one transaction deletes.
const SEGMENT_BATCHES: usize = 10_000;
/// Number of times that publishing is tried, because expiry changes the head of the chain too.
const PUBLISH_ATTEMPTS: usize = 3;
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
    /// Call [`begin_chain`](Self::begin_chain) first.
    pub async fn seal(
        &self,
        keys: &Keys,
        store: &dyn SegmentStore,
        location: &str,
        time: Time,
    ) -> Result<bool> {
        let mut ids = keys::ids_before(time);
        loop {
            // It begins before the batches are read, so it conflicts with whoever seals them meanwhile.
            let (mut txn, now) = (self.kv.begin(Mode::Optimistic).await?, self.clock.now());
            let earlier = Intent::load(&*txn).await?;
            if earlier.is_held(now) {
                return Ok(false);
            }
            earlier.abandon(&mut *txn, now);
            let is_chained = matches!(Stored::load(keys, &*txn).await?, Stored::Intact(_));
            let rows = self.next_batches(ids.clone()).await?;
            let Some(last) = rows.last() else { return Ok(true) };
            ids.start = last.id + 1;
            let (sealed, batches) = rows.into_iter().map(|row| (row.key, (row.id, row.value))).unzip();
            let (mut segment, file) = Segment::build(batches, location, now, &*self.random);
            if is_chained {
                segment.name += SIGNED_SUFFIX;
            }
            Intent { is_fenced: is_chained, segment: Some(segment.clone()) }.save(&mut *txn);
            if !commit_if_first(txn).await? {
                return Ok(false);
            }
            let file_hash = hash(&file);
            store.write(&segment, file).await?;
            if !self.publish(keys, &segment, file_hash, sealed).await? {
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
    async fn publish(
        &self,
        keys: &Keys,
        segment: &Segment,
        file_hash: Vec<u8>,
        sealed: Vec<Bytes>,
    ) -> Result<bool> {
        let key = keys::segment(segment.newest()?, &segment.name);
        let row = segment.to_row();
        for _ in 0..PUBLISH_ATTEMPTS {
            let mut txn = self.kv.begin(Mode::Optimistic).await?;
            let intent = Intent::load(&*txn).await?;
            if !intent.is_for(segment) {
                return Ok(false);
            }
            if let Stored::Intact(mut chain) = Stored::load(keys, &*txn).await? {
                chain.append(&mut *txn, Link::of(key.clone(), &row, file_hash.clone()));
                chain.save(&mut *txn);
            }
            Intent { segment: None, ..intent }.save(&mut *txn);
            sealed.iter().for_each(|batch| txn.delete(batch.clone()));
            txn.put(key.clone(), row.clone());
            if commit_if_first(txn).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
