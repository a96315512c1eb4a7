//! Split points that divide a fold into parts with equal numbers of staged entries.
//!
//! Staged entries are stored by path, and the number between two paths is unknown. But each write is also a
//! numbered row of the change log, so the paths in evenly spaced rows serve as a sample.

use std::sync::Arc;

use braid_kv::Snapshot;
use braid_types::{Result, StagingToken};
use bytes::Bytes;
use futures::future::try_join_all;

use crate::context::Context;
use crate::record::{BranchRecord, OpenLayer, path_change};
use crate::view::{PathInterval, Stack};

/// Number of paths sampled for each part.
const SAMPLES: u64 = 16;

/// A lane of a staged layer, with the number of rows in its change log.
#[derive(Debug, Clone, Copy)]
struct Lane {
    token: StagingToken,
    lane: u16,
    rows: u64,
}

impl Context {
    /// Returns paths that split a branch's sealed, staged entries into at most `parts` parts of at least
    /// `Settings::part_entries` entries each. Returns `None` if there are too few entries for one.
    pub(super) async fn fold_cuts(
        &self,
        branch: &BranchRecord,
        snapshot: &Arc<dyn Snapshot>,
        parts: usize,
    ) -> Result<Option<Vec<Bytes>>> {
        let lanes = lanes(branch, snapshot).await?;
        let rows: u64 = lanes.iter().map(|lane| lane.rows).sum();
        let parts = (parts as u64).min(rows / self.settings.part_entries.max(1));
        if parts < 2 {
            return Ok((parts == 1).then(Vec::new));
        }
        let chosen = spread(&lanes, parts * SAMPLES);
        let keys: Vec<Bytes> =
            chosen.iter().map(|(lane, number)| path_change::key(&lane.token, lane.lane, *number)).collect();
        let found = snapshot.get_many(&keys).await?;
        let intervals = Stack::sealed(branch).pieces();
        let mut paths = Vec::new();
        for ((lane, _), row) in chosen.iter().zip(found) {
            if let Some(row) = row {
                paths.extend(seen_as(&intervals, lane.token, &path_change::path(&row)?));
            }
        }
        Ok(Some(quantiles(paths, parts)))
    }
}

/// Returns the lanes of all sealed staged layers.
async fn lanes(branch: &BranchRecord, snapshot: &Arc<dyn Snapshot>) -> Result<Vec<Lane>> {
    let tokens = branch.sealed.iter().filter_map(|layer| layer.layer.token());
    let lanes = tokens.map(async |token| {
        let fence = OpenLayer { token, ..branch.open }.fence();
        let given = fence.numbers_by_lane(&**snapshot).await?;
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

/// Returns the keys that split `keys` into equal parts.
fn quantiles(mut keys: Vec<Bytes>, parts: u64) -> Vec<Bytes> {
    keys.sort_unstable();
    let at = |part: u64| (part * keys.len() as u64 / parts) as usize;
    let mut cuts: Vec<Bytes> = (1..parts).filter_map(|part| keys.get(at(part)).cloned()).collect();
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
        let eight = keys(&["h", "b", "c", "a", "e", "g", "f", "d"]);
        assert_eq!(quantiles(eight, 4), keys(&["c", "e", "g"]));
        assert_eq!(quantiles(keys(&["a", "a", "a", "b"]), 4), keys(&["a", "b"]));
        assert!(quantiles(Vec::new(), 4).is_empty());
    }
}
