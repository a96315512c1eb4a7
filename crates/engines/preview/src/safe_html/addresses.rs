//! Where the links and pictures of users' texts may lead.

use std::collections::BTreeMap;

use percent_encoding::percent_decode_str;

use super::ANCHOR;
use crate::kind::Kind;

/// What a relative address is used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// A link.
    Link,
    /// A picture.
    Picture,
}

/// Returns the URL for a relative address.
pub type Resolve<'a> = &'a dyn Fn(Target, &str) -> Option<String>;

/// Splits an address into its scheme in lower case and the rest; `None` if it is relative.
fn absolute(address: &str) -> Option<(String, &str)> {
    if address.starts_with("//") {
        return Some((String::new(), address));
    }
    let (scheme, rest) = address.split_once(':').filter(|(scheme, _)| !scheme.contains(['/', '?', '#']))?;
    Some((scheme.to_ascii_lowercase(), rest))
}

/// Returns whether an address has a scheme to which a link may lead.
pub(crate) fn is_web_address(address: &str) -> bool {
    absolute(address).is_some_and(|(scheme, _)| matches!(scheme.as_str(), "http" | "https" | "mailto"))
}

/// Returns the URL of a link that is relative, `http`, `https` or `mailto`. It can name a heading of this text or of another.
pub(super) fn link(address: &str, resolve: Resolve<'_>) -> Option<String> {
    let address = address.trim();
    if absolute(address).is_some() {
        return is_web_address(address).then(|| address.to_owned());
    }
    let Some((path, heading)) = address.split_once('#') else { return resolve(Target::Link, address) };
    let page = if path.is_empty() { String::new() } else { resolve(Target::Link, path)? };
    // The address of a heading can also have been copied from the browser.
    let anchor = if heading.is_empty() || path.contains('?') { "" } else { ANCHOR };
    Some(format!("{page}#{anchor}{}", percent_decode_str(heading).decode_utf8_lossy().to_lowercase()))
}

/// Returns the URL of a picture that is relative, attached, or in the address itself.
pub(super) fn picture(
    address: &str,
    resolve: Resolve<'_>,
    attachments: &BTreeMap<String, String>,
) -> Option<String> {
    let address = address.trim();
    let Some((scheme, rest)) = absolute(address) else { return resolve(Target::Picture, address) };
    match scheme.as_str() {
        "attachment" => attachments.get(&*percent_decode_str(rest).decode_utf8_lossy()).cloned(),
        "data" => {
            rest.split_once(";base64,").and_then(|(content_type, data)| picture_url(content_type, data))
        }
        _ => None,
    }
}

/// Returns a URL that holds a picture; `None` if browsers do not show the type, or the data is not Base64.
pub(crate) fn picture_url(content_type: &str, base64: &str) -> Option<String> {
    let Kind::Picture(content_type) = Kind::of("", content_type) else { return None };
    let data: String = base64.split_ascii_whitespace().collect();
    let is_base64 =
        data.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/' | b'='));
    is_base64.then(|| format!("data:{content_type};base64,{data}"))
}
