//! TLS to the database, with the checks that libpq makes in each `sslmode`.
//!
//! rustls judges certificates by the rules of the web, which those from PostgreSQL's manual do not meet: they have X.509's version 1,
//! and the host only in the common name. So certificates are judged here, and rustls gets only their keys. A chain to one of the system's
//! authorities must meet the rules of the web too.

mod chain;
mod handshake;
mod host;
mod refusal;
#[cfg(test)]
mod tests;
mod verifier;

pub(crate) use handshake::{Handshake, Watched};
pub(crate) use refusal::in_words;

use crate::uri::{SslMode, TlsOptions};
use rustls::{
    ClientConfig,
    crypto::CryptoProvider,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    sign::{CertifiedKey, SingleCertAndKey},
};
use std::{path::Path, sync::Arc};
use tokio_postgres_rustls::MakeRustlsConnect;
use verifier::Verifier;
use x509_parser::certificate::X509Certificate;

/// Reads the files anew, so that renewed certificates need no restart. The error is a sentence for the operator.
pub(crate) fn connector(options: &TlsOptions, mode: SslMode) -> Result<MakeRustlsConnect, String> {
    #[expect(deprecated, reason = "TLS uses ring, which has no post-quantum key exchange")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let authorities = match &options.authorities {
        Some(path) => Some(certificates("sslrootcert", path)?),
        None => (mode >= SslMode::VerifyCa).then(|| rustls_native_certs::load_native_certs().certs),
    };
    let verifier = Verifier {
        authorities,
        are_public: options.authorities.is_none(),
        checks_name: mode == SslMode::VerifyFull,
        algorithms: provider.signature_verification_algorithms,
    };
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier));
    let config = match options.certificate.as_deref().zip(options.key.as_deref()) {
        Some((certificate, key)) => {
            let identity = SingleCertAndKey::from(identity(certificate, key, &provider)?);
            builder.with_client_cert_resolver(Arc::new(identity))
        }
        None => builder.with_no_client_auth(),
    };
    Ok(MakeRustlsConnect::new(config))
}

/// Reads the client's certificates and their key.
fn identity(certificate: &Path, key: &Path, provider: &CryptoProvider) -> Result<CertifiedKey, String> {
    let chain = certificates("sslcert", certificate)?;
    let private = PrivateKeyDer::from_pem_file(key)
        .map_err(|error| format!("cannot read the sslkey '{}': {error}", key.display()))?;
    let (certificate, key) = (certificate.display(), key.display());
    let signer = provider.key_provider.load_private_key(private).map_err(|_| {
        format!("the sslkey '{key}' has an unsupported kind of key: use {}", refusal::SUPPORTED_KEYS)
    })?;
    let certified = parse(&chain[0]).map(|own| own.public_key().raw.to_vec());
    let certified = certified.ok_or_else(|| format!("the sslcert '{certificate}' is not valid X.509"))?;
    if signer.public_key().is_some_and(|public| public[..] != certified[..]) {
        return Err(format!(
            "the sslkey '{key}' does not belong to the first certificate in the sslcert '{certificate}'"
        ));
    }
    Ok(CertifiedKey::new(chain, signer))
}

/// Returns at least one certificate.
fn certificates(setting: &str, path: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    match CertificateDer::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<_>, _>>) {
        Ok(found) if found.is_empty() => {
            Err(format!("the {setting} '{}' has no certificate in PEM", path.display()))
        }
        Ok(found) => Ok(found),
        Err(error) => Err(format!("cannot read the {setting} '{}': {error}", path.display())),
    }
}

fn parse(der: &[u8]) -> Option<X509Certificate<'_>> {
    let (rest, certificate) = x509_parser::parse_x509_certificate(der).ok()?;
    rest.is_empty().then_some(certificate)
}
