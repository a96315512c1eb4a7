//! Benchmarks of a local multi-process cluster: a large commit with and without workers, and reads of a tree
//! ten times the size of the workers' memory.
//!
//! Nodes and workers are separate processes; the object store and the TiKV protocol server run in this one.
//! The store has the latencies of S3 Standard. All processes share the machine's cores, which limits the
//! speed of a commit. The figures therefore include each process's CPU time and an estimate for separate
//! machines.

mod commits;
pub(super) mod gc;
mod processes;
mod reads;
mod stores;

use crate::figures::Figures;

pub(crate) use processes::run_role;

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    commits::measure(figures).await?;
    reads::measure(figures).await
}
