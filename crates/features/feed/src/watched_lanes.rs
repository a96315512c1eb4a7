//! Lanes whose change log is a queue of the feed, so that a write to them needs no row outside of its token.
//!
//! A writer that comes back to a layer soon marks its lane as watched, in the stripe, and says so in one last row of the queue. The
//! feed's head then has the lane's next number, which the sequencer compares with the stripe. Once it has all changes of a lane that
//! is sealed or idle, it clears the mark and forgets the lane, in one transaction. That conflicts with any writer that relies on the mark.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_catalog::extend::{
    ChangeLogPosition, LogRow, Reads, WatchedLane, build_lost_race_error, build_widest_fence, path_change,
};
use braid_kv::{Prefetch, Snapshot, Stripe, Timestamp, Transaction};
use braid_types::{Result, Time};
use bytes::Bytes;

/// Seconds without a change after which a lane is no longer watched. Each poll reads all lanes.
const IDLE_SECONDS: i64 = 10;

/// Beyond this number, lanes count as idle sooner, so that the head stays small.
const MAX_LANES: usize = 4096;

/// Bounds of the number of changes that are read from a lane at once.
const SMALLEST_PAGE: u64 = 16;
const LARGEST_PAGE: u64 = 256;

/// The part of a lane that is not read yet.
pub(super) struct LaneReader {
    pub(super) next: ChangeLogPosition,
    /// No change there has an earlier stamp.
    pub(super) stamp: Timestamp,
    end: u64,
    page: u64,
}

impl LaneReader {
    pub(super) fn is_at_end(&self) -> bool {
        self.next.number >= self.end
    }
}

/// Returns the key and the stripe of each lane.
pub(super) async fn read_stripes(reads: &dyn Reads, lanes: &[WatchedLane]) -> Result<Vec<(Bytes, Stripe)>> {
    if lanes.is_empty() {
        return Ok(Vec::new());
    }
    let key = |lane: &WatchedLane| lane.position().map(|at| build_widest_fence(at.token).key(at.lane));
    let keys = lanes.iter().map(key).collect::<Result<Vec<_>>>()?;
    let rows = reads.get_many(&keys).await?;
    keys.into_iter().zip(rows).map(|(key, row)| Ok((key.clone(), Stripe::read(&key, row)?))).collect()
}

/// Returns readers of the lanes that have further changes, of which the caller wants about `limit`.
pub(super) async fn find_unread(
    reads: &dyn Reads,
    lanes: &[WatchedLane],
    limit: usize,
) -> Result<Vec<LaneReader>> {
    let mut unread: Vec<_> = lanes.iter().zip(read_stripes(reads, lanes).await?).collect();
    unread.retain(|(lane, (_, stripe))| stripe.next > lane.next);
    let page = ((limit / unread.len().max(1)) as u64).clamp(SMALLEST_PAGE, LARGEST_PAGE);
    let reader = |(lane, (_, stripe)): (&WatchedLane, (Bytes, Stripe))| {
        Ok(LaneReader { next: lane.position()?, stamp: lane.stamp.into(), end: stripe.next, page })
    };
    unread.into_iter().map(reader).collect()
}

/// Returns the next rows of each lane, with their positions.
pub(super) async fn read_pages(
    snapshot: &Arc<dyn Snapshot>,
    readers: &mut [LaneReader],
) -> Result<Vec<(ChangeLogPosition, LogRow)>> {
    let scan = |LaneReader { next, page, .. }: &LaneReader| {
        (path_change::lane_range(&next.token, next.lane, next.number..next.number + page), *page as usize)
    };
    let pages = snapshot.fetch(&Prefetch::default().scans(readers.iter().map(scan))).await?.pages;
    let mut rows = Vec::new();
    for (reader, page) in readers.iter_mut().zip(pages) {
        // Destroying a token affects all snapshots, even those from before another process sequenced its changes.
        let destroyed = || build_lost_race_error("the change log");
        if page.is_empty() {
            return Err(destroyed());
        }
        for (key, row) in page {
            let (first, row) = (reader.next, LogRow::decode(&row)?);
            if key != path_change::key(&first.token, first.lane, first.number) {
                return Err(destroyed());
            }
            (reader.next.number, reader.stamp) = (first.number + row.summary.count, row.stamp.into());
            rows.push((first, row));
        }
        reader.page = LARGEST_PAGE.min(reader.page * 2);
    }
    Ok(rows)
}

/// Returns the lanes, with the `later` positions of some and with any new ones. Those that were written last come first.
pub(super) fn advance(lanes: &[WatchedLane], later: &[WatchedLane]) -> Vec<WatchedLane> {
    let newest: BTreeMap<_, _> =
        lanes.iter().chain(later).map(|lane| ((&lane.token, lane.lane), lane)).collect();
    let mut lanes: Vec<_> = newest.into_values().cloned().collect();
    lanes.sort_by_key(|lane| std::cmp::Reverse(lane.stamp));
    lanes
}

pub(super) fn is_idle(lane: &WatchedLane, now: Time) -> bool {
    now.seconds - lane.seconds >= IDLE_SECONDS
}

/// Ends the watch of the sealed and the idle lanes that have no further changes, and returns the others. `stripes` are those that
/// `txn` has read.
pub(super) fn release_finished(
    txn: &mut dyn Transaction,
    lanes: Vec<WatchedLane>,
    stripes: Vec<(Bytes, Stripe)>,
    now: Time,
) -> Vec<WatchedLane> {
    let mut kept = Vec::with_capacity(lanes.len());
    for (lane, (key, stripe)) in lanes.into_iter().zip(stripes) {
        // A stripe without the mark has been removed with its fence.
        let is_open = stripe.is_watched && !stripe.sealed;
        if stripe.next > lane.next || (is_open && kept.len() < MAX_LANES && !is_idle(&lane, now)) {
            kept.push(lane);
        } else if is_open {
            txn.put(key, Stripe { is_watched: false, ..stripe }.encode());
        }
    }
    kept
}
