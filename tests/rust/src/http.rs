//! HTTP clients for tests.

/// Returns a client that uses no proxy. Installs the process's TLS provider unless another test already has.
pub(crate) fn client() -> reqwest::Client {
    builder().build().unwrap()
}

/// The same, for further settings.
pub(crate) fn builder() -> reqwest::ClientBuilder {
    #[expect(deprecated, reason = "TLS uses ring, which has no post-quantum key exchange")]
    let _ = rustls::crypto::ring::default_provider().install_default();
    reqwest::Client::builder().no_proxy()
}
