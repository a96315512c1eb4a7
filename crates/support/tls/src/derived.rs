//! Mutual TLS between processes that share a secret key. Each of them derives the same authority from it, so nobody hands out certificates.
//!
//! The certificate of a key has a name that is derived from the key too. A client asks for that name, so a server with several keys
//! presents the right certificate, and one without the key refuses before the handshake ends. Certificates name no host and do not expire.
//!
//! Processes of different releases must derive the same keys and names, so the labels in this file must not change.

use std::sync::Arc;
use std::{fmt, io};

use braid_boxed::boxed;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DistinguishedName, DnType, IsCa, KeyPair};
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::{ResolvesServerCertUsingSni, WebPkiClientVerifier};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::TLS13;
use rustls::{AlertDescription, ClientConfig, RootCertStore, ServerConfig};
use sha2::{Digest, Sha256};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::pem;
use crate::server::{Loaded, ServerTls};

/// What precedes the 32 bytes of an Ed25519 key in PKCS #8 (RFC 8410).
const ED25519_PREFIX: [u8; 16] = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

/// Both sides of connections between the holders of a key. Cheap to clone.
#[derive(Clone)]
pub struct DerivedTls {
    name: ServerName<'static>,
    client: Arc<ClientConfig>,
    server: ServerTls,
}

/// Why a client got no connection.
#[derive(Debug, thiserror::Error)]
pub enum HandshakeError {
    /// The server does not have the client's key.
    #[error("it has another key")]
    OtherKey,
    /// The server speaks another protocol.
    #[error("it does not use TLS, so it is of an older release or another program")]
    NoTls,
    /// The connection broke.
    #[error(transparent)]
    Broken(io::Error),
}

impl DerivedTls {
    /// Calls with the key `own`. As a server, it accepts that key and those in `others`.
    pub fn new(own: &[u8; 32], others: &[[u8; 32]]) -> Self {
        let identities: Vec<_> = std::iter::once(own).chain(others).map(Identity::derive).collect();
        let own = &identities[0];
        Self {
            name: own.name.clone().try_into().expect("hexadecimal digits are a host name"),
            client: Arc::new(configure_client(own, own.certified.clone())),
            server: configure_server(&identities),
        }
    }

    /// Returns the settings of a port that serves only the holders of its keys.
    pub fn server(&self) -> &ServerTls {
        &self.server
    }

    /// Begins TLS for gRPC.
    ///
    /// # Errors
    /// If the server does not prove that it has the key.
    #[boxed]
    pub async fn connect(&self, stream: TcpStream) -> Result<TlsStream<TcpStream>, HandshakeError> {
        let connected = TlsConnector::from(Arc::clone(&self.client)).connect(self.name.clone(), stream).await;
        connected.map_err(|error| match error.get_ref().and_then(|inner| inner.downcast_ref()) {
            Some(
                rustls::Error::AlertReceived(AlertDescription::AccessDenied)
                | rustls::Error::InvalidCertificate(_),
            ) => HandshakeError::OtherKey,
            Some(rustls::Error::InvalidMessage(_)) => HandshakeError::NoTls,
            _ => HandshakeError::Broken(error),
        })
    }
}

impl fmt::Debug for DerivedTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DerivedTls")
    }
}

/// All that is derived from one key.
struct Identity {
    name: String,
    authority: CertificateDer<'static>,
    certified: CertifiedKey,
}

impl Identity {
    fn derive(key: &[u8; 32]) -> Self {
        let name = format!("{}.braid.invalid", hex::encode(&derive_part(key, "name")[..8]));
        let mut params = name_certificate(&format!("authority of {name}"), Vec::new());
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        let authority = CertifiedIssuer::self_signed(params, derive_key_pair(key, "authority"))
            .expect("an Ed25519 key signs");
        let pair = derive_key_pair(key, "process");
        let certificate = name_certificate(&name, vec![name.clone()]).signed_by(&pair, &authority);
        let chain = vec![certificate.expect("an Ed25519 key signs").der().clone()];
        let certified = CertifiedKey::from_der(chain, pair.into(), &pem::provider());
        let certified = certified.expect("the certificate is that of the key");
        Self { name, authority: authority.der().clone(), certified }
    }
}

fn derive_part(key: &[u8; 32], label: &str) -> [u8; 32] {
    Sha256::new().chain_update(label).chain_update(key).finalize().into()
}

fn derive_key_pair(key: &[u8; 32], label: &str) -> KeyPair {
    KeyPair::try_from([&ED25519_PREFIX[..], &derive_part(key, label)].concat())
        .expect("any 32 bytes are an Ed25519 key")
}

fn name_certificate(common_name: &str, hosts: Vec<String>) -> CertificateParams {
    let mut params = CertificateParams::new(hosts).expect("the names are ASCII");
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    params
}

fn collect_authorities(identities: &[Identity]) -> Arc<RootCertStore> {
    let mut authorities = RootCertStore::empty();
    authorities.add_parsable_certificates(identities.iter().map(|identity| identity.authority.clone()));
    Arc::new(authorities)
}

