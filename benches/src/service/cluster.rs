//! Benchmarks of a local multi-process cluster: a large commit with and without workers, and reads of a tree
//! ten times the size of the workers' memory.
//!
//! Nodes, workers and the TiKV mock are separate processes; the object store runs in this one.
//! The store has the latencies of S3 Standard. All processes share the machine's cores, which limits the
//! speed of a commit. The figures therefore include each process's CPU time and an estimate for separate
//! machines.

pub(super) mod backups;
pub(super) mod billion;
mod commits;
pub(super) mod gc;
mod reads;
mod stores;

use crate::figures::Figures;

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    commits::measure(figures).await?;
    reads::measure(figures).await
}
