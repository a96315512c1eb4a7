//! The memory of a child process, which counts against its own limit and against the server's budget.
//!
//! Most scripts need a small part of their limit. So a child reserves little at its start, and more as it grows.

use std::time::Duration;

use braid_boxed::boxed;
use braid_resources::memory_budget::{Exhausted, Reservation, budget};

/// What a child reserves at its start.
const START_BYTES: u64 = 16 << 20;
/// The same for a child that only needs its program and a few buffers. The smallest pool has that for a light user, even when it is full.
const SMALL_START_BYTES: u64 = 4 << 20;
/// Time between two measurements.
const INTERVAL: Duration = Duration::from_millis(25);

/// A child's share of the budget. Keep it as long as the child runs.
#[derive(Debug)]
pub struct ChildMemory {
    reservation: Reservation,
    /// What the child's caller has reserved for it from another pool.
    reserved_elsewhere: u64,
}

/// Why a child must be ended.
#[derive(Debug, Clone, Copy)]
pub enum Outgrown {
    /// It exceeds its own limit.
    Limit,
    /// The budget has no room for its growth.
    Budget(Exhausted),
}

impl ChildMemory {
    /// Returns how many children should run at once, so that half of their share is left for growth.
    pub(crate) fn max_children() -> usize {
        (budget().scripts.usage().limit / (2 * START_BYTES)).max(1) as usize
    }

    /// Waits for the memory to start a child.
    #[boxed]
    pub async fn reserve() -> Result<Self, Exhausted> {
        budget().scripts.reserve(START_BYTES).await.map(Self::of)
    }

    /// Waits for the memory to start a child whose caller has reserved bytes for its work from another pool.
    #[boxed]
    pub async fn reserve_beside(reserved_elsewhere: u64) -> Result<Self, Exhausted> {
        Ok(Self { reservation: budget().scripts.reserve(SMALL_START_BYTES).await?, reserved_elsewhere })
    }

    fn of(reservation: Reservation) -> Self {
        Self { reservation, reserved_elsewhere: 0 }
    }

    /// Reserves without waiting, for a child that another one waits for.
    pub(crate) fn reserve_now() -> Result<Self, Exhausted> {
        let pool = &budget().scripts;
        pool.try_reserve(START_BYTES).map(Self::of).ok_or_else(|| pool.refuse())
    }

    /// Returns whether a process has no more memory than a child reserves at its start. It is measured only on Linux.
    pub fn is_small(process: u32) -> bool {
        measure(process)
            .is_none_or(|(resident, shared)| resident.saturating_sub(shared) as u64 <= START_BYTES)
    }

    /// Completes when the process has more memory than `limit`, or than the budget allows. It is measured only on Linux.
    #[boxed]
    pub async fn outgrown(&mut self, process: u32, limit: usize) -> Outgrown {
        loop {
            // Waiting first lets the child replace the memory of the server that it was started from.
            tokio::time::sleep(INTERVAL).await;
            let Some((resident, shared)) = measure(process) else { continue };
            if resident > limit {
                return Outgrown::Limit;
            }
            let own = (resident.saturating_sub(shared) as u64).saturating_sub(self.reserved_elsewhere);
            if let Err(exhausted) = budget().scripts.grow(&mut self.reservation, own) {
                return Outgrown::Budget(exhausted);
            }
        }
    }
}

/// Returns the resident bytes of a process, and those of them that it shares, such as its program.
fn measure(process: u32) -> Option<(usize, usize)> {
    let pages = std::fs::read_to_string(format!("/proc/{process}/statm")).ok()?;
    let bytes =
        |field: usize| Some(pages.split(' ').nth(field)?.parse::<usize>().ok()? * rustix::param::page_size());
    bytes(1).zip(bytes(2))
}
