//! The client's side of connections between servers.

use std::io;
use std::path::Path;
use std::sync::Arc;

use braid_boxed::boxed;
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ConfigBuilder, WantsVerifier};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use webpki::EndEntityCert;

use crate::pem;
use crate::reloading::{File, InvalidTls, Reloading};
use crate::server::TlsFiles;

/// A certificate to present, and the authorities of servers. Cheap to clone.
#[derive(Clone)]
pub struct ClientTls(Arc<Reloading<ClientConfig>>);

impl ClientTls {
    /// Reads the files.
    ///
    /// # Errors
    /// Names the file that is missing or invalid.
    pub fn load(files: &TlsFiles, authorities: &Path) -> Result<Self, InvalidTls> {
        let build = |files: &[File]| {
            let trusting = builder().with_root_certificates(pem::authorities(&files[2])?);
            let mut config = trusting.with_client_cert_resolver(pem::identity(&files[0], &files[1])?);
            config.alpn_protocols = vec![b"h2".to_vec()];
            Ok(config)
        };
        Ok(Self(Arc::new(Reloading::new(
            &[&files.certificates, &files.key, authorities],
            files.decode,
            Box::new(build),
        )?)))
    }

    /// Returns a host name for which its own certificate is valid, if there is one.
    pub fn own_name(&self) -> Option<String> {
        let identity = self.0.current().client_auth_cert_resolver.resolve(&[], &[])?;
        let certificate = EndEntityCert::try_from(identity.cert.first()?).ok()?;
        certificate.valid_dns_names().next().map(|name| name.replace('*', "any"))
    }

    /// Begins TLS for gRPC with the server `host`.
    #[boxed]
    pub async fn connect(&self, host: &str, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        TlsConnector::from(self.0.current()).connect(server_name(host)?, stream).await
    }
}

fn builder() -> ConfigBuilder<ClientConfig, WantsVerifier> {
    let builder = ClientConfig::builder_with_provider(pem::provider());
    builder.with_safe_default_protocol_versions().expect("the provider has both versions")
}

fn server_name(host: &str) -> io::Result<ServerName<'static>> {
    host.trim_matches(['[', ']']).to_owned().try_into().map_err(io::Error::other)
}
