//! Connections that follow a client certificate.
//!
//! A connection keeps the certificate of its handshake, and servers refuse its calls once that has expired. So a renewed certificate
//! gets new connections. The old ones close when their calls have ended.

use std::sync::Arc;
use std::task::{Context, Poll};

use braid_types::{Error, Random};
use http::Request;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tonic::body::Body;
use tower::Service;

use crate::channel;
use crate::config::ClientConfig;
use crate::credentials::{CertificateAndKey, Credentials};
use crate::nodes::Nodes;

/// The nodes of a service, for a client whose credentials can change.
#[derive(Clone)]
pub(crate) struct ReconnectingNodes(Arc<Shared>);

struct Shared {
    config: ClientConfig,
    random: Arc<dyn Random>,
    /// The runtime of the channels. That of a caller could end before them.
    runtime: Handle,
    connections: Mutex<Connections>,
}

struct Connections {
    /// The last certificate that was tried. If it was unusable, the nodes have an earlier one.
    certificate: Option<Arc<CertificateAndKey>>,
    nodes: Nodes,
}

impl ReconnectingNodes {
    pub(crate) fn new(config: &ClientConfig, random: Arc<dyn Random>) -> Result<Self, Error> {
        let certificate = config.credentials.as_ref().and_then(Credentials::peek_certificate);
        let nodes = Nodes::new(channel::nodes(config)?, &*random);
        let connections = Mutex::new(Connections { certificate, nodes });
        Ok(Self(Arc::new(Shared { config: config.clone(), random, runtime: Handle::current(), connections })))
    }

    fn get_current(&self) -> Nodes {
        let Shared { config, random, runtime, connections } = &*self.0;
        let mut connections = connections.lock();
        let certificate = config.credentials.as_ref().and_then(Credentials::peek_certificate);
        if certificate != connections.certificate {
            connections.certificate = certificate;
            let _entered = runtime.enter();
            match channel::nodes(config) {
                Ok(nodes) => connections.nodes = Nodes::new(nodes, &**random),
                // A certificate and its key are not always replaced at the same moment.
                Err(error) => tracing::warn!("the earlier client certificate stays in use: {error}"),
            }
        }
        connections.nodes.clone()
    }
}

impl Service<Request<Body>> for ReconnectingNodes {
    type Response = <Nodes as Service<Request<Body>>>::Response;
    type Error = <Nodes as Service<Request<Body>>>::Error;
    type Future = <Nodes as Service<Request<Body>>>::Future;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        self.get_current().call(request)
    }
}
