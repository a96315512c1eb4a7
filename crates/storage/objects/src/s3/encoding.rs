//! The `url` encoding of names in listings: XML cannot hold every character that a key can.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// The characters that S3 encodes.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'*').remove(b'/');

/// Percent-encodes a name, as S3 does.
pub fn encode_name(name: &str) -> String {
    // Most names have few such characters, like the `=` of a partition.
    let mut encoded = String::with_capacity(name.len() + 16);
    encoded.extend(utf8_percent_encode(name, ENCODED));
    encoded
}

/// Returns whether decoding would change a name, or refuse it.
pub(super) fn is_encoded(name: &str) -> bool {
    memchr::memchr2(b'+', b'%', name.as_bytes()).is_some()
}

/// Decodes a name; `+` stands for a space. Returns `None` if the encoding is invalid.
pub fn decode_name(encoded: &str) -> Option<String> {
    let mut name = Vec::with_capacity(encoded.len());
    let mut rest = encoded.as_bytes();
    while let Some(at) = memchr::memchr2(b'+', b'%', rest) {
        name.extend_from_slice(rest.split_off(..at)?);
        let (byte, after) = match rest {
            [b'+', after @ ..] => (b' ', after),
            [_, high, low, after @ ..] => (digit(*high)? << 4 | digit(*low)?, after),
            _ => return None,
        };
        name.push(byte);
        rest = after;
    }
    name.extend_from_slice(rest);
    String::from_utf8(name).ok()
}

fn digit(character: u8) -> Option<u8> {
    char::from(character).to_digit(16).map(|digit| digit as u8)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn names_round_trip(name in any::<String>()) {
            prop_assert_eq!(decode_name(&encode_name(&name)), Some(name));
        }
    }

    #[test]
    fn what_s3_encodes_is_understood() {
        assert_eq!(decode_name("a+b%2B%E2%82%AC/c").as_deref(), Some("a b+€/c"));
        assert_eq!(encode_name("a b+€/c=~-_.*"), "a%20b%2B%E2%82%AC/c%3D%7E-_.*");
        for broken in ["%", "%2", "%zz", "%+1", "%ff"] {
            assert_eq!(decode_name(broken), None, "{broken}");
        }
    }
}
