//! Object store wrappers: they add latency, leave the underlying store unchanged, or count reads.

mod delayed;
mod overlay;
mod tree_reads;

pub(crate) use delayed::Delayed;
pub(crate) use overlay::Overlay;
pub(crate) use tree_reads::TreeReads;
