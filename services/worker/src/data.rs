//! The cache of objects' data over the network: a port for clients, gRPC for nodes and workers, and how nodes follow it.

mod client;
mod convert;
mod follow;
mod port;
mod purge;
mod request;
mod response;
mod server;
mod service;

pub use convert::cache_host;
pub use follow::follow_data_caches;
pub use purge::purge_data_caches;
pub use server::DataServer;
pub(crate) use service::DataService;
