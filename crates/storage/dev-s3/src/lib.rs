//! A local S3 with ordinary and directory buckets, for tests, benchmarks and users without a cloud.
//!
//! A request first passes the `middleware`, which counts it, delays it and may inject a fault. A request for
//! a directory bucket is then checked against the rules of such buckets and re-signed, because the protocol
//! library supports neither sessions nor their signatures. The `operations` execute it on a `braid-objects`
//! store.

mod authentication;
mod bodies;
mod bucket;
mod checks;
mod chunks;
mod conflicts;
mod control;
mod counters;
mod date;
mod faults;
mod keys;
mod latency;
mod listing;
mod middleware;
mod operation;
mod operations;
mod prices;
mod quirks;
mod registry;
mod server;
mod sessions;
mod settings;
mod signature;
mod target;
#[cfg(test)]
mod tests;

pub use bucket::{BucketKind, BucketName, InvalidBucketName};
pub use counters::{Count, Counts};
pub use faults::{Fault, UnknownFault};
pub use operation::Operation;
pub use quirks::Quirk;
pub use server::{ACCESS_KEY_ID, DevS3, Options, SECRET_ACCESS_KEY, StartError};
pub use settings::{InvalidSettings, Outage, Settings};
