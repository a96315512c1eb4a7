//! Access keys in HTTP's basic authentication scheme.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

/// Parses the access key id and the secret from an `Authorization` header value. Returns `None` if the scheme
/// is not Basic or the value is malformed.
pub fn basic_credentials(header: &str) -> Option<(String, String)> {
    let (scheme, encoded) = header.split_once(' ')?;
    if !scheme.eq_ignore_ascii_case("basic") {
        return None;
    }
    let pair = String::from_utf8(STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (id, secret) = pair.split_once(':')?;
    Some((id.to_owned(), secret.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_secret_begins_after_the_first_colon() {
        let encoded = STANDARD.encode("id:se:cret");
        for scheme in ["Basic", "basic", "BASIC"] {
            let credentials = basic_credentials(&format!("{scheme} {encoded}"));
            assert_eq!(credentials, Some(("id".to_owned(), "se:cret".to_owned())));
        }
    }

    #[test]
    fn other_schemes_and_malformed_values_are_refused() {
        let no_colon = format!("Basic {}", STANDARD.encode("secret"));
        let no_text = format!("Basic {}", STANDARD.encode(b"id:\xff"));
        let bearer = format!("Bearer {}", STANDARD.encode("id:secret"));
        for value in ["", "Basic", "Basic %", &no_colon, &no_text, &bearer] {
            assert_eq!(basic_credentials(value), None, "{value}");
        }
    }
}