fn configure_client(server: &Identity, presented: CertifiedKey) -> ClientConfig {
    let mut config = ClientConfig::builder_with_provider(pem::provider())
        .with_protocol_versions(&[&TLS13])
        .expect("the provider has TLS 1.3")
        .with_root_certificates(collect_authorities(std::slice::from_ref(server)))
        .with_client_cert_resolver(Arc::new(SingleCertAndKey::from(presented)));
    config.alpn_protocols = vec![b"h2".to_vec()];
    config
}

fn configure_server(identities: &[Identity]) -> ServerTls {
    let mut by_name = ResolvesServerCertUsingSni::new();
    for Identity { name, certified, .. } in identities {
        by_name.add(name, certified.clone()).expect("the certificate has this name");
    }
    let authorities = collect_authorities(identities);
    let clients = WebPkiClientVerifier::builder_with_provider(Arc::clone(&authorities), pem::provider());
    let clients = clients.build().expect("there is an authority");
    let mut config = ServerConfig::builder_with_provider(pem::provider())
        .with_protocol_versions(&[&TLS13])
        .expect("the provider has TLS 1.3")
        .with_client_cert_verifier(Arc::clone(&clients))
        .with_cert_resolver(Arc::new(by_name));
    config.alpn_protocols = vec![b"h2".to_vec()];
    ServerTls::without_files(Loaded { config: Arc::new(config), clients, authorities })
}

#[cfg(test)]
mod tests {
    use rcgen::PublicKeyData;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;
    use crate::Connection;

    const OLD: [u8; 32] = [1; 32];
    const NEW: [u8; 32] = [2; 32];

    /// Sends one byte. Returns how the client's handshake has ended, and whether the server got the byte.
    async fn send(client: &DerivedTls, server: &DerivedTls) -> (Result<(), HandshakeError>, bool) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let mut connection = Connection::new(listener.accept().await.unwrap().0, Some(server.server()));
        let sending = async {
            let mut stream = client.connect(stream).await?;
            // The server may have refused the client by now.
            let _ = stream.write_all(b"x").await;
            Ok(stream)
        };
        let (sent, read) = tokio::join!(sending, connection.read_u8());
        (sent.map(drop), read.is_ok())
    }

    #[tokio::test]
    async fn neighbouring_steps_of_a_rotation_reach_each_other() {
        let steps = [(OLD, &[][..]), (OLD, &[NEW]), (NEW, &[OLD]), (NEW, &[])];
        let steps = steps.map(|(own, others)| DerivedTls::new(&own, others));
        for (earlier, later) in steps.iter().zip(&steps[1..]) {
            assert!(matches!(send(earlier, later).await, (Ok(()), true)));
            assert!(matches!(send(later, earlier).await, (Ok(()), true)));
        }
        for (client, server) in [(0, 3), (3, 0), (2, 0)] {
            let sent = send(&steps[client], &steps[server]).await;
            assert!(matches!(sent, (Err(HandshakeError::OtherKey), false)), "{sent:?}");
        }
    }

    #[tokio::test]
    async fn a_client_that_knows_the_name_but_not_the_key_is_not_served() {
        let (server, ours) = (DerivedTls::new(&OLD, &[]), Identity::derive(&OLD));
        let anonymous = ClientConfig::builder_with_provider(pem::provider())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(collect_authorities(std::slice::from_ref(&ours)))
            .with_no_client_auth();
        for config in [anonymous, configure_client(&ours, Identity::derive(&NEW).certified)] {
            let client = DerivedTls { client: Arc::new(config), ..server.clone() };
            assert!(matches!(send(&client, &server).await, (Ok(()), false)));
        }
    }

    #[tokio::test]
    async fn a_server_that_knows_the_name_but_not_the_key_is_sent_nothing() {
        let (client, name) = (DerivedTls::new(&OLD, &[]), Identity::derive(&OLD).name);
        let pair = derive_key_pair(&NEW, "process");
        let certificate = name_certificate(&name, vec![name.clone()]).self_signed(&pair).unwrap();
        let certified =
            CertifiedKey::from_der(vec![certificate.der().clone()], pair.into(), &pem::provider());
        let identity = Identity { certified: certified.unwrap(), ..Identity::derive(&OLD) };
        let server = DerivedTls { server: configure_server(&[identity]), ..client.clone() };
        assert!(matches!(send(&client, &server).await, (Err(HandshakeError::OtherKey), false)));
    }

    #[test]
    fn every_release_derives_the_same_name_and_authority() {
        assert_eq!(Identity::derive(&OLD).name, "54360ea2a4bdfecf.braid.invalid");
        assert_eq!(
            hex::encode(derive_key_pair(&OLD, "authority").der_bytes()),
            "49678c642180f346b70feaf09e7ceed69350be537650212762198e1887069208"
        );
    }
}
