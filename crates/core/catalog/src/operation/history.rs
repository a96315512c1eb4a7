//! History queries, and the packs that speed them up. Results are the same whether all, some or no commits
//! are packed.

pub(crate) mod arrival;
pub(crate) mod blame;
mod changes;
pub(crate) mod containing;
pub(crate) mod log;
pub(crate) mod merge_base;
pub(crate) mod pack;
pub(crate) mod witness_trees;
