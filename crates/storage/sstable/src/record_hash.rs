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
    /// Encoded records that are not hashed yet.
    pending: Vec<u8>,
}

impl Default for RecordHasher {
    fn default() -> Self {
        Self { hash: Context::new(&SHA256), pending: Vec::new() }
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
        for part in [key, value] {
            put_decimal(&mut self.pending, part.len());
            if part.len() > BATCH_BYTES {
                self.flush();
                self.hash.update(part);
            } else {
                self.pending.extend_from_slice(part);
            }
            self.pending.push(b'|');
        }
        if self.pending.len() >= BATCH_BYTES {
            self.flush();
        }
    }

    /// Returns a copy that holds no buffer, for a caller that keeps many.
    #[must_use]
    pub fn snapshot(&mut self) -> Self {
        self.flush();
        self.clone()
    }

    fn flush(&mut self) {
        self.hash.update(&self.pending);
        self.pending.clear();
    }

    /// Returns the id of a range with these properties. lakeFS hashes only `type`, which is `ranges` or
    /// `metaranges`.
    pub fn finish(mut self, hashed_properties: &BTreeMap<String, String>) -> [u8; 32] {
        self.flush();
        identhash::map(&mut self.hash, hashed_properties);
        self.hash.finish().as_ref().try_into().expect("SHA-256 has 32 bytes")
    }
}

/// Records are hashed in batches of this size, which is faster than one call for each.
const BATCH_BYTES: usize = 4096;

#[inline]
fn put_decimal(out: &mut Vec<u8>, number: usize) {
    let digit = |place: usize| b'0' + (number / place % 10) as u8;
    match number {
        0..10 => out.push(digit(1)),
        10..100 => out.extend_from_slice(&[digit(10), digit(1)]),
        100..1000 => out.extend_from_slice(&[digit(100), digit(10), digit(1)]),
        _ => out.extend_from_slice(number.to_string().as_bytes()),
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
        for len in BATCH_BYTES - 20..BATCH_BYTES + 5 {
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
        for number in [0, 9, 10, 99, 100, 999, 1000, 41_943_040] {
            let mut digits = Vec::new();
            put_decimal(&mut digits, number);
            assert_eq!(digits, number.to_string().as_bytes());
        }
    }
}
