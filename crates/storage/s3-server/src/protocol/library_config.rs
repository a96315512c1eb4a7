//! The settings of the protocol library.

use std::sync::{Arc, LazyLock};

use http::HeaderName;
use s3s::config::{S3Config, S3ConfigProvider};

static USUAL: LazyLock<Arc<S3Config>> = LazyLock::new(|| {
    let mut config = S3Config::default();
    // The front lets only URLs that read an object pass.
    config.enable_sig_v2 = true;
    // The front judges a request by its method and parameters, so `x-id` must not choose the operation.
    config.operation_id_routing = false;
    // The operations have their own rules for lengths.
    (config.put_object_max_size, config.normalize_content_length) = (None, false);
    // CloudFront adds it to each request.
    config.unsigned_amz_header_allowlist.push("x-amz-cf-id".to_owned());
    Arc::new(config)
});

tokio::task_local! {
    /// The library does not say for which request it wants the settings.
    static OF_REQUEST: Arc<S3Config>;
}

/// Gives the library the settings for the request that it is handling.
pub(super) struct LibraryConfig;

impl S3ConfigProvider for LibraryConfig {
    fn snapshot(&self) -> Arc<S3Config> {
        OF_REQUEST.try_with(Arc::clone).unwrap_or_else(|_| Arc::clone(&USUAL))
    }
}

/// Runs a call of the library that accepts these headers, which were made from signed parts of its request. Like S3, it refuses any
/// other `x-amz-` header that is not signed.
pub(super) fn accept_headers<F: Future>(
    headers: &[HeaderName],
    call: F,
) -> impl Future<Output = F::Output> + use<F> {
    let mut config = Arc::clone(&USUAL);
    for name in headers {
        Arc::make_mut(&mut config).unsigned_amz_header_allowlist.push(name.to_string());
    }
    OF_REQUEST.scope(config, call)
}
