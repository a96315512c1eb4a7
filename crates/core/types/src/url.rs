//! Hosts and URLs of servers, as settings name them.

use std::net::Ipv6Addr;

/// Parses `HOST` or `HOST:PORT`. The host is a name, an IPv4 address, or an IPv6 address in brackets.
pub fn parse_host(text: &str) -> Option<(&str, Option<u16>)> {
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) if !text.ends_with(']') => (host, Some(port.parse().ok()?)),
        _ => (text, None),
    };
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    let is_valid = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        // A link-local address is followed by its interface.
        Some(address) => address.split('%').next()?.parse::<Ipv6Addr>().is_ok(),
        None => host.strip_suffix('.').unwrap_or(host).split('.').all(is_label),
    };
    is_valid.then_some((host, port))
}

/// Checks the URL of a server: `http://` or `https://`, a [host](parse_host), and perhaps a path.
///
/// # Errors
/// The reason, as a sentence about "it".
pub fn check_server_url(text: &str) -> Result<(), &'static str> {
    let is_http = |scheme: &str| ["http", "https"].iter().any(|known| scheme.eq_ignore_ascii_case(known));
    let Some((_, rest)) = text.split_once("://").filter(|(scheme, _)| is_http(scheme)) else {
        return Err("it must be http://host:port or https://host:port");
    };
    if rest.contains(['?', '#']) || !rest.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err("it must be ASCII without blanks, '?' and '#'");
    }
    match rest.split('/').next().unwrap_or_default() {
        host if host.contains('@') => Err("it must have no user and no password"),
        host if parse_host(host).is_none() => {
            Err("it must have a host's name or address, and a port of at most 65535 or none")
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_may_have_a_port() {
        assert_eq!(parse_host("my_lake.example."), Some(("my_lake.example.", None)));
        assert_eq!(parse_host("10.0.0.1:80"), Some(("10.0.0.1", Some(80))));
        assert_eq!(parse_host("[::1]"), Some(("[::1]", None)));
        assert_eq!(parse_host("[::1]:80"), Some(("[::1]", Some(80))));
        for text in ["", ":80", "a:", "a:65536", "::1", "[a]", ".a", "*.a", "a b", "a/b", "http://a"] {
            assert_eq!(parse_host(text), None, "{text}");
        }
    }

    #[test]
    fn a_url_that_cannot_lead_to_a_server_is_refused_with_the_reason() {
        for text in ["http://lake", "HTTPS://lake:8000/", "http://[::1]:1/below/this"] {
            assert_eq!(check_server_url(text), Ok(()), "{text}");
        }
        for (text, reason) in [
            ("lake:8000", "http://host:port"),
            ("s3://lake", "http://host:port"),
            ("http://", "host's name"),
            ("http://lake:80000", "65535"),
            ("http://ada:secret@lake", "no user"),
            ("http://lake/?a=1", "'?'"),
            ("http://lake ", "blanks"),
        ] {
            assert!(check_server_url(text).unwrap_err().contains(reason), "{text}");
        }
    }
}
