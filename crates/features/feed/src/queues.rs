//! Reading the changes that are queued for the feed.
//!
//! A change's stamp is its read timestamp, so its causes have lower stamps and are in every snapshot that
//! contains it. Within one snapshot, stamp order therefore respects causality. A change that commits late
//! appears in a later snapshot, and no earlier change depended on it.

use std::sync::Arc;

use braid_catalog::extend::{
    ChangeLogOwner, ChangeLogPosition, LogRow, PathChange, PendingChanges, Reads, RefChange, Row,
    WatchedLane, build_lost_race_error, path_change, pending_changes, ref_change,
};
use braid_kv::{KeyRange, ScanOptions, Snapshot, Timestamp};
use braid_types::{BranchName, RepositoryId, Result};
use bytes::Bytes;
use futures::try_join;

use crate::watched_lanes::{self, LaneReader};

/// Approximate maximum size of a batch, in bytes.
pub(super) const BATCH_BYTES: u64 = 4 << 20;

/// Number of watched lanes that are read together.
const LANES_AT_ONCE: usize = 32;

/// Sorts by stamp, then staged changes before those of refs, and then by the position in the log.
type Order = (Timestamp, bool, Option<ChangeLogPosition>);

/// One row of a queue, or of a watched lane.
pub(super) struct Queued {
    pub(super) stamp: Timestamp,
    /// The rows to delete when it is in the feed.
    pub(super) keys: Vec<Bytes>,
    pub(super) change: QueuedChange,
    /// The row itself, if it was found in a watched lane.
    log_row: Option<LogRow>,
}

impl Queued {
    fn order(&self) -> Order {
        match &self.change {
            QueuedChange::Ref(_) => (self.stamp, true, None),
            QueuedChange::Paths { first, .. } => (self.stamp, false, Some(*first)),
        }
    }

    /// Returns where its lane goes on after it, if that is watched.
    pub(super) fn lane_after(&self) -> Option<WatchedLane> {
        let QueuedChange::Paths { pending, first, changes } = &self.change else { return None };
        (pending.starts_watch || self.log_row.is_some()).then(|| WatchedLane {
            token: first.token.as_bytes().to_vec(),
            lane: first.lane.into(),
            next: first.number + pending.count,
            stamp: self.stamp.into(),
            seconds: changes.last().map_or(0, |change| change.time.seconds),
        })
    }
}

pub(super) enum QueuedChange {
    Ref(Box<RefChange>),
    Paths { pending: PendingChanges, first: ChangeLogPosition, changes: Vec<PathChange> },
}

/// The parts of both queues that are not read yet.
pub(super) struct Unread {
    refs: KeyRange,
    paths: KeyRange,
}

impl Unread {
    pub(super) fn since(id: &RepositoryId, floor: Timestamp) -> Self {
        Self { refs: ref_change::since(id, floor), paths: pending_changes::since(id, floor) }
    }

    /// Moves past the rows with these keys, which are in the order of their queues.
    pub(super) fn pass(&mut self, keys: &[Bytes]) {
        for range in [&mut self.refs, &mut self.paths] {
            if let Some(last) = keys.iter().rfind(|key| range.contains(key)) {
                *range = range.after(last);
            }
        }
    }
}

/// Returns the oldest rows of both queues, without their changes.
pub(super) async fn scan_queues(
    reads: &dyn Reads,
    id: &RepositoryId,
    unread: &Unread,
    limit: usize,
) -> Result<Vec<Queued>> {
    let (refs, paths) = try_join!(
        reads.scan(&unread.refs, ScanOptions::first(limit + 1)),
        reads.scan(&unread.paths, ScanOptions::first(limit + 1))
    )?;
    let mut queued = Vec::with_capacity(refs.len() + paths.len());
    for (key, row) in paths {
        let (stamp, first) = pending_changes::parse_key(id, &key)?;
        let change =
            QueuedChange::Paths { pending: PendingChanges::from_row(&row)?, first, changes: Vec::new() };
        queued.push(Queued { stamp, keys: vec![key], change, log_row: None });
    }
    for (key, row) in refs {
        let change = QueuedChange::Ref(Box::new(RefChange::decode(&row)?));
        queued.push(Queued { stamp: ref_change::stamp(id, &key)?, keys: vec![key], change, log_row: None });
    }
    Ok(queued)
}

