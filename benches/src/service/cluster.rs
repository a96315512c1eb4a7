//! A cluster of processes on this machine: a large commit with and without workers, and reads of a tree of which the workers have
//! memory for a tenth.
//!
//! Nodes and workers are processes of their own; the store and TiKV's protocol server run in this one. The store has the latencies of
//! S3 Standard. All share the machine's processors, so a commit cannot get faster than those allow: beside the time there is the
//! processor time of each process, and what follows from it for machines of their own.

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
