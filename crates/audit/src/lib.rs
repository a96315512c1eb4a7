//! The audit log: who did what, and who was refused. Records are written to the key-value store in *batches*,
//! which are later *sealed* into files called *segments*.

mod batches;
mod expiry;
mod keys;
mod log;
mod record;
mod seal;
mod search;
mod segment;

#[cfg(test)]
mod tests;

pub use log::{AuditLog, Priority};
pub use record::{Record, STARTED, Target};
pub use seal::sealed_before;
pub use search::Filter;
pub use segment::{Segment, SegmentStore};
