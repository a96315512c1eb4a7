//! Azure Blob Storage, with or without a hierarchical namespace.
//!
//! `object_store` gets tokens and authorizes requests. The requests are ours, because its paths, URLs and uploads do not cover the
//! port. `docs/internals/azure.md` has the design, and what it assumes of the service.

mod account;
mod assembly;
mod blob;
mod config;
mod container;
mod erase;
mod error;
mod identity;
mod listing;
mod read;
mod sas;
#[cfg(test)]
mod tests;
mod transfers;
mod uploads;
mod write;

pub(crate) use blob::check_name;
pub use config::{AzureConfig, AzureCredentials, InvalidAzureConfig};
pub use container::AzureContainers;
