//! The certificate authorities that connections to S3 trust: those of the system, and those in `AWS_CA_BUNDLE`.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use aws_smithy_http_client::tls::{TlsContext, TrustStore};
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

/// The content of the file, read once like the system's authorities.
static BUNDLE: LazyLock<Result<Option<Vec<u8>>, InvalidCaBundle>> = LazyLock::new(|| {
    let file = std::env::var_os("AWS_CA_BUNDLE").filter(|file| !file.is_empty());
    file.map(|file| read(Path::new(&file))).transpose()
});

/// Error for a file in `AWS_CA_BUNDLE` that cannot be used.
#[derive(Debug, Clone, thiserror::Error)]
#[error("AWS_CA_BUNDLE must name a PEM file with certificates; '{}' cannot be used: {reason}", file.display())]
pub struct InvalidCaBundle {
    file: PathBuf,
    reason: String,
}

/// Checks the file that `AWS_CA_BUNDLE` names, if it is set.
///
/// # Errors
/// If it cannot be read or holds no certificates. Connections then trust only the system's authorities.
pub fn check_ca_bundle() -> Result<(), InvalidCaBundle> {
    BUNDLE.as_ref().map(drop).map_err(Clone::clone)
}

pub(super) fn tls_context() -> TlsContext {
    let Ok(Some(pem)) = &*BUNDLE else { return TlsContext::default() };
    let trusted = TrustStore::default().with_pem_certificate(pem.clone());
    TlsContext::builder().with_trust_store(trusted).build().expect("a trust store is all that it needs")
}

/// The SDK panics on a certificate that it cannot parse, so each is tried first.
fn read(file: &Path) -> Result<Vec<u8>, InvalidCaBundle> {
    let invalid = |reason: String| InvalidCaBundle { file: file.to_owned(), reason };
    let pem = std::fs::read(file).map_err(|error| invalid(error.to_string()))?;
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(&pem) {
        let certificate = certificate.map_err(|error| invalid(error.to_string()))?;
        roots.add(certificate).map_err(|error| invalid(error.to_string()))?;
    }
    if roots.is_empty() { Err(invalid("it has none".to_owned())) } else { Ok(pem) }
}
