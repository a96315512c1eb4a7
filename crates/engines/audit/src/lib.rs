//! The audit log: who did what, and who was refused. Records are written to the key-value store in *batches*,
//! which are later *sealed* into files called *segments*. A signed *chain* over the segments shows tampering.

mod adoption;
mod batches;
mod chain;
mod comparison;
mod expiry;
mod index;
mod intent;
mod keys;
mod log;
mod record;
mod report;
mod seal;
mod search;
mod segment;
mod verification;

#[cfg(test)]
mod tests;

pub use log::{AuditLog, Priority};
pub use record::{Record, STARTED, Target, is_read};
pub use report::{Checkpoint, Expected, Finding, Kind, Summary};
pub use seal::sealed_before;
pub use search::Filter;
pub use segment::{Segment, SegmentStore};
pub use verification::Verification;
