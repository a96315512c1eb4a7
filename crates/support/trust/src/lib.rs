//! The certificate authorities that TLS clients trust: those of the system, and those that are given.
//!
//! Small container images have no authorities, and tonic and reqwest then refuse to make a client. Here the given ones are enough,
//! and plain HTTP needs none. An `option` is the name of the setting by which a user gives authorities.

use std::sync::LazyLock;

use reqwest::{Certificate, Client, ClientBuilder};
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, TrustAnchor};

const NONE_IN_SYSTEM: &str = "this system has no CA certificates";

/// They are read on first use, because that takes milliseconds.
static OF_SYSTEM: LazyLock<RootCertStore> = LazyLock::new(|| {
    let mut authorities = RootCertStore::empty();
    authorities.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    authorities
});

/// Returns the system's authorities and those in the PEM text `given`, for a connection that certainly has TLS.
///
/// # Errors
/// A sentence that names `option`, if there is no authority or `given` is damaged.
pub fn collect_authorities(given: Option<&[u8]>, option: &str) -> Result<Vec<TrustAnchor<'static>>, String> {
    add_authorities(OF_SYSTEM.clone(), given, option)
}

fn add_authorities(
    mut authorities: RootCertStore,
    given: Option<&[u8]>,
    option: &str,
) -> Result<Vec<TrustAnchor<'static>>, String> {
    let certificates = CertificateDer::pem_slice_iter(given.unwrap_or_default())
        .collect::<Result<Vec<_>, _>>()
        .map_err(|error| format!("the file in {option} is not PEM: {error}"))?;
    authorities.add_parsable_certificates(certificates);
    match (authorities.is_empty(), given) {
        (false, _) => Ok(authorities.roots),
        (true, Some(_)) => Err(format!("{NONE_IN_SYSTEM}, and neither has the file in {option}")),
        (true, None) => Err(format!("{NONE_IN_SYSTEM}: {}", advise_on(option))),
    }
}

/// Builds a client that trusts the system's authorities and the `given` ones. With neither, it can still use plain HTTP.
///
/// # Errors
/// If the builder's settings or a given certificate are invalid.
pub fn build_http_client(
    builder: impl Fn() -> ClientBuilder,
    given: &[Certificate],
) -> reqwest::Result<Client> {
    install_crypto_provider();
    let with_system = builder().tls_certs_merge(given.to_vec()).build();
    with_system.or_else(|_| builder().tls_certs_only(given.to_vec()).build())
}

/// Chooses the cryptography of this process, which reqwest needs before it builds a client.
pub fn install_crypto_provider() {
    // Fails only if there is a provider already.
    #[expect(deprecated, reason = "TLS uses ring, which has no post-quantum key exchange")]
    let _ = rustls::crypto::ring::default_provider().install_default();
}

/// Returns whether a connection has failed, for this root cause, because no trusted authority has signed the server's certificate.
pub fn is_unknown_authority(cause: &str) -> bool {
    // The libraries wrap the error of rustls in ways that hide its type.
    cause.contains("UnknownIssuer")
}

/// Returns the root cause of a failed request. For an unknown authority, it adds the remedy.
pub fn add_remedy(cause: String, option: &str) -> String {
    if !is_unknown_authority(&cause) {
        return cause;
    }
    let lack = if OF_SYSTEM.is_empty() { format!(", and {NONE_IN_SYSTEM}") } else { String::new() };
    format!("{cause}{lack}: {}", advise_on(option))
}

fn advise_on(option: &str) -> String {
    format!("name the PEM file of the server's authority in {option}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(given: Option<&str>) -> String {
        add_authorities(RootCertStore::empty(), given.map(str::as_bytes), "--ca").unwrap_err()
    }

    #[test]
    fn without_any_authority_the_error_names_the_option() {
        assert_eq!(
            refusal(None),
            "this system has no CA certificates: name the PEM file of the server's authority in --ca"
        );
        assert!(refusal(Some("text")).ends_with("neither has the file in --ca"));
        let damaged = "-----BEGIN CERTIFICATE-----\n!\n-----END CERTIFICATE-----\n";
        assert!(refusal(Some(damaged)).starts_with("the file in --ca is not PEM"));
    }

    #[test]
    fn only_an_unknown_authority_gets_the_remedy() {
        let unknown = rustls::Error::from(rustls::CertificateError::UnknownIssuer);
        assert!(add_remedy(unknown.to_string(), "--ca").ends_with("authority in --ca"));
        assert_eq!(add_remedy("connection refused".to_owned(), "--ca"), "connection refused");
    }
}
