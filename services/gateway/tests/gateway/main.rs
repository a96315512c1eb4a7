//! The gateway's protocols as their clients see them.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod counted_kv;
mod directories;
mod expected;
mod iceberg;
mod installation;
mod objects;
mod permissions;
mod routes;
mod s3_batches;
mod s3_permissions;
mod webhdfs;

// The crate's own test shares `installation`, which therefore takes these from the root of either crate.
use braid_gateway::{Gateway, Parts, Settings};
