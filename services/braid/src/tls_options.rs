//! Options for TLS, and for the HTTP ports. Servers read all of these files again when they change.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use braid_tls::{Clients, Protocol, ServerTls, TlsFiles};
use braid_types::text_file::to_utf8;
use clap::Args;

use crate::config::HttpConfig;

fn files(certificates: Option<&Path>, key: Option<&Path>) -> Option<TlsFiles> {
    Some(TlsFiles { certificates: certificates?.to_owned(), key: key?.to_owned(), decode: to_utf8 })
}

/// Loads the certificate of a port, if one was given.
pub(crate) fn load(
    certificates: Option<&Path>,
    key: Option<&Path>,
    clients: &Clients,
    protocol: Protocol,
) -> anyhow::Result<Option<ServerTls>> {
    Ok(files(certificates, key).map(|files| ServerTls::load(&files, clients, protocol)).transpose()?)
}

/// TLS options of the HTTP port.
#[derive(Debug, Args)]
pub(crate) struct HttpTls {
    /// PEM file with the certificate chain of the HTTP port and the monitoring port; without it, they are not encrypted
    #[arg(long, value_name = "FILE", env = "BRAID_HTTP_TLS_CERT", requires = "http_tls_key")]
    http_tls_cert: Option<PathBuf>,

    /// PEM file with the certificate's private key
    #[arg(long, value_name = "FILE", env = "BRAID_HTTP_TLS_KEY", requires = "http_tls_cert")]
    http_tls_key: Option<PathBuf>,
}

impl HttpTls {
    pub(crate) fn given(&self, clients: &Clients) -> anyhow::Result<Option<ServerTls>> {
        load(self.http_tls_cert.as_deref(), self.http_tls_key.as_deref(), clients, Protocol::Http1)
    }
}

/// Options of the HTTP ports.
#[derive(Debug, Args)]
pub(crate) struct HttpOptions {
    #[command(flatten)]
    tls: HttpTls,

    /// Serve /metrics and /readyz at this address, and no longer on the HTTP port
    #[arg(long, value_name = "ADDR", env = "BRAID_MONITORING")]
    monitoring: Option<SocketAddr>,
}

impl HttpOptions {
    pub(crate) fn given(&self, clients: &Clients) -> anyhow::Result<HttpConfig> {
        Ok(HttpConfig { tls: self.tls.given(clients)?, monitoring: self.monitoring })
    }
}
