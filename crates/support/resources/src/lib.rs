//! What the users of one process share: scarce slots, the budget of memory, and bounded caches.

pub mod memory_budget;
pub mod memory_cache;
pub mod shares;
pub mod system_memory;
