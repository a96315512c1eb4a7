//! A verifier that only makes a client prove that it has the key of its certificate.

use std::sync::Arc;

use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer as Der, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};

type Signed = Result<HandshakeSignatureValid, Error>;

/// Leaves the chain of a client to [`ClientCertificate::verify`](crate::ClientCertificate::verify).
#[derive(Debug)]
pub(crate) struct VerifiedLater(pub(crate) Arc<dyn ClientCertVerifier>);

impl ClientCertVerifier for VerifiedLater {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.0.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        _: &Der<'_>,
        _: &[Der<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &Der<'_>,
        signature: &DigitallySignedStruct,
    ) -> Signed {
        self.0.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &Der<'_>,
        signature: &DigitallySignedStruct,
    ) -> Signed {
        self.0.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
