//! Inline objects: the physical address is a `data:` URI (RFC 2397) with the data itself.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

/// Prefix of every inline address. On its own, it is the upload address of an inline object.
pub const PREFIX: &str = "data:;base64,";

/// The address of an inline object for a caller who may not read it.
pub const WITHHELD: &str = "withheld:";

/// Returns the address that holds `data`.
pub fn address(data: &[u8]) -> String {
    [PREFIX, &STANDARD.encode(data)].concat()
}

/// Returns the data in an address; `None` for any other kind of address.
pub fn data(address: &str) -> Option<Vec<u8>> {
    STANDARD.decode(address.strip_prefix(PREFIX)?).ok()
}

/// Returns the name of the copies that are made of inline data for presigned URLs: its SHA-256.
pub fn copy_name(data: &[u8]) -> String {
    hex::encode(ring::digest::digest(&ring::digest::SHA256, data))
}
