//! The scheme and the host at which a client reaches the HTTP port. Every URL that points to this port is made here.
//!
//! The public URL is for clients of a proxy that hides the address which they used. Where `Host` still is that address, it is
//! kept: a server can also be reached directly or by an inner name, from where the public URL may lead nowhere.

use std::convert::Infallible;
use std::fmt;
use std::net::Ipv4Addr;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use braid_tls::Peer;
use braid_types::parse_host;
use http::request::Parts;
use http::uri::Authority;
use http::{Extensions, HeaderMap, Request, Uri, Version};

/// The header in which a proxy passes on the client's `Host`.
pub const FORWARDED_HOST: &str = "x-forwarded-host";

/// Headers that only proxies send.
const OF_PROXIES: [&str; 4] = [FORWARDED_HOST, "x-forwarded-for", "x-real-ip", "forwarded"];

/// What a server knows about the way of a request to it. It is in the request's extensions; without it, nothing is known.
#[derive(Debug, Clone, Default)]
pub struct Entrance {
    /// The URL of the proxy in front of the server, without a path.
    pub public_url: Option<Arc<str>>,
    /// The base of the local store's presigned URLs, if the store accepts them under any host name.
    pub store_url: Option<Arc<str>>,
    /// The base of the URLs that the server gives in place of a bucket's. They work under any host name.
    pub relay_url: Option<Arc<str>>,
    /// Whether the connection is from a trusted proxy.
    pub is_from_trusted_proxy: bool,
}

/// A scheme and a host. It is displayed as a URL without a path.
#[derive(Debug, Clone)]
pub struct Origin {
    is_secure: bool,
    authority: String,
    /// The base of the URLs for data that can be moved to this origin.
    movable_url: Option<Arc<str>>,
}

impl Origin {
    /// Returns the origin of a request.
    pub fn of<B>(request: &Request<B>) -> Self {
        Self::new(request.uri(), request.version(), request.headers(), request.extensions())
    }

    pub(crate) fn of_parts(parts: &Parts) -> Self {
        Self::new(&parts.uri, parts.version, &parts.headers, &parts.extensions)
    }

    fn new(uri: &Uri, version: Version, headers: &HeaderMap, extensions: &Extensions) -> Self {
        let Entrance { public_url, store_url, relay_url, is_from_trusted_proxy } =
            extensions.get::<Entrance>().cloned().unwrap_or_default();
        let host = first(headers, "host").or(uri.authority().map(Authority::as_str)).unwrap_or_default();
        // This one is believed from anyone: it only makes the sender's own URLs and cookies stricter.
        let is_proxied_tls = first(headers, "x-forwarded-proto") == Some("https");
        let is_secure = is_proxied_tls || extensions.get::<Peer>().is_some_and(Peer::is_encrypted);
        // `_` is what nginx calls a server without a name.
        let forwarded =
            first(headers, FORWARDED_HOST).filter(|host| *host != "_" && parse_host(host).is_some());
        let other_host = forwarded.filter(|forwarded| !stands_for(forwarded, host));
        // nginx adds no header by default, but speaks HTTP/1.0.
        let is_proxied = || {
            is_proxied_tls
                || version == Version::HTTP_10
                || OF_PROXIES.iter().any(|name| headers.contains_key(*name))
        };
        let is_host_replaced = || match forwarded {
            Some(_) => other_host.is_some(),
            None => is_proxied() && is_upstream(host),
        };
        let (is_secure, authority) = match public_url.as_deref().and_then(|url| url.split_once("://")) {
            Some((scheme, public)) if stands_for(host, public) => (is_secure || scheme == "https", public),
            Some((scheme, public)) if is_host_replaced() => (scheme == "https", public),
            _ => (is_secure, other_host.filter(|_| is_from_trusted_proxy).unwrap_or(host)),
        };
        Self { is_secure, authority: authority.to_owned(), movable_url: relay_url.or(store_url) }
    }

    /// Returns whether the client uses HTTPS.
    pub fn is_secure(&self) -> bool {
        self.is_secure
    }

    /// Returns `HOST` or `HOST:PORT`; empty if the request names no host.
    pub fn authority(&self) -> &str {
        &self.authority
    }

    /// Returns a presigned URL as the client can use it. One of the relay is moved to this origin, and so is one of the local
    /// store, unless it was signed for the public URL. Those of other stores are unchanged.
    pub fn presigned(&self, url: String) -> String {
        let below = self.movable_url.as_deref().and_then(|base| url.strip_prefix(base));
        match below.filter(|below| below.starts_with('/') && parse_host(&self.authority).is_some()) {
            Some(below) => format!("{self}{below}"),
            None => url,
        }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", if self.is_secure { "https" } else { "http" }, self.authority)
    }
}