/// Merges the rows of the queues with those of the `watched` lanes. Returns the oldest with about `limit` changes, and whether those
/// are all.
pub(super) async fn read_oldest(
    snapshot: &Arc<dyn Snapshot>,
    id: &RepositoryId,
    mut queued: Vec<Queued>,
    watched: &[WatchedLane],
    limit: usize,
) -> Result<(Vec<Queued>, bool)> {
    let (mut found, mut last) = (queued.len(), keep_oldest(&mut queued, limit));
    let lanes: Vec<_> = watched.iter().cloned().chain(queued.iter().filter_map(Queued::lane_after)).collect();
    let mut readers = watched_lanes::find_unread(snapshot, &lanes, limit).await?;
    loop {
        let earliest = |reader: &LaneReader| (reader.stamp, false, Some(reader.next));
        readers.retain(|reader| !reader.is_at_end());
        readers.sort_by_key(earliest);
        let may_precede = |reader: &&LaneReader| last.is_none_or(|last| earliest(reader) < last);
        let due = readers.iter().take(LANES_AT_ONCE).take_while(may_precede).count();
        if due == 0 {
            break;
        }
        for (first, row) in watched_lanes::read_pages(snapshot, &mut readers[..due]).await? {
            let change = QueuedChange::Paths { pending: row.summary.clone(), first, changes: Vec::new() };
            queued.push(Queued { stamp: row.stamp.into(), keys: Vec::new(), change, log_row: Some(row) });
            found += 1;
        }
        last = keep_oldest(&mut queued, limit);
    }
    let is_all = queued.len() == found && readers.is_empty();
    read_changes(snapshot, id, &mut queued).await?;
    Ok((queued, is_all))
}

/// Sorts the rows, and keeps as many as fit into a batch. If that is full, returns the place of its last row.
fn keep_oldest(queued: &mut Vec<Queued>, limit: usize) -> Option<Order> {
    queued.sort_by_key(Queued::order);
    let (mut count, mut bytes) = (0, 0);
    let last = queued.iter().position(|queued| {
        match &queued.change {
            QueuedChange::Ref(_) => count += 1,
            QueuedChange::Paths { pending, .. } => {
                (count, bytes) = (count + pending.count, bytes + pending.bytes);
            }
        }
        count >= limit as u64 || bytes >= BATCH_BYTES
    })?;
    queued.truncate(last + 1);
    Some(queued[last].order())
}

/// Returns the positions of the rows that a pending row refers to.
fn origins(
    first: ChangeLogPosition,
    pending: &PendingChanges,
) -> impl Iterator<Item = ChangeLogPosition> + use<> {
    let rows = if pending.is_one_row { 1 } else { pending.count };
    (first.number..first.number + rows).map(move |number| ChangeLogPosition { number, ..first })
}

/// Decodes the changes of all rows. Those of pending rows are under their token, or where an earlier release has moved them.
async fn read_changes(reads: &dyn Reads, id: &RepositoryId, queued: &mut [Queued]) -> Result<()> {
    let mut keys = Vec::new();
    for queued in queued.iter().filter(|queued| queued.log_row.is_none()) {
        if let QueuedChange::Paths { pending, first, .. } = &queued.change {
            keys.extend(origins(*first, pending).map(|at| path_change::key(&at.token, at.lane, at.number)));
        }
    }
    let mut found = if keys.is_empty() { Vec::new() } else { reads.get_many(&keys).await? }.into_iter();
    for Queued { stamp, keys, change, log_row } in queued {
        let QueuedChange::Paths { pending, first, changes } = change else { continue };
        if let Some(row) = log_row {
            *changes = row.unpack()?;
            continue;
        }
        let mut rows: Vec<_> = found.by_ref().take(origins(*first, pending).count()).collect();
        if rows.contains(&None) {
            let owner = ChangeLogOwner { repository: *id, branch: BranchName::new(&pending.branch)? };
            let moved: Vec<_> = origins(*first, pending).map(|at| owner.key(*stamp, at)).collect();
            rows = reads.get_many(&moved).await?;
            keys.extend(moved);
        }
        for row in rows {
            // Destroying a token affects all snapshots, even those from before another process sequenced its changes.
            changes.extend(path_change::decode(&row.ok_or_else(|| build_lost_race_error(&pending.branch))?)?);
        }
    }
    Ok(())
}
