//! Stores for tests, and invariants for arbitrary input.

mod any_bytes;
mod counting;
mod memory;

pub use any_bytes::{any_metarange, any_value};
pub use counting::{CountingRangeStore, Counts};
pub use memory::MemoryRangeStore;
