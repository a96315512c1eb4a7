//! What a form tells the page that it leads to. It travels in a cookie, which that page deletes, so that a reload or a shared
//! address never says that something was done.

use axum::response::Response;
use braid_gateway::session;
use http::header::SET_COOKIE;
use http::{HeaderMap, HeaderValue};

use crate::answers::{is_navigation, is_page};
use crate::fields::Fields;
use crate::visit::Visit;

const COOKIE: &str = "braid-notice";
const SECONDS: u64 = 60;

/// The fields of a notice, as an extension of a redirect.
#[derive(Clone)]
struct Notice(String);

/// Adds a notice to a redirect.
pub(crate) fn attach(mut redirect: Response, fields: &[(&str, &str)]) -> Response {
    let encoded = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
    redirect.extensions_mut().insert(Notice(encoded));
    redirect
}

/// Returns the notice that a redirect has.
pub(crate) fn attached(redirect: &Response) -> Fields {
    redirect.extensions().get().map(|Notice(encoded)| Fields::parse(encoded.as_bytes())).unwrap_or_default()
}

/// Returns the notice for the page that is asked for. The parts that a script loads get none.
pub(crate) fn received(headers: &HeaderMap) -> Fields {
    let cookie = session::cookie(headers, COOKIE).filter(|_| is_navigation(headers));
    Fields::parse(cookie.unwrap_or_default().as_bytes())
}

/// Sets the cookie for a notice in the response, or deletes the one that its page has shown.
pub(crate) fn pass_on(visit: &Visit, mut response: Response) -> Response {
    let (value, seconds) = match response.extensions_mut().remove() {
        Some(Notice(encoded)) => (encoded, SECONDS),
        None if is_page(&response) && !visit.notice.0.is_empty() => (String::new(), 0),
        None => return response,
    };
    let cookie = session::set_cookie(COOKIE, &value, seconds, visit.origin.is_secure());
    response
        .headers_mut()
        .append(SET_COOKIE, HeaderValue::try_from(cookie).expect("a notice is percent-encoded"));
    response
}
