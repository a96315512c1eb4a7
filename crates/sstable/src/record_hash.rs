//! The id of a range or metarange: a hash over its records.

use std::collections::BTreeMap;
use std::fmt;

use ring::digest::{Context, SHA256};

use crate::identhash;

/// Computes the id of a range or metarange from its records, in key order. As in lakeFS, the id is the
/// SHA-256 of the lengths and bytes of keys and values, followed by the properties set before closing. It
/// covers the records, not their layout in a file.
#[derive(Clone)]
pub struct RecordHasher {
    hash: Context,
}

impl Default for RecordHasher {
    fn default() -> Self {
        Self { hash: Context::new(&SHA256) }
    }
}

impl fmt::Debug for RecordHasher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RecordHasher").finish_non_exhaustive()
    }
}

impl RecordHasher {
    /// Creates an empty hasher.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds the next record, with its whole value.
    pub fn add(&mut self, key: &[u8], value: &[u8]) {
        let (mut key_digits, mut value_digits) = ([0; DECIMAL_DIGITS], [0; DECIMAL_DIGITS]);
        let (key_len, value_len) =
            (decimal(key.len() as u64, &mut key_digits), decimal(value.len() as u64, &mut value_digits));
        let parts = [key_len, key, b"|", value_len, value, b"|"];
        if parts.iter().map(|part| part.len()).sum::<usize>() > JOINED_BYTES {
            return parts.into_iter().for_each(|part| self.hash.update(part));
        }
        let (mut joined, mut len) = ([0; JOINED_BYTES], 0);
        for part in parts {
            joined[len..len + part.len()].copy_from_slice(part);
            len += part.len();
        }
        self.hash.update(&joined[..len]);
    }

    /// Returns the id of a range with these properties. lakeFS hashes only `type`, which is `ranges` or
    /// `metaranges`.
    pub fn finish(mut self, hashed_properties: &BTreeMap<String, String>) -> [u8; 32] {
        identhash::map(&mut self.hash, hashed_properties);
        self.hash.finish().as_ref().try_into().expect("SHA-256 has 32 bytes")
    }
}

/// A record up to this size is hashed in one call, which is faster than one for each of its parts.
const JOINED_BYTES: usize = 512;

/// Enough for any 64-bit number.
const DECIMAL_DIGITS: usize = 20;

fn decimal(mut number: u64, digits: &mut [u8; DECIMAL_DIGITS]) -> &[u8] {
    let mut start = DECIMAL_DIGITS;
    loop {
        start -= 1;
        digits[start] = b'0' + (number % 10) as u8;
        number /= 10;
        if number == 0 {
            return &digits[start..];
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_record_has_the_id_that_lakefs_gives_it() {
        let mut hasher = RecordHasher::new();
        hasher.add(b"key", b"value");
        let id = hex::encode(hasher.finish(&BTreeMap::new()));
        assert_eq!(id, "1f60902cb44890618d61597673a62e44cf526f5991d9db687141218985fe60b8");
    }

    #[test]
    fn short_and_long_records_are_hashed_alike() {
        for len in JOINED_BYTES - 20..JOINED_BYTES + 5 {
            let (mut hasher, mut plain, value) = (RecordHasher::new(), RecordHasher::new(), "v".repeat(len));
            hasher.add(b"key", value.as_bytes());
            plain.hash.update(format!("3key|{len}{value}|").as_bytes());
            assert_eq!(hasher.finish(&BTreeMap::new()), plain.finish(&BTreeMap::new()), "{len}");
        }
    }

    #[test]
    fn hashed_properties_tell_ranges_from_metaranges() {
        let id =
            |kind: &str| RecordHasher::new().finish(&BTreeMap::from([("type".to_owned(), kind.to_owned())]));
        assert_ne!(id("ranges"), id("metaranges"));
    }

    #[test]
    fn lengths_are_decimal() {
        for number in [0, 9, 10, 41_943_040, u64::MAX] {
            assert_eq!(decimal(number, &mut [0; DECIMAL_DIGITS]), number.to_string().as_bytes());
        }
    }
}
