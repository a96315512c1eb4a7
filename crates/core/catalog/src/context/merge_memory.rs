//! The memory that one merge takes from the budget.
//!
//! *Working memory* is for the ranges in progress. It is estimated from descriptors before the ranges are read. A merge waits for it,
//! but gives back what it has first, so merges never wait for each other in a circle. *Lists* of paths cannot be foreseen. They grow in the
//! pool of listings, as the metadata of tables does, and never wait.

use braid_boxed::boxed;
use braid_resources::memory_budget::{Budget, Reservation};
use braid_tree::{Pool, RangeDescriptor, RangeStore, TreeId, Unshared};
use braid_types::{Code, Error, Result};
use futures::future::try_join_all;
use parking_lot::Mutex;

use super::Context;

/// One unit of a fold, in three trees.
const UNIT_BYTES: u64 = 24 << 20;
/// Number of units in progress beyond one for each thread.
const WAITING_UNITS: u64 = 2;
/// The written files that may wait for their upload, and their ratio to the records that were read.
const UPLOAD_BYTES: u64 = 64 << 20;
const RECORDS_PER_UPLOAD: u64 = 8;
/// The descriptor of a range in an open page, and one that the searches of a merge have copied.
const DESCRIPTOR_BYTES: u64 = 320;
const CHANGED_DESCRIPTOR_BYTES: u64 = 768;
/// The most working memory of a small merge.
const SMALL_BYTES: u64 = 32 << 20;
/// What an item of a list takes beyond its text.
const ITEM_BYTES: u64 = 128;
/// Lists grow in steps of this size. The first is free, so that open listings cannot fail a small merge.
const STEP_BYTES: u64 = 256 << 10;

/// The ranges that only the base has, and those that only a side has.
pub(crate) type UnsharedRanges = [Vec<RangeDescriptor>; 2];

/// The reservations of one merge, which end when this is dropped.
#[derive(Debug)]
pub(crate) struct MergeMemory {
    budget: &'static Budget,
    units: u64,
    working: Mutex<Share>,
    lists: Mutex<Share>,
}

#[derive(Debug, Default)]
struct Share {
    bytes: u64,
    reservation: Option<Reservation>,
}

/// Returns the threads of merges. With many cores and a small budget, one merge does not use all of them.
pub(super) fn merge_pool(all: &Pool, budget: &Budget) -> Pool {
    all.at_most((budget.merges.usage().limit / UNIT_BYTES).saturating_sub(WAITING_UNITS) as usize)
}

/// Returns the size of the records in some ranges.
pub(crate) fn record_bytes<'r>(ranges: impl IntoIterator<Item = &'r RangeDescriptor>) -> u64 {
    ranges.into_iter().map(|range| range.size).fold(0, u64::saturating_add)
}

impl Context {
    /// Begins to count the memory of a merge.
    pub(crate) fn merge_memory(&self) -> MergeMemory {
        let units = self.merge_pool.threads() as u64 + WAITING_UNITS;
        MergeMemory {
            budget: self.settings.merge_budget,
            units,
            working: Mutex::default(),
            lists: Mutex::default(),
        }
    }
}

#[boxed]
impl MergeMemory {
    /// Compares each side with the base, and reserves for the pages of each level before it reads them.
    pub(crate) async fn unshared(
        &self,
        store: &dyn RangeStore,
        base: TreeId,
        sides: &[TreeId],
    ) -> Result<Vec<UnsharedRanges>> {
        let opens: Vec<_> = sides.iter().map(|side| Unshared::open(store, base, *side)).collect();
        let mut sides = try_join_all(opens).await?;
        loop {
            let count = sides.iter().map(Unshared::descriptors_below).fold(0, u64::saturating_add);
            let bytes = self.descriptor_bytes(count, DESCRIPTOR_BYTES)?;
            // Many descriptors must not be held through another wait, so these take all that the merge can need.
            let most = count * CHANGED_DESCRIPTOR_BYTES + self.working_bytes(u64::MAX);
            self.reserve(if bytes <= self.small_bytes() { bytes } else { most }).await?;
            let descents: Vec<_> = sides.iter_mut().map(|side| side.descend(store)).collect();
            if !try_join_all(descents).await?.contains(&true) {
                return Ok(sides.into_iter().map(Unshared::into_ranges).collect());
            }
        }
    }

