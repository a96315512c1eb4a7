//! Coordinators: a small Raft group that agrees on which workers an installation has. Correctness never
//! depends on it.

#![expect(clippy::result_large_err, reason = "these are the errors of openraft")]

mod administration;
mod admission;
mod consensus;
mod coordinator;
mod coordinators;
mod entry;
mod failure_detector;
mod group;
mod group_changes;
mod leadership;
mod members;
mod network;
mod observer;
mod record;
mod registration;
mod ring_watch;
mod server;
mod service;
mod storage;
mod store;
#[cfg(test)]
mod tests;

pub use administration::{GroupChange, Registered};
pub use coordinator::{CoordinatorOptions, StartError};
pub use coordinators::{AskError, Coordinators};
pub use members::{ProcessId, Worker};
pub use observer::{CoordinatorState, Observer};
pub use ring_watch::{Ring, RingMember};
pub use server::{Coordinator, ServeError};
pub use store::StoreError;
