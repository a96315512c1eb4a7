//! The key with which processes of one installation recognise each other, and encrypt their connections.

use std::io;

use braid_types::flow_control::{CONNECTION_WINDOW, STREAM_WINDOW};
use futures::Stream;
use tokio::net::TcpListener;
use tonic::transport::Server;
use tracing::{debug_span, field};

use crate::peers::address::{InvalidAddress, closely_watched, endpoint};
use crate::peers::channel::PeerChannel;
use crate::{Connection, DerivedTls};

/// A key known only to processes that have the installation's master key. All its connections use mutual TLS. Cheap to clone.
#[derive(Debug, Clone)]
pub struct InstallationKey(DerivedTls);

impl InstallationKey {
    /// Takes keys that are derived from the master key. It calls with `own`, and also serves the holders of `others`, as a rotation
    /// of the master key needs.
    pub fn new(own: &[u8; 32], others: &[[u8; 32]]) -> Self {
        Self(DerivedTls::new(own, others))
    }

    /// Returns a channel to a process of the given kind at `HOST:PORT`.
    ///
    /// # Errors
    /// If the address is invalid.
    pub fn channel(&self, process: &'static str, address: &str) -> Result<PeerChannel, InvalidAddress> {
        Ok(PeerChannel::new(process, &endpoint(process, address)?, self.0.clone()))
    }

    /// Returns a channel to a node or gateway at `HOST:PORT`. Its calls fail within two seconds if that process hangs.
    ///
    /// # Errors
    /// If the address is invalid.
    pub fn channel_to_node(&self, address: &str) -> Result<PeerChannel, InvalidAddress> {
        Ok(PeerChannel::new("node", &closely_watched(endpoint("node", address)?), self.0.clone()))
    }

    /// Returns the connections for a [`server`](Self::server). Only those of processes with the key yield any request.
    pub fn incoming(&self, listener: TcpListener) -> impl Stream<Item = io::Result<Connection>> + use<> {
        crate::incoming(listener, Some(self.0.server().clone()))
    }

    /// Creates a server for processes of the installation.
    pub fn server(&self) -> Server {
        let server = Server::builder()
            .initial_stream_window_size(STREAM_WINDOW)
            .initial_connection_window_size(CONNECTION_WINDOW);
        server.trace_fn(|call| {
            let name = call.uri().path().trim_start_matches('/');
            let span =
                debug_span!("peer.call", otel.name = name, otel.kind = "server", trace_id = field::Empty);
            braid_trace_context::extract(&span, call.headers());
            span
        })
    }
}

impl From<[u8; 32]> for InstallationKey {
    fn from(key: [u8; 32]) -> Self {
        Self::new(&key, &[])
    }
}