impl<S: Sync> FromRequestParts<S> for Origin {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(Self::of_parts(parts))
    }
}

/// Returns the first item of a header. Of several proxies, the outermost wrote it.
fn first<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()?.split(',').next().map(str::trim)
}

fn without_port(authority: &str) -> &str {
    parse_host(authority).map_or(authority, |(name, _)| name)
}

/// Returns whether `host` is `authority`, or what is left of it when a proxy drops the port.
fn stands_for(host: &str, authority: &str) -> bool {
    host.eq_ignore_ascii_case(authority) || host.eq_ignore_ascii_case(without_port(authority))
}

/// Returns whether a host is of the kind by which proxies call the server behind them: an IP address, or a name without a dot.
fn is_upstream(host: &str) -> bool {
    let name = without_port(host);
    !name.contains('.') || name.parse::<Ipv4Addr>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `headers` are `NAME=VALUE` with blanks between them. `outer` is the forwarded host, and other names follow `x-forwarded-`.
    fn origin(entrance: &Entrance, headers: &str) -> Origin {
        let mut request = Request::builder().extension(entrance.clone());
        for (name, value) in headers.split(' ').filter_map(|header| header.split_once('=')) {
            request = match name {
                "host" => request.header(name, value),
                "outer" => request.header(FORWARDED_HOST, value),
                _ => request.header(format!("x-forwarded-{name}"), value),
            };
        }
        Origin::of(&request.body(()).unwrap())
    }

    fn public() -> Entrance {
        Entrance { public_url: Some("https://lake.example:8443".into()), ..Entrance::default() }
    }

    #[test]
    fn the_public_url_is_for_clients_whose_address_a_proxy_has_hidden() {
        for headers in [
            "host=lake.example:8443",
            "host=Lake.example",
            "host=127.0.0.1:8000 for=10.0.0.1",
            "host=[::1]:8000 for=10.0.0.1",
            "host=braid proto=https",
            "host=braid.lake.svc:8000 outer=elsewhere.example",
        ] {
            assert_eq!(origin(&public(), headers).to_string(), "https://lake.example:8443", "{headers}");
        }
        let request = Request::builder().version(Version::HTTP_10).header("host", "127.0.0.1:8000");
        let request = request.extension(public()).body(()).unwrap();
        assert_eq!(Origin::of(&request).to_string(), "https://lake.example:8443");
    }

    #[test]
    fn a_client_that_comes_directly_or_by_an_inner_name_keeps_its_address() {
        for (headers, expected) in [
            ("host=127.0.0.1:8000", "http://127.0.0.1:8000"),
            ("host=lake.example:8000", "http://lake.example:8000"),
            ("host=braid:8000 proto=http", "http://braid:8000"),
            ("host=lake.internal for=10.0.0.1 proto=https", "https://lake.internal"),
            ("host=braid:81 outer=braid:81", "http://braid:81"),
            ("host=braid:81 outer=braid", "http://braid:81"),
        ] {
            assert_eq!(origin(&public(), headers).to_string(), expected, "{headers}");
        }
    }

    #[test]
    fn only_a_trusted_proxy_can_name_another_host() {
        let trusted = Entrance { is_from_trusted_proxy: true, ..Entrance::default() };
        for (headers, believed, otherwise) in [
            ("host=braid outer=lake.example:81 proto=https", "https://lake.example:81", "https://braid"),
            ("host=braid outer=lake.example,inner", "http://lake.example", "http://braid"),
            ("host=lake.example outer=lake.example:81", "http://lake.example:81", "http://lake.example"),
            ("host=lake.example:81 outer=lake.example", "http://lake.example:81", "http://lake.example:81"),
            ("host=braid outer=lake.example/path", "http://braid", "http://braid"),
            ("host=lake.example outer=_", "http://lake.example", "http://lake.example"),
        ] {
            assert_eq!(origin(&trusted, headers).to_string(), believed, "{headers}");
            assert_eq!(origin(&Entrance::default(), headers).to_string(), otherwise, "{headers}");
        }
    }

    #[test]
    fn only_presigned_urls_of_the_local_store_are_moved() {
        let local = Entrance { store_url: Some("http://127.0.0.1:800".into()), ..Entrance::default() };
        let moved = |headers: &str, url: &str| origin(&local, headers).presigned(url.to_owned());
        let (own, proxied) = ("http://127.0.0.1:800/b/k?s=1", "host=lake.example proto=https");
        assert_eq!(moved(proxied, own), "https://lake.example/b/k?s=1");
        assert_eq!(moved("", own), own);
        for other in ["http://127.0.0.1:8000/b/k", "https://s3.example/b/k", ""] {
            assert_eq!(moved(proxied, other), other);
        }
    }
}