    /// Waits for the memory to hold the descriptors of `ranges` changed ranges, and to read records of this size.
    ///
    /// # Errors
    /// [`Code::Busy`] if other merges keep it for too long, and [`Code::LimitExceeded`] if the budget is too small.
    pub(crate) async fn admit(&self, ranges: usize, record_bytes: u64) -> Result<()> {
        let descriptors = self.descriptor_bytes(ranges as u64, CHANGED_DESCRIPTOR_BYTES)?;
        self.reserve(descriptors + self.working_bytes(record_bytes)).await
    }

    async fn reserve(&self, bytes: u64) -> Result<()> {
        // A merge that needs more than the pool runs alone.
        let bytes = bytes.min(self.budget.merges.usage().limit);
        if bytes <= self.working.lock().bytes {
            return Ok(());
        }
        self.release();
        let reservation = if bytes > self.small_bytes() {
            self.budget.merges.reserve(bytes).await?
        } else if let Some(reservation) = self.try_small(bytes) {
            reservation
        } else {
            self.budget.small_merges.reserve(bytes).await?
        };
        *self.working.lock() = Share { bytes, reservation: Some(reservation) };
        Ok(())
    }

    /// Returns a little working memory, if it is free now.
    pub(crate) fn try_small(&self, bytes: u64) -> Option<Reservation> {
        self.budget.small_merges.try_reserve(bytes).or_else(|| self.budget.merges.try_reserve(bytes))
    }

    /// Gives back the working memory.
    pub(crate) fn release(&self) {
        *self.working.lock() = Share::default();
    }

    pub(crate) fn is_large(&self) -> bool {
        self.working.lock().bytes > self.small_bytes()
    }

    /// Returns how much a search may collect before it must work that off.
    pub(crate) fn batch_bytes(&self) -> u64 {
        self.budget.merges.usage().limit / 2
    }

    /// Counts items of a list that stays until the merge ends, each with text of this length.
    ///
    /// # Errors
    /// As [`admit`](Self::admit), but at once.
    pub(crate) fn keep(&self, items: usize, text_bytes: usize) -> Result<()> {
        if items == 0 {
            return Ok(());
        }
        let mut lists = self.lists.lock();
        let bytes = lists.bytes + items as u64 * (ITEM_BYTES + text_bytes as u64);
        if bytes / STEP_BYTES > lists.bytes / STEP_BYTES {
            let pool = &self.budget.streams;
            if bytes > pool.usage().limit {
                return Err(too_large(
                    "the paths and directories that it must keep track of",
                    pool.usage().limit,
                ));
            }
            match &mut lists.reservation {
                Some(reservation) => pool.grow(reservation, bytes)?,
                None => lists.reservation = Some(pool.try_reserve(bytes).ok_or_else(|| pool.refuse())?),
            }
        }
        lists.bytes = bytes;
        Ok(())
    }

    fn small_bytes(&self) -> u64 {
        SMALL_BYTES.min(self.budget.small_merges.usage().limit / 2)
    }

    fn working_bytes(&self, record_bytes: u64) -> u64 {
        record_bytes.min(self.units * UNIT_BYTES) + (record_bytes / RECORDS_PER_UPLOAD).min(UPLOAD_BYTES)
    }

    /// Descriptors are the only working memory that grows without a bound, so even a merge that runs alone has a limit for them.
    fn descriptor_bytes(&self, count: u64, each: u64) -> Result<u64> {
        let limit = self.budget.bytes() / 4;
        count
            .checked_mul(each)
            .filter(|bytes| *bytes <= limit)
            .ok_or_else(|| too_large(&format!("the {count} ranges that it must compare"), limit))
    }
}

fn too_large(what: &str, limit: u64) -> Error {
    let message = format!(
        "the merge needs more than {} MiB for {what}: merge fewer changes at a time, or raise the server's --memory-budget",
        limit >> 20
    );
    Error::new(Code::LimitExceeded, "merge", message)
}
