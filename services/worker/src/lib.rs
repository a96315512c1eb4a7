//! Workers: each caches its share of the tree files for all nodes of an installation, and may cache objects' data for
//! clients.

mod client;
mod computing;
mod convert;
mod data;
mod files;
mod server;
#[cfg(test)]
mod tests;

pub use client::{WorkerConnector, connect};
pub use computing::Computer;
pub use data::{DataServer, cache_host, follow_data_caches, purge_data_caches};
pub use server::{ServeError, WorkerServer};
