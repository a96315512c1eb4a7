//! The port on which other nodes and gateways forward changes of the busy branches that this process owns.
//!
//! A forwarded change does not pass `call` again: its origin has checked, admitted and logged it, and cancels it at
//! its deadline. So this port serves only processes that have the installation's key.

use std::time::Duration;

use braid_catalog::Catalog;
use braid_wire::proto::peer_service_server::{PeerService, PeerServiceServer};
use braid_wire::proto::{ForwardRequest, ForwardResponse, MAX_MESSAGE_BYTES};
use futures::future::BoxFuture;
use tokio::net::TcpListener;
use tonic::{Request, Response, Status};

use super::ServeError;
use crate::startup::Metadata;

/// Interval of probes, by which the changes of a vanished origin are dropped.
const PROBE_INTERVAL: Duration = Duration::from_secs(10);

struct Owner(Catalog);

#[tonic::async_trait]
impl PeerService for Owner {
    async fn forward(&self, request: Request<ForwardRequest>) -> Result<Response<ForwardResponse>, Status> {
        let reply = self.0.serve_peer(request.into_inner().call.into()).await;
        Ok(Response::new(ForwardResponse { reply: reply.into() }))
    }
}

impl Metadata {
    /// Returns the server for the other nodes and gateways, which ends when this service shuts down. Without
    /// [`Settings::peers`](braid_service::Settings::peers), it ends at once.
    pub fn serve_peers(&self, listener: TcpListener) -> BoxFuture<'static, Result<(), ServeError>> {
        let settings = self.service.settings.peers.clone();
        let draining = self.service.shutdown.draining.clone();
        let owner = Owner(self.service.catalog.clone());
        Box::pin(async move {
            let Some(key) = settings.map(|settings| settings.key) else { return Ok(()) };
            let incoming = key.incoming(listener);
            let server = key.server().http2_keepalive_interval(Some(PROBE_INTERVAL));
            let service = PeerServiceServer::new(owner).max_decoding_message_size(MAX_MESSAGE_BYTES);
            Ok(server.serve_with_incoming_shutdown(service, incoming, draining.cancelled_owned()).await?)
        })
    }
}

#[cfg(test)]
mod tests {
    use braid_catalog::Peers;
    use braid_service::{PeerSettings, Settings};
    use braid_tls::peers::InstallationKey;
    use braid_types::Code;
    use bytes::Bytes;

    use super::*;
    use crate::installation::{Installation, metadata};
    use crate::startup::peers::RemotePeers;

    /// Serves the port, and returns the address that it publishes.
    async fn served(key: InstallationKey) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let peers = PeerSettings { key, address: Some(listener.local_addr().unwrap().to_string()) };
        let settings = Settings { peers: Some(peers.clone()), ..Settings::default() };
        tokio::spawn(metadata(&Installation::new(), settings).await.serve_peers(listener));
        RemotePeers::new(peers).own_address().unwrap()
    }

    async fn call(key: InstallationKey, address: &str) -> Result<(), Code> {
        let peers = RemotePeers::new(PeerSettings { key, address: None });
        peers.call(address, Bytes::new()).await.map(drop).map_err(|error| error.code())
    }

    #[tokio::test]
    async fn only_processes_of_the_installation_are_served() {
        let address = served([1; 32].into()).await;
        assert_eq!(call([1; 32].into(), &address).await, Ok(()));
        assert_eq!(call([2; 32].into(), &address).await, Err(Code::Unauthenticated));
    }

    #[tokio::test]
    async fn a_call_to_a_frozen_process_fails() {
        let frozen = TcpListener::bind("127.0.0.1:0").await.unwrap();
        assert!(call([1; 32].into(), &frozen.local_addr().unwrap().to_string()).await.is_err());
    }
}
