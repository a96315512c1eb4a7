//! The session cookie of browsers.

use braid_types::Time;
use braid_wire::Login;
use http::header::{COOKIE, HOST, ORIGIN};
use http::{HeaderMap, Request};

use crate::origin::Origin;

/// The cookie's name, as in lakeFS.
pub(crate) const SESSION_COOKIE: &str = "internal_auth_session";

/// Returns the token in a request's cookie. A change that another origin has asked for has none.
pub fn token<B>(request: &Request<B>) -> Option<&str> {
    cookie(request.headers(), SESSION_COOKIE).filter(|_| !is_forged(request))
}

/// Returns whether a page of another origin has made a browser ask for a change. `SameSite` does not prevent that, because
/// other ports and other hosts of a domain are the same site.
pub fn is_forged<B>(request: &Request<B>) -> bool {
    let text = |name: &str| request.headers().get(name).map(|value| value.to_str().unwrap_or_default());
    let host = text(HOST.as_str()).or(request.uri().authority().map(http::uri::Authority::as_str));
    let is_foreign = match (text("sec-fetch-site"), text(ORIGIN.as_str())) {
        (Some(site), _) => !matches!(site, "same-origin" | "none"),
        // Browsers send the first header only by HTTPS and to loopback.
        (None, Some(page)) => page
            .split_once("://")
            .is_none_or(|(_, page)| Some(page) != host && page != Origin::of(request).authority()),
        (None, None) => false,
    };
    is_foreign && !request.method().is_safe()
}

/// Returns the `Set-Cookie` header that begins a session. It is `Lax`, so that links from other sites and the way back from
/// an issuer find the user signed in.
pub fn begin(login: &Login, now: Time, is_secure: bool) -> String {
    set_cookie(SESSION_COOKIE, login.token.expose(), login.expires_at.since(now).as_secs(), is_secure)
}

/// Returns the `Set-Cookie` header that makes a browser forget its session.
pub fn end(is_secure: bool) -> String {
    set_cookie(SESSION_COOKIE, "", 0, is_secure)
}

/// Returns the `Set-Cookie` header for a cookie that scripts cannot read.
pub fn set_cookie(name: &str, value: &str, seconds: u64, is_secure: bool) -> String {
    let secure = if is_secure { "; Secure" } else { "" };
    format!("{name}={value}; Path=/; Max-Age={seconds}; HttpOnly; SameSite=Lax{secure}")
}

/// Returns the value of a cookie.
pub fn cookie<'a>(headers: &'a HeaderMap, wanted: &str) -> Option<&'a str> {
    let values = headers.get_all(COOKIE).into_iter().filter_map(|value| value.to_str().ok());
    let mut pairs = values.flat_map(|value| value.split(';')).filter_map(|pair| pair.trim().split_once('='));
    pairs.find(|(name, _)| *name == wanted).map(|(_, value)| value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::origin::Entrance;

    #[test]
    fn a_change_from_another_origin_has_no_session() {
        for (method, header, value, has_session) in [
            ("POST", "accept", "*/*", true),
            ("POST", "origin", "http://lake:8000", true),
            ("POST", "origin", "http://lake:8080", false),
            ("DELETE", "origin", "null", false),
            ("POST", "sec-fetch-site", "same-origin", true),
            ("POST", "sec-fetch-site", "same-site", false),
            ("PUT", "sec-fetch-site", "cross-site", false),
            ("GET", "sec-fetch-site", "cross-site", true),
        ] {
            let request = Request::builder().method(method).header(HOST, "lake:8000").header(header, value);
            let request = request.header(COOKIE, "a=b; internal_auth_session=t").body(()).unwrap();
            assert_eq!(token(&request), has_session.then_some("t"), "{method} {header}: {value}");
        }
    }

    #[test]
    fn a_page_at_the_public_url_is_not_of_another_origin() {
        let entrance = Entrance { public_url: Some("http://lake:81".into()), ..Entrance::default() };
        for (page, is_foreign) in [("http://lake:81", false), ("http://lake:82", true)] {
            let request = Request::post("/").header(HOST, "lake").header(ORIGIN, page);
            assert_eq!(
                is_forged(&request.extension(entrance.clone()).body(()).unwrap()),
                is_foreign,
                "{page}"
            );
        }
    }
}
