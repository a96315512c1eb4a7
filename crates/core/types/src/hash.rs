//! The encoding under lakeFS's identity hashes: tagged, length-prefixed values fed to SHA-256.
//!
//! Each value starts with a tag byte, so that no two sequences of values encode to the same bytes:
//! `00` bytes, `01` string, `02` signed 64-bit number, `03` list of strings, `04` map, `05` embedded object.

use std::collections::BTreeMap;
use std::fmt;

use ring::digest::{SHA256, digest};

/// Room for the encoding of a usual entry, in bytes.
const USUAL_BYTES: usize = 384;

/// Collects typed values and computes the SHA-256 of their encoding. One update of the hash is faster than one
/// for each value.
#[derive(Clone)]
pub struct IdentityHasher(Vec<u8>);

impl Default for IdentityHasher {
    fn default() -> Self {
        Self(Vec::with_capacity(USUAL_BYTES))
    }
}

impl fmt::Debug for IdentityHasher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("IdentityHasher").finish_non_exhaustive()
    }
}

impl IdentityHasher {
    /// Creates an empty hasher.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds raw bytes.
    pub fn bytes(mut self, value: &[u8]) -> Self {
        self.add(0, value);
        self
    }

    /// Adds a string.
    pub fn string(mut self, value: &str) -> Self {
        self.add(1, value.as_bytes());
        self
    }

    /// Adds a signed number.
    pub fn int64(mut self, value: i64) -> Self {
        let mut encoded = [2, 8, 0, 0, 0, 0, 0, 0, 0, 0];
        encoded[2..].copy_from_slice(&value.to_be_bytes());
        self.0.extend_from_slice(&encoded);
        self
    }

    /// Adds a list of strings, in the order given.
    pub fn strings<S: AsRef<str>>(mut self, values: &[S]) -> Self {
        self.header(3, values.len());
        values.iter().for_each(|value| self.add(1, value.as_ref().as_bytes()));
        self
    }

    /// Adds a map, in key order.
    pub fn map(mut self, values: &BTreeMap<String, String>) -> Self {
        self.header(4, values.len());
        values.iter().flat_map(|(key, value)| [key, value]).for_each(|text| self.add(1, text.as_bytes()));
        self
    }

    /// Adds an object by its own hash.
    pub fn object(mut self, hash: &[u8; 32]) -> Self {
        self.0.push(5);
        self.bytes(hash)
    }

    /// Returns the hash of everything added.
    pub fn finish(self) -> [u8; 32] {
        digest(&SHA256, &self.0).as_ref().try_into().expect("SHA-256 has 32 bytes")
    }

    fn add(&mut self, tag: u8, value: &[u8]) {
        self.header(tag, value.len());
        self.0.extend_from_slice(value);
    }

    /// Adds a tag, and a length as a number.
    fn header(&mut self, tag: u8, length: usize) {
        let mut header = [tag, 2, 8, 0, 0, 0, 0, 0, 0, 0, 0];
        header[3..].copy_from_slice(&(length as u64).to_be_bytes());
        self.0.extend_from_slice(&header);
    }
}
