//! The audit log: who did what, and who was refused. Records are kept in the key-value store, in batches.

mod log;
mod record;
mod search;

#[cfg(test)]
mod tests;

pub use log::{AuditLog, Priority};
pub use record::{Record, STARTED, Target};
pub use search::Filter;
