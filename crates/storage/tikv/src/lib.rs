//! Braid's transactional TiKV client, and a protocol server to test it with.

mod client;
mod core;
mod error;
mod failure;
mod garbage;
mod keyspace;
mod locks;
mod memcomparable;
mod meters;
mod net;
mod outcome;
mod pd;
mod proto;
mod range;
mod region;
mod retry;
mod send_by_region;
mod settings;
mod snapshot;
mod store;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
mod timestamp;
mod transaction;

pub use client::Client;
pub use error::{Error, Measure};
pub use outcome::{Conflict, ConflictReason, Outcome};
pub use range::{KeyRange, ScanOptions};
pub use settings::{Identity, Limits, Security, Settings};
pub use snapshot::Snapshot;
pub use timestamp::Timestamp;
pub use transaction::{Mode, Transaction};
