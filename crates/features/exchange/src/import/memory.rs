//! The memory that imports take from the budget of the process.

use std::sync::LazyLock;

use braid_resources::memory_budget::{Reservation, budget};
use tokio::sync::{Semaphore, SemaphorePermit};

/// Estimates for a task that lists, and for one that sorts or merges.
pub(super) const LISTING_MIB: u32 = 16;
pub(super) const SORTING_MIB: u32 = 96;

static FREE_MIB: LazyLock<Semaphore> = LazyLock::new(|| Semaphore::new(share_mib() as usize));

/// The memory of one task.
pub(super) struct Memory {
    _reservation: Reservation,
    _share: SemaphorePermit<'static>,
}

/// Imports can run for hours, so together they leave half of their pool to requests.
fn share_mib() -> u32 {
    ((budget().downloads.usage().limit >> 20) / 2).max(1) as u32
}

/// Waits for memory, in the order of arrival. A task that needs more than the whole share runs alone.
pub(super) async fn reserve(mib: u32) -> Memory {
    let mib = mib.min(share_mib());
    let share = FREE_MIB.acquire_many(mib).await.expect("the semaphore is never closed");
    Memory { _reservation: budget().downloads.wait_for(u64::from(mib) << 20).await, _share: share }
}
