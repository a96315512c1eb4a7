//! Logins in URLs, and redirects. Each step goes through the [`Host`](crate::Host), which refuses what the operator has not allowed.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use percent_encoding::percent_decode_str;
use url::Url;

use crate::host::{Request, Response};
use crate::runner::Job;

const MAX_REDIRECTS: usize = 10;

/// Which redirects are followed. Any other is the response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Redirects {
    /// Also 301, 302 and 303, which turn a request into a GET.
    All,
    /// Only 307 and 308. The others often lead to a sign-in page, whose 200 is no verdict.
    RepeatingRequest,
}

/// Moves the user and the password of a request's URL into a header, unless it has that header.
pub(crate) fn take_login(job: &mut Job<'_>, request: &mut Request) -> Result<(), String> {
    let mut url = parse(&request.url)?;
    if url.username().is_empty() && url.password().is_none() {
        return Ok(());
    }
    let password = url.password().unwrap_or_default();
    let login =
        STANDARD.encode(Vec::from_iter(percent_decode_str(&format!("{}:{password}", url.username()))));
    for secret in [password, &percent_decode_str(password).decode_utf8_lossy(), &login] {
        job.secrets.add(secret)?;
    }
    if header(&request.headers, "authorization").is_none() {
        request.headers.push(("Authorization".to_owned(), format!("Basic {login}")));
    }
    url.set_username("").and(url.set_password(None)).expect("a URL with a login has a host");
    request.url = url.into();
    Ok(())
}

/// Sends a request, and follows redirects.
pub(crate) async fn send(
    job: &Job<'_>,
    mut request: Request,
    redirects: Redirects,
) -> Result<Response, String> {
    for step in 0..=MAX_REDIRECTS {
        let response = job.host.send(request.clone()).await;
        let response =
            response.map_err(|error| if step == 0 { error } else { format!("after a redirect: {error}") })?;
        match (response.status, redirects, header(&response.headers, "location")) {
            (307 | 308, _, Some(location)) | (301..=303, Redirects::All, Some(location)) => {
                request = redirected(request, response.status, location)?;
            }
            _ => return Ok(response),
        }
    }
    Err(format!("the endpoint has redirected more than {MAX_REDIRECTS} times"))
}

fn redirected(mut request: Request, status: u16, location: &str) -> Result<Request, String> {
    let from = parse(&request.url)?;
    let to = from.join(location).map_err(|error| format!("the endpoint redirects to no URL: {error}"))?;
    if from.scheme() == "https" && to.scheme() != "https" {
        return Err("the endpoint redirects from https to a URL without it".to_owned());
    }
    // Any header may hold a secret.
    if from.authority() != to.authority() {
        request.headers.retain(|(name, _)| name.eq_ignore_ascii_case("content-type"));
    }
    if status < 307 && request.method != "HEAD" {
        (request.method, request.body) = ("GET".to_owned(), Bytes::new());
        request.headers.retain(|(name, _)| !name.to_ascii_lowercase().starts_with("content-"));
    }
    Ok(Request { url: to.into(), ..request })
}

/// The error does not quote the URL, which may have a password.
fn parse(url: &str) -> Result<Url, String> {
    Url::parse(url).map_err(|error| format!("it needs an http or https URL: {error}"))
}

pub(crate) fn header<'a>(headers: &'a [(String, String)], name: &str) -> Option<&'a str> {
    headers.iter().find(|(found, _)| found.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn post(url: &str) -> Request {
        let headers = ["X-Token", "Content-Type"].map(|name| (name.to_owned(), "1".to_owned())).into();
        Request { method: "POST".to_owned(), url: url.to_owned(), headers, body: "event".into() }
    }

    #[test]
    fn headers_follow_a_redirect_only_to_the_same_host_and_port() {
        for (location, is_kept) in
            [("/b", true), ("https://a.test/", true), ("//b.test/", false), ("http://a.test:81/", false)]
        {
            let next = redirected(post("http://a.test/a"), 307, location).unwrap();
            assert_eq!(header(&next.headers, "x-token").is_some(), is_kept, "{location}");
            assert!(
                next.method == "POST"
                    && next.body == "event"
                    && header(&next.headers, "content-type").is_some()
            );
        }
    }

    #[test]
    fn a_redirect_cannot_leave_https() {
        assert!(
            redirected(post("https://a.test/"), 308, "http://a.test/").unwrap_err().contains("from https")
        );
    }
}
