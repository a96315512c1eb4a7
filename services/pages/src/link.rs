//! Addresses of pages. Refs and paths are in the query, because browsers rewrite `.`, `..` and `\` in a URL's path.

use std::fmt::{self, Display};

use braid_types::RepositoryName;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// The path below which all pages are. It is too short for the name of a bucket.
pub const ROOT: &str = "/ui/";

const RESERVED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~').remove(b'/');

/// An address on this server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Link(String);

impl Link {
    /// Returns the address of a page of the installation.
    pub(crate) fn top(page: &str) -> Self {
        Self(format!("{ROOT}{page}"))
    }

    /// Returns the address of a page of a repository.
    pub(crate) fn of(repository: &RepositoryName, page: &str) -> Self {
        Self(format!("{ROOT}r/{repository}/{page}"))
    }

    /// Returns an address of the REST API.
    pub(crate) fn rest(path: &str) -> Self {
        Self(format!("/api/v1/{path}"))
    }

    /// Takes an address from a request, if it is that of a page.
    pub(crate) fn given(text: &str) -> Option<Self> {
        let path = text.split('?').next().unwrap_or_default();
        let is_plain = path.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/-".contains(&byte));
        (is_plain && text.starts_with(ROOT) && text.bytes().all(|byte| byte.is_ascii_graphic()))
            .then(|| Self(text.to_owned()))
    }

    /// Returns it without these parameters.
    pub(crate) fn without(&self, keys: &[&str]) -> Self {
        let (path, query) = self.0.split_once('?').unwrap_or((&self.0, ""));
        let kept = form_urlencoded::parse(query.as_bytes()).filter(|(key, _)| !keys.contains(&&**key));
        kept.fold(Self(path.to_owned()), |link, (key, value)| link.with(&encoded(&key), value))
    }

    /// Returns it with one more parameter, unless that is empty.
    pub(crate) fn with(&self, key: &str, value: impl Display) -> Self {
        let (value, mark) = (encoded(&value.to_string()), if self.0.contains('?') { '&' } else { '?' });
        if value.is_empty() { self.clone() } else { Self(format!("{self}{mark}{key}={value}")) }
    }
}

impl Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Encodes a value of a query. Forms carry paths like this, too, because browsers change the line ends in their fields.
pub(crate) fn encoded(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_stay_values() {
        let link = Link::top("a").with("empty", "").with("path", "x/../é &+#\n").with("b", 1);
        assert_eq!(link.to_string(), "/ui/a?path=x/../%C3%A9%20%26%2B%23%0A&b=1");
    }

    #[test]
    fn only_pages_are_taken_from_a_request() {
        assert!(Link::given("/ui/r/lake/?path=a.b").is_some());
        for other in ["", "//host/ui/", "https://host/ui/", "/ui/..//host", "/ui/%2e%2e/x", "/ui/?a\r\nb: c"]
        {
            assert_eq!(Link::given(other), None, "{other}");
        }
    }
}
