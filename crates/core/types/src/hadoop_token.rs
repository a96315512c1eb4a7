//! Hadoop's delegation tokens, as wrappers of bearer tokens.
//!
//! One is four byte strings, each behind its length, in URL-safe Base64: identifier, password, kind and service. The password is
//! the bearer token. Hadoop logs the other three, and Braid reads none of them.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use crate::Time;

/// A delegation token.
#[derive(Clone, Copy)]
pub struct HadoopToken<'a> {
    /// The bearer token.
    pub bearer: &'a str,
    /// When it was made.
    pub issued: Time,
    /// When it ends.
    pub expires: Time,
    /// Whether it is for `swebhdfs://`.
    pub is_secure: bool,
    /// `HOST:PORT` of the server. Hadoop sends the token only there.
    pub service: &'a str,
}

impl HadoopToken<'_> {
    /// Returns the token as Hadoop reads it.
    pub fn encode(&self) -> String {
        // Version, owner, renewer and real user; two times; sequence number and key id.
        let mut identifier = b"\0\x05braid\0\0".to_vec();
        for time in [self.issued, self.expires] {
            put_number(&mut identifier, time.seconds.unsigned_abs() * 1000);
        }
        identifier.extend([0, 0]);
        let (kind, mut token) =
            (if self.is_secure { "SWEBHDFS delegation" } else { "WEBHDFS delegation" }, Vec::new());
        for field in [&identifier, self.bearer.as_bytes(), kind.as_bytes(), self.service.as_bytes()] {
            put_number(&mut token, field.len() as u64);
            token.extend(field);
        }
        URL_SAFE_NO_PAD.encode(token)
    }
}

/// Returns the bearer token in a delegation token, or in the first of several with commas between them.
pub fn bearer_of(token: &str) -> Option<String> {
    let bytes = URL_SAFE_NO_PAD.decode(token.split(',').next()?.trim()).ok()?;
    let mut rest = bytes.as_slice();
    take_field(&mut rest)?;
    String::from_utf8(take_field(&mut rest)?.to_vec()).ok()
}

/// Writes Hadoop's variable-length integer: above 127, a byte that counts those that follow.
fn put_number(out: &mut Vec<u8>, number: u64) {
    let zeros = (number.leading_zeros() / 8) as u8;
    match number {
        0..=127 => out.push(number as u8),
        _ => out.extend([0x88 + zeros].iter().chain(&number.to_be_bytes()[zeros.into()..])),
    }
}

fn take_field<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = match *rest.split_off_first()? {
        short @ 0..=127 => short.into(),
        first @ 0x8c..=0x8f => rest
            .split_off(..usize::from(0x90 - first))?
            .iter()
            .fold(0, |sum, byte| sum << 8 | usize::from(*byte)),
        _ => return None,
    };
    rest.split_off(..length)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_bearer_token_comes_back(bearer in "[!-~]{0,700}", is_secure: bool) {
            let time = Time::from_seconds(1_790_000_000);
            let token = HadoopToken { bearer: &bearer, issued: time, expires: time, is_secure, service: "10.0.0.1:80" }.encode();
            prop_assert_eq!(bearer_of(&format!("{token},other")), Some(bearer));
        }

        #[test]
        fn no_other_bytes_yield_more_than_they_hold(bytes: Vec<u8>) {
            prop_assert!(bearer_of(&URL_SAFE_NO_PAD.encode(&bytes)).is_none_or(|bearer| bearer.len() < bytes.len()));
        }
    }
}
