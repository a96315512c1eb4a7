//! What the protocols on the HTTP port must know about the addresses at which it is reached.

use std::sync::Arc;

use axum::body::Body;
use axum::http::header::HOST;
use axum::http::{HeaderValue, Request};
use braid_gateway::{Entrance, FORWARDED_HOST};
use braid_tls::Peer;
use ipnet::IpNet;

/// The addresses of the HTTP port, and the proxies in front of it.
#[derive(Debug, Default)]
pub(crate) struct ProxyConfig {
    public_url: Option<Arc<str>>,
    /// The base of the local store's presigned URLs, unless that is the public URL.
    store_url: Option<Arc<str>>,
    /// The base of the URLs for data, if the server does not presign.
    relay_url: Option<Arc<str>>,
    trusted_proxies: Vec<IpNet>,
}

impl ProxyConfig {
    /// `own_url` is that of the port on this machine, if it serves a local store.
    pub(crate) fn new(public_url: Option<&str>, own_url: Option<&str>, trusted_proxies: Vec<IpNet>) -> Self {
        Self {
            public_url: public_url.map(|url| url.trim_end_matches('/').to_ascii_lowercase().into()),
            store_url: own_url.filter(|_| public_url.is_none()).map(Arc::from),
            relay_url: None,
            trusted_proxies,
        }
    }

    /// Sets the base of the URLs that the server gives in place of presigned ones.
    pub(crate) fn with_relay_url(self, url: Option<&str>) -> Self {
        Self { relay_url: url.map(Arc::from), ..self }
    }

    /// Adds to a request what its [origin](braid_gateway::Origin) depends on.
    pub(super) fn add_origin(&self, request: &mut Request<Body>) {
        let address = request.extensions().get::<Peer>().and_then(|peer| peer.address);
        let is_from_trusted_proxy = address
            .is_some_and(|address| self.trusted_proxies.iter().any(|proxies| proxies.contains(&address)));
        let (public_url, store_url) = (self.public_url.clone(), self.store_url.clone());
        let relay_url = self.relay_url.clone();
        request.extensions_mut().insert(Entrance { public_url, store_url, relay_url, is_from_trusted_proxy });
    }

    /// Gives a request to the public URL back the `Host` that its signature covers, if a proxy has moved it to another header.
    pub(super) fn restore_public_host(&self, request: &mut Request<Body>) {
        let Some((_, public)) = self.public_url.as_deref().and_then(|url| url.split_once("://")) else {
            return;
        };
        let forwarded = request.headers().get(FORWARDED_HOST);
        let host = forwarded.filter(|host| host.as_bytes().eq_ignore_ascii_case(public.as_bytes())).cloned();
        if let Some(host) = host {
            request.headers_mut().insert(HOST, host);
        }
    }

    /// Gives a presigned request to the local store the `Host` that it was signed for. Its URL was handed out under the name
    /// that the client uses.
    pub(super) fn restore_store_host(&self, request: &mut Request<Body>) {
        let Some((scheme, own)) = self.store_url.as_deref().and_then(|url| url.split_once("://")) else {
            return self.restore_public_host(request);
        };
        let default_port = if scheme == "https" { ":443" } else { ":80" };
        if let Ok(host) = HeaderValue::from_str(own.strip_suffix(default_port).unwrap_or(own)) {
            request.headers_mut().insert(HOST, host);
        }
    }
}
