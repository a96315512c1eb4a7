//! Connections through the proxy that `HTTP_PROXY`, `HTTPS_PROXY`, `ALL_PROXY` and `NO_PROXY` name.

use std::net::IpAddr;

use aws_sdk_s3::config::http::HttpRequest;
use aws_sdk_s3::config::{HttpClient, RuntimeComponents, SharedHttpClient};
use aws_smithy_http_client::proxy::ProxyConfig;
use aws_smithy_http_client::tls::Provider;
use aws_smithy_http_client::tls::rustls_provider::CryptoMode;
use aws_smithy_http_client::{Builder, Connector};
use aws_smithy_runtime_api::client::http::{
    HttpConnector, HttpConnectorFuture, HttpConnectorSettings, SharedHttpConnector,
};
use http::Uri;

use super::authorities::tls_context;

/// Returns a pool of connections that uses the proxy.
pub(super) fn connector(
    settings: Option<&HttpConnectorSettings>,
    components: Option<&RuntimeComponents>,
) -> Connector {
    let mut builder = Connector::builder().proxy_config(ProxyConfig::from_env());
    builder.set_connector_settings(settings.cloned());
    builder.set_sleep_impl(components.and_then(RuntimeComponents::sleep_impl));
    builder.tls_provider(Provider::Rustls(CryptoMode::Ring)).tls_context(tls_context()).build()
}

/// A client that uses the proxy, except for the machine's own sources of credentials. A proxy would answer with those of its machine.
#[derive(Debug)]
pub(super) struct ProxiedClient {
    proxied: SharedHttpClient,
    direct: SharedHttpClient,
}

impl ProxiedClient {
    pub(super) fn new() -> Self {
        Self {
            proxied: Builder::new().build_with_connector_fn(connector),
            direct: Builder::new().build_http(),
        }
    }
}

impl HttpClient for ProxiedClient {
    fn http_connector(
        &self,
        settings: &HttpConnectorSettings,
        components: &RuntimeComponents,
    ) -> SharedHttpConnector {
        let proxied = self.proxied.http_connector(settings, components);
        SharedHttpConnector::new(Routes { proxied, direct: self.direct.http_connector(settings, components) })
    }
}

#[derive(Debug)]
struct Routes {
    proxied: SharedHttpConnector,
    direct: SharedHttpConnector,
}

impl HttpConnector for Routes {
    fn call(&self, request: HttpRequest) -> HttpConnectorFuture {
        let connector = if is_on_this_machine(request.uri()) { &self.direct } else { &self.proxied };
        connector.call(request)
    }
}

/// Returns whether this is an address of the endpoints for credentials on EC2, ECS and EKS, which have no TLS.
fn is_on_this_machine(url: &str) -> bool {
    if !url.starts_with("http://169.254.") && !url.starts_with("http://[") {
        return false;
    }
    let host = url.parse::<Uri>().ok().and_then(|uri| uri.host()?.trim_matches(['[', ']']).parse().ok());
    match host {
        Some(IpAddr::V4(address)) => address.is_link_local(),
        Some(IpAddr::V6(address)) => address.segments()[..2] == [0xfd00, 0xec2],
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_machines_own_endpoints_bypass_the_proxy() {
        for url in ["http://169.254.0.1/credentials", "http://[fd00:ec2::1]:80/"] {
            assert!(is_on_this_machine(url), "{url}");
        }
        for url in [
            "http://169.254.example/",
            "http://[fd00::1]/",
            "http://127.0.0.1:9000/",
            "https://store.example/",
        ] {
            assert!(!is_on_this_machine(url), "{url}");
        }
    }
}
