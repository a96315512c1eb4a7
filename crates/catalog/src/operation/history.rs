//! Questions about history, and the packs that speed them up. Each answer is the same with packs of all commits, of some, or of none.

pub(crate) mod blame;
mod changes;
mod containing;
pub(crate) mod log;
mod merge_base;
mod pack;
