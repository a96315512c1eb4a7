//! Split points that divide a fold into parts with equal work.
//!
//! Work is counted in entries. Descriptors give it for moved directories, deltas, and the ranges that changes touch.
//! Staged entries are stored by path, and the number between two paths is unknown. But each write is also
//! numbered in the change log, so the paths at evenly spaced numbers serve as a sample.

use std::sync::Arc;

use braid_kv::{ScanOptions, Snapshot};
use braid_tree::open_tree;
use braid_types::{Result, StagingToken};
use bytes::Bytes;
use futures::future::try_join_all;
use futures::{StreamExt, TryStreamExt, stream};

use crate::context::Context;
use crate::record::{self, BranchRecord, path_change};
use crate::view::{PathInterval, View};

/// Number of paths sampled for each part.
const SAMPLES: u64 = 16;

/// Number of samples that are read concurrently.
const READ_AT_ONCE: usize = 16;
/// Number of entries that a touched range keeps for the work of writing one. Most of its blocks are copied.
const KEPT_AS_ONE: u64 = 4;
/// The most work that is expected of one staged row. Smaller commits are not searched for scattered changes.
const MAX_WORK_OF_ROW: u64 = 400;

/// A lane of a staged layer, with the number of rows in its change log.
#[derive(Debug, Clone, Copy)]
struct Lane {
    token: StagingToken,
    lane: u16,
    rows: u64,
}

/// Returns paths that split the fold of a branch's sealed layers into at most `parts` parts, each with the work of at
/// least `Settings::part_entries` entries. Returns `None` if there is too little work for one.
pub(super) async fn fold_cuts(
    context: &Context,
    branch: &BranchRecord,
    view: &View,
    snapshot: &Arc<dyn Snapshot>,
    parts: usize,
) -> Result<Option<Vec<Bytes>>> {
    let (lanes, least) = (lanes(branch, snapshot).await?, context.settings.part_entries.max(1));
    let rows: u64 = lanes.iter().map(|lane| lane.rows).sum();
    let mut work: Vec<(Bytes, u64)> = view.copied_ranges().try_collect().await?;
    // Finding the touched ranges takes a scan of the changes, which is saved where it cannot add a part.
    if (branch.has_deltas() || rows.saturating_mul(MAX_WORK_OF_ROW) >= least)
        && (rows + total(&work)) / least < parts as u64
        && open_tree(&*view.ranges, view.stack.base).await?.count() / KEPT_AS_ONE >= least
    {
        let mut touched = view.touched_ranges(snapshot);
        while let Some(range) = touched.try_next().await? {
            work.push((range.min_key, range.count.div_ceil(KEPT_AS_ONE)));
        }
    }
    let parts = (parts as u64).min((rows + total(&work)) / least);
    if parts < 2 {
        return Ok((parts == 1).then(Vec::new));
    }
    let samples = rows.min(parts * SAMPLES);
    work.extend(
        sample(&lanes, view, snapshot, samples).await?.into_iter().map(|path| (path, rows / samples)),
    );
    Ok(Some(quantiles(work, parts)))
}

/// Returns the visible paths of `count` evenly spaced rows.
async fn sample(lanes: &[Lane], view: &View, snapshot: &Arc<dyn Snapshot>, count: u64) -> Result<Vec<Bytes>> {
    let reads: Vec<_> =
        spread(lanes, count).into_iter().map(|(lane, number)| read_path(snapshot, lane, number)).collect();
    let found: Vec<_> = stream::iter(reads).buffered(READ_AT_ONCE).try_collect().await?;
    let intervals = view.stack.pieces();
    Ok(found.into_iter().flatten().filter_map(|(token, path)| seen_as(&intervals, token, &path)).collect())
}

/// Returns the path of the change with a number, if it was logged.
async fn read_path(
    snapshot: &Arc<dyn Snapshot>,
    lane: Lane,
    number: u64,
) -> Result<Option<(StagingToken, Bytes)>> {
    let rows = path_change::lane_range(&lane.token, lane.lane, 0..number + 1);
    let Some((key, row)) = snapshot.scan(&rows, ScanOptions::last(1)).await?.pop() else { return Ok(None) };
    let (_, first) = path_change::parse_key(&lane.token, &key)?;
    Ok(path_change::decode(&row)?
        .into_iter()
        .nth((number - first) as usize)
        .map(|change| (lane.token, change.path)))
}

