//! What no PostgreSQL can be made to do. `tests/system/postgres/test_tls.py` compares the rest with libpq.

use super::{host::covers, in_words, verifier::Verifier};
use rustls::{
    ClientConfig, ClientConnection, Connection, Error, ServerConfig, ServerConnection,
    SupportedProtocolVersion,
    client::danger::ServerCertVerifier,
    pki_types::{PrivateKeyDer, UnixTime},
    sign::{CertifiedKey, SingleCertAndKey},
    version::{TLS12, TLS13},
};
use std::sync::Arc;

#[test]
fn a_star_stands_for_one_label() {
    for host in ["db.example.com", "DB.Example.com", "db.example.com."] {
        assert!(covers("*.example.com", host) && covers("db.example.com", host), "{host}");
    }
    for host in ["example.com", "a.db.example.com", "db.example.com.org", "db.anexample.com"] {
        assert!(!covers("*.example.com", host) && !covers("db.example.com", host), "{host}");
    }
    for name in ["*", "*.", "d*.example.com", "db.*.com"] {
        assert!(!covers(name, "db.example.com") && !covers(name, "db"), "{name}");
    }
}

/// Shakes hands with a server that shows a trusted certificate, and signs with its key or with another.
fn shake_hands(version: &'static SupportedProtocolVersion, has_key: bool) -> Result<(), Error> {
    #[expect(deprecated, reason = "TLS uses ring, which has no post-quantum key exchange")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let [shown, other] = [(); 2].map(|()| rcgen::generate_simple_self_signed(["db".to_owned()]).unwrap());
    let key = if has_key { &shown.signing_key } else { &other.signing_key };
    let key = provider.key_provider.load_private_key(PrivateKeyDer::Pkcs8(key.serialize_der().into()))?;
    let chain = vec![shown.cert.der().clone()];
    let algorithms = provider.signature_verification_algorithms;
    let verifier =
        Verifier { authorities: Some(chain.clone()), are_public: false, checks_name: true, algorithms };
    let server = ServerConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(&[version])?
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(CertifiedKey::new(chain, key))));
    let client = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[version])?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    let mut from = Connection::from(ClientConnection::new(Arc::new(client), "db".try_into().unwrap())?);
    let mut to = Connection::from(ServerConnection::new(Arc::new(server))?);
    while from.is_handshaking() || to.is_handshaking() {
        let mut flight = Vec::new();
        from.write_tls(&mut flight).unwrap();
        to.read_tls(&mut flight.as_slice()).unwrap();
        to.process_new_packets()?;
        std::mem::swap(&mut from, &mut to);
    }
    Ok(())
}

#[test]
fn a_server_must_have_the_key_of_its_certificate() {
    for version in [&TLS12, &TLS13] {
        shake_hands(version, true).unwrap();
        let refusal = in_words(&shake_hands(version, false).unwrap_err());
        assert!(refusal.starts_with("it has not proved that it has the key"), "{refusal}");
    }
}

#[test]
fn the_common_name_counts_only_under_an_authority_that_was_given() {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

    let mut root = CertificateParams::default();
    root.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let root = CertifiedIssuer::self_signed(root, KeyPair::generate().unwrap()).unwrap();
    #[expect(deprecated, reason = "TLS uses ring, which has no post-quantum key exchange")]
    let algorithms = rustls::crypto::ring::default_provider().signature_verification_algorithms;
    let passes = |names: &[String], are_public| {
        let mut server = CertificateParams::new(names).unwrap();
        server.distinguished_name.push(DnType::CommonName, "db");
        let server = server.signed_by(&KeyPair::generate().unwrap(), &root).unwrap();
        let verifier = Verifier {
            authorities: Some(vec![root.der().clone()]),
            are_public,
            checks_name: true,
            algorithms,
        };
        let now = UnixTime::since_unix_epoch(std::time::Duration::from_secs(1_800_000_000));
        verifier.verify_server_cert(server.der(), &[], &"db".try_into().unwrap(), &[], now).is_ok()
    };
    assert_eq!(
        [passes(&[], false), passes(&[], true), passes(&["db".to_owned()], true)],
        [true, false, true]
    );
}
