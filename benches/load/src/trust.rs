//! The certificate authorities that clients trust.

use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use anyhow::{Context, ensure};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// The system's authorities, and those of a CA file.
pub(crate) struct Trust {
    /// The content of the CA file.
    pub(crate) pem: Option<Vec<u8>>,
    authorities: RootCertStore,
    /// Made on first use, because reading the system's authorities takes time.
    connector: OnceLock<TlsConnector>,
}

impl Trust {
    /// # Errors
    /// If the file cannot be read or has no certificate.
    pub(crate) fn load(ca_file: Option<&Path>) -> anyhow::Result<Self> {
        let mut trust = Self { pem: None, authorities: RootCertStore::empty(), connector: OnceLock::new() };
        if let Some(file) = ca_file {
            trust.read(file).with_context(|| format!("the CA file '{}'", file.display()))?;
        }
        Ok(trust)
    }

    fn read(&mut self, file: &Path) -> anyhow::Result<()> {
        for certificate in CertificateDer::pem_slice_iter(self.pem.insert(std::fs::read(file)?)) {
            self.authorities.add(certificate?)?;
        }
        ensure!(!self.authorities.is_empty(), "it has no certificate in PEM format");
        Ok(())
    }

    /// Begins TLS with the server `host`.
    pub(crate) async fn connect(&self, host: &str, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        self.connector.get_or_init(|| self.new_connector()).connect(name, stream).await
    }

    fn new_connector(&self) -> TlsConnector {
        let mut authorities = self.authorities.clone();
        authorities.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        #[expect(deprecated, reason = "TLS uses ring, which has no post-quantum key exchange")]
        let config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
            .with_safe_default_protocol_versions()
            .expect("the provider has both versions")
            .with_root_certificates(authorities)
            .with_no_client_auth();
        Arc::new(config).into()
    }
}
