//! Sequencing, which assigns queued changes their positions in the feed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{
    Attempt, CommittedPaths, Context, FeedHead, FeedKey, FeedTail, NewestEvents, Reads, Row, WatchedLane,
    build_lost_race_error, finish, load_feed_head, reload_repository, repeat_if_unknown, retry,
};
use braid_events::Batch;
use braid_kv::{Snapshot, Timestamp, Transaction};
use braid_types::{Code, Event, RepositoryId, Result};
use bytes::Bytes;
use futures::{StreamExt, join, stream, try_join};

use crate::epochs::Epochs;
use crate::events::EventMaker;
use crate::layer_ends::layer_end;
use crate::queues::{BATCH_BYTES, Queued, QueuedChange, Unread, read_oldest, scan_queues};
use crate::restores::restore_event;
use crate::watched_lanes;

/// Number of queued rows whose entries are looked up concurrently.
const LOOKUPS: usize = 16;
/// Number of transactions of a backlog that are read from one snapshot.
pub(super) const PIPELINED: u64 = 8;
/// Bounds of the pause between two polls of the queues, which find the changes of other nodes.
const SHORTEST_PAUSE: Duration = Duration::from_millis(1);
const LONGEST_PAUSE: Duration = Duration::from_millis(100);
/// Within these bounds, a pause is this many times shorter than the time since the last change.
const POLLS_PER_SILENCE: u32 = 200;

/// It is also at least this long for each watched lane, since every poll reads them all.
const PAUSE_PER_LANE: Duration = Duration::from_micros(100);

/// The result of the last sequencer transaction.
pub(super) struct Sequenced {
    pub(super) newest: NewestEvents,
    /// The snapshot that it read.
    pub(super) snapshot: Arc<dyn Snapshot>,
    /// The last stamp that it sequenced, if changes remain. Otherwise the feed ends exactly at the snapshot.
    pub(super) stopped_at: Option<Timestamp>,
    watched_lanes: u32,
}

impl Sequenced {
    /// Returns whether changes from before `timestamp` may remain.
    pub(super) fn is_behind(&self, timestamp: Timestamp) -> bool {
        self.stopped_at.is_some_and(|stamp| stamp < timestamp)
    }
}

/// Sequences all changes acknowledged before the call. Returns the feed's end.
pub async fn catch_up_feed(context: &Context, repository: &RepositoryRecord) -> Result<u64> {
    let mut done = sequence_up_to(context, repository, PIPELINED).await?;
    let begun = done.snapshot.timestamp();
    while done.is_behind(begun) {
        done = sequence_up_to(context, repository, PIPELINED).await?;
    }
    Ok(done.newest.end)
}

pub(super) async fn sequence_changes(context: &Context, repository: &RepositoryRecord) -> Result<Sequenced> {
    sequence_up_to(context, repository, 1).await
}

/// Sequences the changes of one snapshot in at most this many transactions, and reads those of the next during each.
pub(super) async fn sequence_up_to(
    context: &Context,
    repository: &RepositoryRecord,
    transactions: u64,
) -> Result<Sequenced> {
    retry(context, || async {
        match Box::pin(try_sequence(context, repository, transactions)).await {
            Err(lost) if lost.code() == Code::Conflict => Ok(Attempt::LostRace(lost)),
            attempt => repeat_if_unknown(attempt),
        }
    })
    .await
}

