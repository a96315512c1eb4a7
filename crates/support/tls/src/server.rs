//! The TLS settings of a port.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use rustls::server::danger::ClientCertVerifier;
use rustls::server::{NoClientAuth, WebPkiClientVerifier};
use rustls::{RootCertStore, ServerConfig};

use crate::pem;
use crate::reloading::{Decode, File, InvalidTls, Reloading};
use crate::verifiers::VerifiedLater;

/// PEM files with a certificate chain and its private key.
#[derive(Debug, Clone)]
pub struct TlsFiles {
    /// The certificate, then its chain.
    pub certificates: PathBuf,
    /// The private key.
    pub key: PathBuf,
    /// Applied to these files, and to those that go with them.
    pub decode: Decode,
}

/// What a port asks of its clients.
#[derive(Debug, Clone)]
pub enum Clients {
    /// No certificate.
    Anonymous,
    /// A certificate, if they have one. It is judged at each request, so that a refusal can say why.
    Optional {
        /// PEM file with the authorities that vouch for clients.
        authorities: PathBuf,
        /// PEM file with their revocation lists. With it, every authority needs a list that has not expired.
        revocations: Option<PathBuf>,
    },
}

/// What a port offers by ALPN.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protocol {
    /// HTTP/1.1 alone, as S3 does.
    Http1,
    /// HTTP/2.
    Grpc,
}

/// The certificate of a port, and the authorities of its clients. Cheap to clone.
#[derive(Clone)]
pub struct ServerTls(pub(crate) Arc<Reloading<Loaded>>);

#[derive(Clone)]
pub(crate) struct Loaded {
    pub(crate) config: Arc<ServerConfig>,
    pub(crate) clients: Arc<dyn ClientCertVerifier>,
    pub(crate) authorities: Arc<RootCertStore>,
}

impl ServerTls {
    /// Reads the files.
    ///
    /// # Errors
    /// Names the file that is missing or invalid.
    pub fn load(files: &TlsFiles, clients: &Clients, protocol: Protocol) -> Result<Self, InvalidTls> {
        let mut paths = vec![&*files.certificates, &files.key];
        if let Clients::Optional { authorities, revocations } = clients {
            paths.extend([Some(authorities.as_path()), revocations.as_deref()].into_iter().flatten());
        }
        let build = Box::new(move |files: &[File]| build(files, protocol));
        Ok(Self(Arc::new(Reloading::new(&paths, files.decode, build)?)))
    }

    pub(crate) fn without_files(loaded: Loaded) -> Self {
        let fixed =
            Reloading::new(&[], std::convert::identity, Box::new(move |_: &[File]| Ok(loaded.clone())));
        Self(Arc::new(fixed.expect("it reads no file")))
    }
}

fn build(files: &[File], protocol: Protocol) -> Result<Loaded, InvalidTls> {
    let clients = files.get(2).map(|authorities| verifier(authorities, files.get(3))).transpose()?;
    let is_optional = clients.is_some();
    let clients = clients.unwrap_or_else(|| Arc::new(NoClientAuth));
    let at_handshake =
        if is_optional { Arc::new(VerifiedLater(Arc::clone(&clients))) } else { Arc::clone(&clients) };
    let mut config = ServerConfig::builder_with_provider(pem::provider())
        .with_safe_default_protocol_versions()
        .expect("the provider has both versions")
        .with_client_cert_verifier(at_handshake)
        .with_cert_resolver(pem::identity(&files[0], &files[1])?);
    config.alpn_protocols = match protocol {
        Protocol::Http1 => vec![b"http/1.1".to_vec(), b"http/1.0".to_vec()],
        Protocol::Grpc => vec![b"h2".to_vec(), b"http/1.1".to_vec()],
    };
    let authorities = files.get(2).map(pem::authorities).transpose()?;
    let authorities = authorities.unwrap_or_else(|| Arc::new(RootCertStore::empty()));
    Ok(Loaded { config: Arc::new(config), clients, authorities })
}

fn verifier(
    authorities: &File,
    revocations: Option<&File>,
) -> Result<Arc<dyn ClientCertVerifier>, InvalidTls> {
    let lists = revocations.map(|file| pem::all(file, "revocation list")).transpose()?;
    WebPkiClientVerifier::builder_with_provider(pem::authorities(authorities)?, pem::provider())
        .with_crls(lists.unwrap_or_default())
        .enforce_revocation_expiration()
        .build()
        .map_err(|error| revocations.unwrap_or(authorities).invalid(error))
}

impl fmt::Debug for ServerTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ServerTls")
    }
}
