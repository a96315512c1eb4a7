//! What a mark, a sweep or a worker's task takes of the memory budget.

use std::time::Duration;

use braid_catalog::extend::Context;
use braid_gc::Progress;
use braid_resources::memory_budget::{Pool, Reservation, budget};
use braid_types::Result;

/// The ranges that are read ahead, the blocks of the runs that are merged, and the file that is written.
const FIXED_BYTES: u64 = 12 << 20;
/// A buffered object, and its share of the pins and of the changes of files.
const ROW_BYTES: u64 = 400;
const FEWEST_ROWS: u64 = 16_000;

fn pool() -> &'static Pool {
    &budget().streams
}

/// Returns the number of objects that a buffer holds. A worker gets two tasks at once, which must leave room for others.
pub(super) fn count_buffer_rows(context: &Context) -> usize {
    let fitting = (pool().usage().limit * 2 / 5).saturating_sub(FIXED_BYTES) / ROW_BYTES;
    context.settings.gc_buffer_rows.min(fitting.max(FEWEST_ROWS) as usize)
}

fn estimate_gc_bytes(context: &Context) -> u64 {
    FIXED_BYTES + count_buffer_rows(context) as u64 * ROW_BYTES
}

/// For a task. It gives up after a while, since the holders of the memory may be waiting for it.
pub(super) async fn reserve_gc_memory(context: &Context) -> Result<Reservation> {
    Ok(pool().reserve(estimate_gc_bytes(context)).await?)
}

/// For a collection, which holds no memory while it waits, and keeps its lease.
pub(super) async fn wait_for_gc_memory(context: &Context, progress: &dyn Progress) -> Result<Reservation> {
    loop {
        // A place in the pool's queue would keep smaller requests waiting.
        if let Some(memory) = pool().try_reserve(estimate_gc_bytes(context)) {
            return Ok(memory);
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
        progress.step(0).await?;
    }
}