async fn try_sequence(
    context: &Context,
    repository: &RepositoryRecord,
    mut transactions: u64,
) -> Result<Attempt<Sequenced>> {
    let (id, snapshot) = (&repository.id, context.snapshot().await?);
    let floor = match context.tails.floors.get(id) {
        Some(floor) => floor,
        None => load_feed_head(&snapshot, id).await?.floor.into(),
    };
    let (mut unread, limit) = (Unread::since(id, floor), context.settings.feed_batch);
    let (_, mut head, queued) = try_join!(
        reload_repository(&snapshot, repository),
        load_feed_head(&snapshot, id),
        scan_queues(&snapshot, id, &unread, limit)
    )?;
    let mut watched = head.watched.clone();
    let queued = read_oldest(&snapshot, id, queued, &watched, limit).await?;
    let first = restore_event(context, &head, !queued.0.is_empty()).await?;
    let mut taken = take_queued_changes(context, repository, &snapshot, first, queued).await?;
    let settled = context.parts.kv.settled(snapshot.timestamp());
    loop {
        let stopped_at = taken.has_more.then_some(taken.stamp);
        let floor = floor.max(stopped_at.map_or(settled, |stamp| stamp.min(settled)));
        transactions -= 1;
        let read_next = async {
            if !taken.has_more || transactions == 0 {
                return Ok(None);
            }
            unread.pass(&taken.keys);
            watched = watched_lanes::advance(&watched, &taken.lanes);
            let queued = scan_queues(&snapshot, id, &unread, limit).await?;
            let queued = read_oldest(&snapshot, id, queued, &watched, limit).await?;
            take_queued_changes(context, repository, &snapshot, None, queued).await.map(Some)
        };
        let (appended, next) = join!(append_events(context, repository, &head, &taken, floor), read_next);
        head = match appended? {
            Attempt::Done(head) => head,
            Attempt::LostRace(lost) => return Ok(Attempt::LostRace(lost)),
        };
        context.tails.floors.insert(*id, floor);
        let Some(next) = next? else {
            let newest = NewestEvents { end: head.end, events: taken.events };
            let watched_lanes = head.watched.len() as u32;
            return Ok(Attempt::Done(Sequenced { newest, snapshot, stopped_at, watched_lanes }));
        };
        taken = next;
    }
}

/// Converts as many queued rows to events as fit in a transaction. They follow the event `first`.
async fn take_queued_changes(
    context: &Context,
    repository: &RepositoryRecord,
    reads: &dyn Reads,
    first: Option<Event>,
    (queued, is_all): (Vec<Queued>, bool),
) -> Result<DequeuedEvents> {
    let maker = &EventMaker { context, repository, reads, ranges: context.ranges(repository).await? };
    let make = |queued: Queued| async move {
        let (lane, Queued { stamp, keys, change, .. }) = (queued.lane_after(), queued);
        let (is_ref, paths) = match &change {
            QueuedChange::Ref(change) => (true, change.what.committed_paths.clone()),
            QueuedChange::Paths { .. } => (false, None),
        };
        (stamp, keys, lane, is_ref, paths, maker.events(change).await)
    };
    let (mut made, mut taken) = (stream::iter(queued).map(make).buffered(LOOKUPS), DequeuedEvents::default());
    taken.events.extend(first);
    while taken.bytes < BATCH_BYTES
        && let Some((stamp, keys, lane, is_ref, paths, events)) = made.next().await
    {
        if let Some(paths) = paths {
            taken.bytes += paths.paths.iter().map(|path| path.len() as u64).sum::<u64>();
            taken.committed_paths.insert(taken.events.len() as u64, paths);
        }
        for event in events? {
            taken.bytes += weight(&event);
            taken.events.push(event);
        }
        taken.keys.extend(keys);
        taken.lanes.extend(lane);
        taken.stamp = stamp;
        taken.ref_changes += u64::from(is_ref);
    }
    taken.has_more = !is_all || taken.bytes >= BATCH_BYTES;
    Ok(taken)
}

/// Appends events if the feed still has this head, and returns the new one.
async fn append_events(
    context: &Context,
    repository: &RepositoryRecord,
    head: &FeedHead,
    taken: &DequeuedEvents,
    floor: Timestamp,
) -> Result<Attempt<FeedHead>> {
    let now = context.now();
    if taken.is_empty() && !head.watched.iter().any(|lane| watched_lanes::is_idle(lane, now)) {
        return Ok(Attempt::Done(head.clone()));
    }
    let (id, mut txn) = (&repository.id, context.begin().await?);
    let lanes = watched_lanes::advance(&head.watched, &taken.lanes);
    let (_, current, stripes) = try_join!(
        reload_repository(&txn, repository),
        load_feed_head(&txn, id),
        watched_lanes::read_stripes(&txn, &lanes)
    )?;
    if current != *head {
        return Ok(Attempt::LostRace(build_lost_race_error(repository.name.as_str())));
    }
    let mut head =
        FeedHead { watched: watched_lanes::release_finished(&mut *txn, lanes, stripes, now), ..current };
    if !taken.is_empty() {
        head = write_events(context, &mut *txn, id, head, taken, floor);
    }
    txn.put(FeedKey::Head.key(id, "", 0), head.to_row());
    Ok(finish(txn, repository.name.as_str()).await?.map(|()| head))
}

