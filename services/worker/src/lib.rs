//! Workers: each caches its share of the tree files for all nodes of an installation.

mod client;
mod computing;
mod convert;
mod files;
mod server;
#[cfg(test)]
mod tests;

pub use client::{WorkerConnector, connect};
pub use computing::Computer;
pub use server::{ServeError, WorkerServer};
