//! What a worker needs to cache data.

use std::sync::Arc;

use braid_cache::{CacheHost, DataCache, GrantKeys};
use braid_tls::ServerTls;
use braid_types::Clock;
use tokio::net::TcpListener;

/// A data cache and its port for clients.
#[derive(Debug)]
pub struct DataServer {
    /// The cache.
    pub cache: DataCache,
    /// The port.
    pub listener: TcpListener,
    /// Its certificate; without one, connections are not encrypted.
    pub tls: Option<ServerTls>,
    /// The port as clients reach it.
    pub host: CacheHost,
    /// The keys with which nodes sign grants.
    pub keys: GrantKeys,
    /// The clock by which grants expire.
    pub clock: Arc<dyn Clock>,
}
