//! Certificates, keys and authorities from PEM files.

use std::sync::Arc;

use rustls::RootCertStore;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::sign::{CertifiedKey, SingleCertAndKey};

use crate::reloading::{File, InvalidTls};

#[expect(deprecated, reason = "TLS uses ring, which has no post-quantum key exchange")]
pub(crate) fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// Returns all items of one kind; at least one.
pub(crate) fn all<T: PemObject>(file: &File, kind: &str) -> Result<Vec<T>, InvalidTls> {
    let items = T::pem_slice_iter(&file.content).collect::<Result<Vec<_>, _>>();
    let items = items.ok().filter(|items| !items.is_empty());
    items.ok_or_else(|| file.invalid(format!("it has no {kind} in PEM format")))
}

pub(crate) fn identity(certificates: &File, key: &File) -> Result<Arc<SingleCertAndKey>, InvalidTls> {
    let chain = all(certificates, "certificate")?;
    let private = all::<PrivateKeyDer<'_>>(key, "private key without a password")?.remove(0);
    let certified = CertifiedKey::from_der(chain, private, &provider()).map_err(|error| {
        key.invalid(format!(
            "it is not the key of a valid certificate in '{}': {error}",
            certificates.path.display()
        ))
    })?;
    Ok(Arc::new(certified.into()))
}

pub(crate) fn authorities(file: &File) -> Result<Arc<RootCertStore>, InvalidTls> {
    let mut roots = RootCertStore::empty();
    for certificate in all(file, "certificate")? {
        roots.add(certificate).map_err(|error| file.invalid(error))?;
    }
    Ok(Arc::new(roots))
}