/// Returns the lanes of all sealed staged layers.
async fn lanes(branch: &BranchRecord, snapshot: &Arc<dyn Snapshot>) -> Result<Vec<Lane>> {
    let tokens = branch.sealed.iter().filter_map(|layer| layer.layer.token());
    let lanes = tokens.map(async |token| {
        let given = record::branch::build_widest_fence(token).numbers_by_lane(&**snapshot).await?;
        Ok::<_, braid_types::Error>(given.into_iter().map(move |(lane, rows)| Lane { token, lane, rows }))
    });
    Ok(try_join_all(lanes).await?.into_iter().flatten().collect())
}

/// Picks `count` evenly spaced rows across all lanes.
fn spread(lanes: &[Lane], count: u64) -> Vec<(Lane, u64)> {
    let all: u64 = lanes.iter().map(|lane| lane.rows).sum();
    let (mut chosen, mut before, mut next) = (Vec::new(), 0, 0);
    for lane in lanes {
        while next < count && next * all / count < before + lane.rows {
            chosen.push((*lane, next * all / count - before));
            next += 1;
        }
        before += lane.rows;
    }
    chosen
}

/// Maps a path of a staged layer to the path that readers see; `None` if it is hidden.
fn seen_as(intervals: &[PathInterval], token: StagingToken, path: &Bytes) -> Option<Bytes> {
    intervals.iter().find_map(|interval| {
        let (_, there) = interval.staged().find(|(staged, there)| *staged == token && there.has(path))?;
        Some(there.up(path.clone()))
    })
}

fn total(work: &[(Bytes, u64)]) -> u64 {
    work.iter().map(|(_, entries)| entries).sum()
}

/// Returns the keys that split the work at these keys into equal parts.
fn quantiles(mut work: Vec<(Bytes, u64)>, parts: u64) -> Vec<Bytes> {
    work.sort_unstable();
    let (all, mut before, mut cuts) = (total(&work), 0, Vec::new());
    for (key, entries) in work {
        let begun = cuts.len() as u64 + 1;
        if begun < parts && before >= all * begun / parts {
            cuts.push(key);
        }
        before += entries;
    }
    cuts.dedup();
    cuts.retain(|cut| !cut.is_empty());
    cuts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_chosen_at_equal_distances_over_all_lanes() {
        let lane = |lane, rows| Lane { token: StagingToken::from_bytes([1; 16]), lane, rows };
        let chosen = spread(&[lane(0, 10), lane(1, 0), lane(2, 30)], 8);
        let chosen: Vec<_> = chosen.iter().map(|(lane, number)| (lane.lane, *number)).collect();
        assert_eq!(chosen, [(0, 0), (0, 5), (2, 0), (2, 5), (2, 10), (2, 15), (2, 20), (2, 25)]);
        assert!(spread(&[], 8).is_empty());
    }

    #[test]
    fn cuts_leave_equal_shares() {
        let keys = |keys: &[&'static str]| keys.iter().map(|key| Bytes::from(*key)).collect::<Vec<_>>();
        let even = |names: &[&'static str]| keys(names).into_iter().map(|key| (key, 1)).collect::<Vec<_>>();
        let uneven = keys(&["a", "b", "c", "d"]).into_iter().zip([3, 1, 1, 1]).collect();
        assert_eq!(quantiles(uneven, 2), keys(&["b"]));
        let eight = even(&["h", "b", "c", "a", "e", "g", "f", "d"]);
        assert_eq!(quantiles(eight, 4), keys(&["c", "e", "g"]));
        assert_eq!(quantiles(even(&["a", "a", "a", "b"]), 4), keys(&["a", "b"]));
        assert!(quantiles(Vec::new(), 4).is_empty());
    }
}
