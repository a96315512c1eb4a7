//! History queries, and the packs that speed them up. Results are the same whether all, some or no commits
//! are packed.

pub(crate) mod arrival;
pub(crate) mod blame;
mod changes;
mod containing;
pub(crate) mod log;
pub(crate) mod merge_base;
mod pack;
pub(crate) mod witness_trees;
