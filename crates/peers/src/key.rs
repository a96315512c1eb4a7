//! The key with which processes of one installation authenticate each other.

use std::sync::Arc;
use std::{fmt, io};

use braid_tls::Connection;
use braid_types::flow_control::{CONNECTION_WINDOW, STREAM_WINDOW};
use futures::Stream;
use subtle::ConstantTimeEq;
use tokio::net::TcpListener;
use tonic::metadata::{Ascii, MetadataMap, MetadataValue};
use tonic::service::Interceptor;
use tonic::transport::{Channel, Server};
use tonic::{Request, Status};
use tracing::{debug_span, field};

use crate::address::{InvalidAddress, closely_watched, endpoint};
use crate::tls::{PeerTls, tls_reason};

const HEADER: &str = "authorization";

/// A key known only to processes that have the installation's master key, plus this process's certificate if
/// connections are encrypted. As an interceptor, it signs a client's calls.
#[derive(Clone)]
pub struct InstallationKey {
    header: MetadataValue<Ascii>,
    accepted: Arc<[MetadataValue<Ascii>]>,
    tls: Option<PeerTls>,
}

impl InstallationKey {
    /// Wraps a key derived from the master key.
    pub fn new(key: [u8; 32]) -> Self {
        Self { header: header(&key), accepted: [header(&key)].into(), tls: None }
    }

    /// Accepts calls with any of these keys, for example during a rotation of the master key.
    #[must_use]
    pub fn accepting(self, keys: &[[u8; 32]]) -> Self {
        Self { accepted: keys.iter().map(header).collect(), ..self }
    }

    /// Encrypts connections if a certificate is given.
    #[must_use]
    pub fn with_tls(self, tls: Option<PeerTls>) -> Self {
        Self { tls, ..self }
    }

    /// Returns a channel to a process of the given kind at `HOST:PORT`. It connects on first use.
    ///
    /// # Errors
    /// If the address is invalid.
    pub fn channel(&self, process: &'static str, address: &str) -> Result<Channel, InvalidAddress> {
        let endpoint = endpoint(process, address)?;
        Ok(self.tls.as_ref().map_or_else(|| endpoint.connect_lazy(), |tls| tls.channel(&endpoint, None)))
    }

    /// Returns how this process tells others that it listens at `HOST:PORT`. With TLS that is `NAME@HOST:PORT`, with a name of its
    /// certificate, because certificates seldom have the IP address of a process.
    pub fn published(&self, address: &str) -> String {
        let name = self.tls.as_ref().and_then(PeerTls::own_name);
        name.map_or_else(|| address.to_owned(), |name| format!("{name}@{address}"))
    }

    /// Returns a channel to a [published](Self::published) address. Its calls fail within two seconds if that process hangs.
    ///
    /// # Errors
    /// If the address is invalid.
    pub fn channel_to_published(&self, published: &str) -> Result<Channel, InvalidAddress> {
        let (name, address) =
            published.split_once('@').map_or((None, published), |(name, address)| (Some(name), address));
        let endpoint = closely_watched(endpoint("node", address)?);
        Ok(self.tls.as_ref().map_or_else(|| endpoint.connect_lazy(), |tls| tls.channel(&endpoint, name)))
    }

    /// Returns the connections for a [`server`](Self::server).
    pub fn incoming(&self, listener: TcpListener) -> impl Stream<Item = io::Result<Connection>> + use<> {
        braid_tls::incoming(listener, self.tls.as_ref().map(|tls| tls.server.clone()))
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

    /// Adds the cause of a connection failure to a call's status if either side uses encryption. The original
    /// status omits it.
    pub fn explain(&self, status: Status) -> Status {
        match tls_reason(&status, self.tls.is_some()) {
            Some(reason) => Status::new(status.code(), reason),
            None => status,
        }
    }

    /// Adds the key and the current trace context to a request.
    pub fn sign<T>(&self, request: &mut Request<T>) {
        request.metadata_mut().insert(HEADER, self.header.clone());
        braid_trace_context::inject(request.metadata_mut().as_mut());
    }

    /// Rejects calls from outside the installation. `process` is the kind of process that was called, such as
    /// `worker`.
    ///
    /// # Errors
    /// `UNAUTHENTICATED` if the caller has another key.
    pub fn check(&self, metadata: &MetadataMap, process: &str) -> Result<(), Status> {
        let given = metadata.get(HEADER).map(MetadataValue::as_bytes).unwrap_or_default();
        if self.accepted.iter().any(|key| given.ct_eq(key.as_bytes()).into()) {
            return Ok(());
        }
        let message =
            format!("this {process} belongs to another installation: all processes need the same master key");
        Err(Status::unauthenticated(message))
    }
}

fn header(key: &[u8; 32]) -> MetadataValue<Ascii> {
    let mut value: MetadataValue<Ascii> =
        format!("Bearer {}", hex::encode(key)).parse().expect("hexadecimal digits are a header's value");
    value.set_sensitive(true);
    value
}

impl From<[u8; 32]> for InstallationKey {
    fn from(key: [u8; 32]) -> Self {
        Self::new(key)
    }
}

impl Interceptor for InstallationKey {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        self.sign(&mut request);
        Ok(request)
    }
}

impl fmt::Debug for InstallationKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("InstallationKey")
    }
}
