//! The memory budget of a process: the sizes of its caches, and the pools from which work reserves memory.
//!
//! Like the allocator, the budget belongs to the process. A server [installs](Budget::install) it before it creates anything else.

mod budget;
mod caches;
mod pool;

pub use budget::{Budget, budget};
pub use caches::CacheKind;
pub use pool::{Exhausted, Pool, PoolUsage, Reservation};
