//! The metadata service: Braid's gRPC contract over the catalog.

mod address;
mod apply;
mod authentication;
mod background;
mod batch_responses;
mod blocking;
mod call_handler;
mod caller;
mod change_metrics;
mod clean_up;
mod cluster;
mod convert;
mod copies;
mod deadline;
mod downloads;
mod events;
mod flattening;
mod folder_files;
mod foreign_links;
mod gc;
mod imports;
mod in_process;
mod inline_copies;
mod intent;
mod list_options;
mod metadata;
mod multipart;
mod namespaces;
mod own_objects;
mod part_workers;
mod refs_dump;
mod serve;
mod service;
mod store_error;
mod stored_items;
mod stream;
mod uploads;
mod webhooks;
mod weight;
mod wrong_port;

#[cfg(test)]
mod tests;

pub use braid_catalog::Settings as CatalogSettings;
pub use cluster::Cluster;
pub use in_process::InProcess;
pub use metadata::{Metadata, Parts, Settings, TlsIdentity};
pub use part_workers::PartComputer;
pub use serve::ServeError;
