//! Mutual TLS between processes, with certificates from one authority.

use std::error::Error;
use std::{fmt, io};

use tonic::transport::{self, Certificate, ClientTlsConfig, Endpoint, Identity, Server, ServerTlsConfig};
use tonic::{Code, ConnectError, Status};

/// A certificate, its private key, and the authority that signs the certificates of all peers.
#[derive(Clone)]
pub struct PeerTls {
    client: ClientTlsConfig,
    server: ServerTlsConfig,
}

impl PeerTls {
    /// Parses PEM input. `certificates` is the certificate and its chain.
    ///
    /// # Errors
    /// If the input is invalid, or the key belongs to another certificate.
    pub fn from_pem(
        certificates: &[u8],
        private_key: &[u8],
        authority: &[u8],
    ) -> Result<Self, transport::Error> {
        let identity = Identity::from_pem(certificates, private_key);
        let authority = Certificate::from_pem(authority);
        let client = ClientTlsConfig::new().ca_certificate(authority.clone()).identity(identity.clone());
        let server = ServerTlsConfig::new().identity(identity).client_ca_root(authority);
        let tls = Self { client, server };
        tls.protect(Endpoint::from_static("https://localhost"))?;
        tls.server()?;
        Ok(tls)
    }

    pub(crate) fn protect(&self, endpoint: Endpoint) -> Result<Endpoint, transport::Error> {
        endpoint.tls_config(self.client.clone())
    }

    pub(crate) fn server(&self) -> Result<Server, transport::Error> {
        Server::builder().tls_config(self.server.clone())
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
