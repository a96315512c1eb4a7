//! Mutual TLS between processes, with certificates from one authority.

use std::error::Error;
use std::path::Path;
use std::{fmt, io};

use braid_tls::{ClientTls, Clients, InvalidTls, Protocol, ServerTls, TlsFiles};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tonic::transport::{Channel, Endpoint, Uri};
use tonic::{Code, ConnectError, Status};

/// A certificate, its private key, and the authority that signs the certificates of all peers.
#[derive(Clone)]
pub struct PeerTls {
    client: ClientTls,
    pub(crate) server: ServerTls,
}

impl PeerTls {
    /// Reads the PEM files. New connections use them as they are then.
    ///
    /// # Errors
    /// If a file is invalid, or the key belongs to another certificate.
    pub fn load(files: &TlsFiles, authority: &Path) -> Result<Self, InvalidTls> {
        let server = ServerTls::load(files, &Clients::Required(authority.to_owned()), Protocol::Grpc)?;
        Ok(Self { client: ClientTls::load(files, authority)?, server })
    }

    pub(crate) fn own_name(&self) -> Option<String> {
        self.client.own_name()
    }

    /// Returns a channel that connects on first use, and adds TLS itself. The server's certificate must have this `name`, or else
    /// that of its host.
    pub(crate) fn channel(&self, endpoint: &Endpoint, name: Option<&str>) -> Channel {
        let client = self.client.clone();
        let name = name.or(endpoint.uri().host()).unwrap_or_default().to_owned();
        endpoint.connect_with_connector_lazy(tower::service_fn(move |uri: Uri| {
            let client = client.clone();
            let name = name.clone();
            async move {
                let stream =
                    TcpStream::connect(uri.authority().map_or("", |authority| authority.as_str())).await?;
                stream.set_nodelay(true)?;
                client.connect(&name, stream).await.map(TokioIo::new)
            }
        }))
    }
}

impl fmt::Debug for PeerTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PeerTls")
    }
}

/// Returns the certificate problem that caused, or may have caused, a call to fail.
pub(crate) fn tls_reason(status: &Status, is_encrypted: bool) -> Option<String> {
    let causes = || std::iter::successors(status.source(), |&error| error.source());
    if let Some(error) = causes().filter_map(tls_error).last() {
        return Some(match error {
            rustls::Error::InvalidCertificate(_) => format!("its certificate is refused here: {error}"),
            rustls::Error::InvalidMessage(_) => {
                "it does not use TLS: start it with --cluster-tls-cert".to_owned()
            }
            _ => error.to_string(),
        });
    }
    // A server checks the client's certificate last, and so closes a connection that the client already
    // considers established.
    let is_broken = matches!(status.code(), Code::Unknown | Code::Internal | Code::Cancelled)
        && causes().next().is_some()
        && !causes().any(<dyn Error>::is::<ConnectError>);
    let hint = match is_encrypted {
        true => "it may refuse the certificate of this process",
        false => "if it uses TLS, this process needs --cluster-tls-cert, too",
    };
    is_broken.then(|| format!("the connection broke ({}); {hint}", status.message()))
}

fn tls_error<'a>(cause: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    let inner = cause.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
    inner.and_then(|inner| inner.downcast_ref()).or_else(|| cause.downcast_ref())
}