/// Moves rows from the queues to the end of the feed, and returns the head after them.
fn write_events(
    context: &Context,
    txn: &mut dyn Transaction,
    id: &RepositoryId,
    head: FeedHead,
    taken: &DequeuedEvents,
    floor: Timestamp,
) -> FeedHead {
    taken.keys.iter().for_each(|key| txn.delete(key.clone()));
    for (offset, event) in (head.end..).zip(&taken.events) {
        let only = taken.committed_paths.get(&(offset - head.end)).cloned();
        if let Some(end) = layer_end(offset, event, only) {
            txn.put(FeedKey::LayerEnd.key(id, &event.reference, offset), end.to_row());
        }
    }
    for batch in Batch::split(head.end, taken.events.clone()) {
        txn.put(FeedKey::Batch.key(id, "", batch.end()), batch.to_row());
    }
    let epochs = Epochs::new(id, &head, context.parts.kv.lineage());
    FeedHead {
        end: head.end + taken.events.len() as u64,
        ref_changes: head.ref_changes + taken.ref_changes,
        floor: head.floor.max(floor.into()),
        epochs: epochs.later().to_vec(),
        lineage: epochs.lineage,
        owes_restore_event: false,
        watched: head.watched,
    }
}

/// Keeps sequencing until a tail has no readers left.
pub(super) async fn follow_tail(context: Context, repository: RepositoryRecord, tail: Arc<FeedTail>) {
    let (mut silence, mut end) = (Duration::ZERO, 0);
    while !context.tails.retire(&repository.id, &tail) {
        let done = sequence_changes(&context, &repository).await;
        let is_drained = done.as_ref().is_ok_and(|done| done.stopped_at.is_none());
        let reading = PAUSE_PER_LANE * done.as_ref().map_or(0, |done| done.watched_lanes);
        if !done.as_ref().is_ok_and(|done| done.newest.end == std::mem::replace(&mut end, done.newest.end)) {
            drop(tail.newest.send_replace(done.map(|done| Arc::new(done.newest))));
            silence = Duration::ZERO;
        }
        let pause = (silence / POLLS_PER_SILENCE).max(reading).clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
        let is_silent = is_drained && tokio::time::timeout(pause, tail.written.notified()).await.is_err();
        silence = if is_silent { silence + pause } else { Duration::ZERO };
    }
}

/// Queued rows as events.
#[derive(Default)]
struct DequeuedEvents {
    events: Vec<Event>,
    /// What the commits of some paths included, by the index of their event.
    committed_paths: BTreeMap<u64, CommittedPaths>,
    keys: Vec<Bytes>,
    /// Where watched lanes go on after each of their rows.
    lanes: Vec<WatchedLane>,
    stamp: Timestamp,
    ref_changes: u64,
    bytes: u64,
    /// Whether more rows may be queued in the snapshot.
    has_more: bool,
}

impl DequeuedEvents {
    fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.lanes.is_empty() && self.events.is_empty()
    }
}

/// Returns the size of an event's potentially large fields.
fn weight(event: &Event) -> u64 {
    let pairs = |map: &BTreeMap<String, String>| {
        map.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>()
    };
    let entries: usize =
        event.old.iter().chain(&event.new).map(|entry| entry.address.len() + pairs(&entry.metadata)).sum();
    (entries + event.message.len() + pairs(&event.attributes)) as u64
}
