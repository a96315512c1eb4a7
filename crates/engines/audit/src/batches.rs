//! Reading batches in the order of their ids, wherever they are.

use std::collections::{BTreeSet, HashSet};
use std::ops::Range;
use std::sync::Arc;

use braid_kv::{Kv, ScanOptions, Snapshot};
use braid_types::Result;
use bytes::Bytes;
use futures::future::{join_all, try_join_all};

use crate::keys::{self, BatchId};
use crate::segment::{SEGMENT_BYTES, Segment, SegmentStore, end_of_hour};

/// Number of batches that one request reads from one shard.
pub(crate) const PAGE: usize = 16;
/// Number of rows of segments that one request reads.
pub(crate) const SEGMENT_PAGE: usize = 128;
/// Maximum number of small files that are read concurrently.
const FILES_AT_ONCE: usize = 16;

/// A batch in the key-value store.
pub(crate) struct BatchRow {
    pub(crate) id: BatchId,
    pub(crate) key: Bytes,
    pub(crate) value: Bytes,
}

/// Reads batches at one end of `ids` from all shards. Returns the ids that it covered, and all their rows in ascending order.
pub(crate) async fn read_rows(
    snapshot: &dyn Snapshot,
    mut ids: Range<BatchId>,
    page: ScanOptions,
) -> Result<(Range<BatchId>, Vec<BatchRow>)> {
    // Reads of the embedded store never wait, so calls on this thread would.
    tokio::task::yield_now().await;
    let (ranges, mut rows) = (keys::batches(&ids), Vec::new());
    let scans: Vec<_> = ranges.iter().map(|range| snapshot.scan(range, page)).collect();
    for shard in try_join_all(scans).await? {
        match shard.get(page.limit - 1) {
            Some((last, _)) if page.reverse => ids.start = ids.start.max(keys::parse_id(last)?),
            Some((last, _)) => ids.end = ids.end.min(keys::parse_id(last)? + 1),
            None => {}
        }
        for (key, value) in shard {
            rows.push(BatchRow { id: keys::parse_id(&key)?, key, value });
        }
    }
    rows.retain(|row| ids.contains(&row.id));
    rows.sort_by_key(|row| row.id);
    Ok((ids, rows))
}

/// Merges the batches of the key-value store and of segments, the newest first.
///
/// Each step covers a range of ids in a snapshot of its own, in which a batch is a row or in a segment. Sealing between two
/// steps therefore changes nothing. A batch whose write was repeated after it was sealed comes once.
pub(crate) struct Batches {
    kv: Arc<dyn Kv>,
    store: Arc<dyn SegmentStore>,
    /// The ids that no step has covered.
    rest: Range<BatchId>,
    /// With their content, so that a forged row cannot hide the sealed batch whose id it has.
    buffer: BTreeSet<(BatchId, Bytes)>,
    /// The names of the segments that were read.
    loaded: HashSet<String>,
}

impl Batches {
    pub(crate) fn new(kv: Arc<dyn Kv>, store: Arc<dyn SegmentStore>, ids: Range<BatchId>) -> Self {
        Self { kv, store, rest: ids, buffer: BTreeSet::new(), loaded: HashSet::new() }
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>> {
        loop {
            if self.buffer.last().is_some_and(|(id, _)| *id >= self.rest.end) {
                return Ok(self.buffer.pop_last().map(|(_, batch)| batch));
            }
            if self.rest.is_empty() {
                return Ok(None);
            }
            self.step().await?;
        }
    }

    /// Reads rows that are newer than the next segment, or else that segment.
    async fn step(&mut self) -> Result<()> {
        let snapshot = self.kv.snapshot().await?;
        let segments = self.next_segments(&*snapshot).await?;
        let start = match segments.first() {
            Some(next) => next.newest()? + 1,
            None => self.rest.start,
        };
        if start >= self.rest.end {
            return self.load(&segments).await;
        }
        let (covered, rows) = read_rows(&*snapshot, start..self.rest.end, ScanOptions::last(PAGE)).await?;
        self.buffer.extend(rows.into_iter().map(|row| (row.id, row.value)));
        self.rest.end = covered.start;
        Ok(())
    }

    /// Returns the newest segments that are still needed, as many as are read at once.
    async fn next_segments(&self, snapshot: &dyn Snapshot) -> Result<Vec<Segment>> {
        let mut range = keys::segments(&(self.rest.start..end_of_hour(self.rest.end)));
        let (mut segments, mut bytes) = (Vec::new(), 0);
        loop {
            let rows = snapshot.scan(&range, ScanOptions::last(SEGMENT_PAGE)).await?;
            for (_, row) in &rows {
                let segment = Segment::from_row(row)?;
                if segment.oldest()? < self.rest.end && !self.loaded.contains(&segment.name) {
                    bytes += segment.size;
                    segments.push(segment);
                }
                if segments.len() == FILES_AT_ONCE || bytes >= SEGMENT_BYTES {
                    return Ok(segments);
                }
            }
            let Some((last, _)) = rows.get(SEGMENT_PAGE - 1) else { return Ok(segments) };
            range = range.before(last);
        }
    }

    async fn load(&mut self, segments: &[Segment]) -> Result<()> {
        let reads: Vec<_> = segments.iter().map(|segment| segment.read(&*self.store)).collect();
        for (index, read) in join_all(reads).await.into_iter().enumerate() {
            // A file that was read ahead fails the search only once that gets there.
            if index > 0 && read.is_err() {
                break;
            }
            self.buffer.extend(read?.into_iter().filter(|(id, _)| self.rest.contains(id)));
            self.loaded.insert(segments[index].name.clone());
        }
        Ok(())
    }
}
