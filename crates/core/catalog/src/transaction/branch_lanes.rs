//! The lanes of a branch's fence: which of them a process uses, and how many there are.
//!
//! A process has a *home*, a pair of lanes that it keeps from one open layer to the next. If it meets another writer there,
//! it moves to an unused pair, and widens the fence if those are scarce.
//!
//! Widening only raises the number in the branch's record. Whoever [takes the fence](crate::transaction::whole_fence) also takes the record, so no holder
//! misses a lane, and writers in the old lanes go on. A fence never narrows, but that of the next layer may be narrower.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use braid_kv::{HeldFence, LanePool, Transaction};
use braid_types::Result;
use bytes::Bytes;
use parking_lot::Mutex;

use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::record::{self, BranchRecord, OpenLayer, RepositoryRecord};
use crate::transaction::attempt::finish;

/// Time that a writer waits for the branch's record to widen the fence. It is short, since the holder is usually another
/// writer that does the same.
const WIDENING_WAIT: Duration = Duration::from_millis(20);

/// Number of lanes after the first widening. Smaller steps would each cost a round of conflicts.
const WIDENED_LANES: u16 = 32;

impl Context {
    /// Returns this process's pool of the lanes of a branch's open layer.
    pub(crate) fn branch_lanes(&self, at: &BranchAddress, open: OpenLayer) -> LanePool {
        let home = || free_home(open.lanes, &BTreeSet::new(), u16::from_be_bytes(self.random().bytes()));
        let known = self
            .branch_pools
            .get_with(at, || Arc::new(Mutex::new((open, LanePool::new(open.lanes, home())))));
        let (layer, pool) = &mut *known.lock();
        if *layer != open {
            (*layer, *pool) = (open, LanePool::new(open.lanes, pool.home()));
        }
        pool.clone()
    }

    /// Finds a new home if another writer has used the lane in which a transaction failed to take `numbers`.
    pub(crate) async fn avoid_other_writers(
        &self,
        repository: &RepositoryRecord,
        at: &BranchAddress,
        open: OpenLayer,
        (lane, numbers): (u16, Range<u64>),
    ) -> Result<()> {
        let given = open.fence().numbers_by_lane(&*self.snapshot().await?).await?;
        // Otherwise it lost to a holder of the whole fence. Transactions that take no numbers leave no trace of each other.
        if !numbers.is_empty() && !given.iter().any(|&(of, next)| of == lane && next > numbers.start) {
            return Ok(());
        }
        let taken = given.iter().filter(|(_, next)| *next > 0).map(|(lane, _)| lane & !1).collect();
        let lanes = needed_lanes(open.lanes, &taken, self.settings.most_lanes);
        self.branch_lanes(at, open).move_to(free_home(
            lanes,
            &taken,
            u16::from_be_bytes(self.random().bytes()),
        ));
        if lanes > open.lanes { self.widen(repository, at, lanes).await } else { Ok(()) }
    }

    /// Gives a branch's fence at least this many lanes, unless it loses a race.
    pub(crate) async fn widen(
        &self,
        repository: &RepositoryRecord,
        at: &BranchAddress,
        lanes: u16,
    ) -> Result<()> {
        let (key, mut txn) = (record::branch::key(&repository.id, &at.branch), self.begin_exclusive().await?);
        let Some(row) = txn.lock_for_update(&key, WIDENING_WAIT).await? else { return Ok(()) };
        let mut record = BranchRecord::decode(&row)?;
        if record.open.lanes < lanes {
            record.open.lanes = lanes;
            txn.put(key, record.encode());
            finish(txn, at.branch.as_str()).await?.into_result()?;
        }
        self.hints().note(repository, &at.branch, &record);
        Ok(())
    }

    /// Gives a branch a new open layer, after one in which this many lanes were used.
    pub(crate) fn open_next_layer(&self, record: &mut BranchRecord, lanes_used: usize) {
        let lanes = record.open.lanes;
        let lanes = if lanes_used <= usize::from(lanes / 4) { lanes / 2 } else { lanes };
        record.open = OpenLayer { lanes: lanes.max(self.fewest_lanes()), ..self.fresh_layer() };
        record.hot_paths.clear();
    }

    /// Releases the fence of an empty open layer. A widened one gives way to a narrower one, so the caller must write
    /// the record, whose key is `key`.
    pub(crate) fn release_empty_layer(
        &self,
        txn: &mut dyn Transaction,
        fence: HeldFence,
        key: &Bytes,
        record: &mut BranchRecord,
    ) {
        if record.open.lanes <= self.fewest_lanes() {
            return fence.keep_open(txn);
        }
        self.drop_tokens(txn, key, [record.open.token]);
        self.open_next_layer(record, fence.lanes_used());
        fence.seal(txn);
    }
}

/// Returns the lanes that a fence needs if these homes are taken, and a process looks for another.
fn needed_lanes(lanes: u16, taken: &BTreeSet<u16>, most: u16) -> u16 {
    let is_crowded = 4 * taken.range(..lanes).count() > 3 * usize::from(lanes / 2);
    if is_crowded { lanes.saturating_mul(2).max(WIDENED_LANES).min(most).max(lanes) } else { lanes }
}

/// Picks a home that is not taken, or any if all are.
fn free_home(lanes: u16, taken: &BTreeSet<u16>, random: u16) -> u16 {
    let free: Vec<u16> = (0..lanes).step_by(2).filter(|home| !taken.contains(home)).collect();
    usize::from(random).checked_rem(free.len()).map_or((random % lanes) & !1, |index| free[index])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fence_grows_once_more_than_three_quarters_are_taken_and_never_shrinks() {
        for (lanes, homes, most, needed) in [
            (8, 3, 512, 8),
            (8, 4, 512, 32),
            (32, 12, 512, 32),
            (32, 13, 512, 64),
            (512, 256, 512, 512),
            (64, 32, 8, 64),
        ] {
            assert_eq!(needed_lanes(lanes, &(0..homes).map(|home| 2 * home).collect(), most), needed);
        }
    }

    #[test]
    fn a_home_is_shared_only_if_none_is_free() {
        let homes = |taken: &[u16]| -> BTreeSet<u16> {
            (0..50).map(|random| free_home(8, &taken.iter().copied().collect(), random)).collect()
        };
        assert_eq!(homes(&[0, 4]), [2, 6].into());
        assert_eq!(homes(&[0, 2, 4, 6]), [0, 2, 4, 6].into());
    }
}
