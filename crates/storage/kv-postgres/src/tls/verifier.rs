//! The answers to rustls's questions about a server.

use super::{
    chain::{Candidates, subject},
    host::check_host,
    parse,
    refusal::Refusal,
};
use rustls::{
    DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    client::{verify_server_cert_signed_by_trust_anchor, verify_server_name},
    crypto::{WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key},
    pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime},
    server::ParsedCertificate,
};
use webpki::RawPublicKeyEntity;
use x509_parser::certificate::X509Certificate;

#[derive(Debug)]
pub(super) struct Verifier {
    /// Without them, any certificate passes.
    pub(super) authorities: Option<Vec<CertificateDer<'static>>>,
    /// Whether they are the system's, from which anyone can get a certificate. A chain must then also pass rustls's own checks.
    pub(super) are_public: bool,
    pub(super) checks_name: bool,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    /// Checks a chain by the rules of the web, under which the common name never counts.
    fn check_as_on_the_web(
        &self,
        own: &CertificateDer<'_>,
        authorities: &[&X509Certificate<'_>],
        host: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<(), Error> {
        let mut intermediates: Vec<_> =
            authorities.iter().map(|authority| CertificateDer::from(authority.as_raw())).collect();
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(intermediates.pop());
        let own = ParsedCertificate::try_from(own)?;
        verify_server_cert_signed_by_trust_anchor(&own, &roots, &intermediates, now, self.algorithms.all)?;
        if self.checks_name { verify_server_name(&own, host) } else { Ok(()) }
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(trusted) = &self.authorities else { return Ok(ServerCertVerified::assertion()) };
        let certificate = parse(own).ok_or(Refusal::Malformed)?;
        let (trusted, sent) = (parse_all(trusted), parse_all(intermediates));
        let seconds = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
        let candidates = Candidates { trusted: &trusted, sent: &sent, now: seconds };
        let authorities = candidates.authorities_of(&certificate)?;
        if self.checks_name {
            check_host(&certificate, &host.to_str())?;
        }
        let constraining = authorities.iter().find(|one| !matches!(one.name_constraints(), Ok(None)));
        if let Some(constraining) = constraining {
            self.check_as_on_the_web(own, &authorities, host, now)
                .map_err(|_| Refusal::Constrained(subject(constraining)))?;
        } else if self.are_public {
            self.check_as_on_the_web(own, &authorities, host, now).map_err(|_| Refusal::NotForTheWeb)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let key = key_of(certificate)?;
        let key = RawPublicKeyEntity::try_from(&key).map_err(|_| Refusal::Malformed)?;
        // In this version, a scheme does not name the curve, so it can have several algorithms.
        let schemes = self.algorithms.mapping.iter().filter(|(scheme, _)| *scheme == signature.scheme);
        let mut algorithms = schemes.flat_map(|(_, algorithms)| algorithms.iter());
        if algorithms
            .any(|algorithm| key.verify_signature(*algorithm, message, signature.signature()).is_ok())
        {
            Ok(HandshakeSignatureValid::assertion())
        } else {
            Err(Refusal::UnprovenKey.into())
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature_with_raw_key(message, &key_of(certificate)?, signature, &self.algorithms)
            .map_err(|_| Refusal::UnprovenKey.into())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// Leaves out those that are malformed, since the chain may not need them.
fn parse_all<'d>(certificates: &'d [CertificateDer<'_>]) -> Vec<X509Certificate<'d>> {
    certificates.iter().filter_map(|der| parse(der)).collect()
}

fn key_of(certificate: &[u8]) -> Result<SubjectPublicKeyInfoDer<'static>, Refusal> {
    let certificate = parse(certificate).ok_or(Refusal::Malformed)?;
    Ok(certificate.public_key().raw.to_vec().into())
}
