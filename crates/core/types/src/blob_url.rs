//! The addresses of data in Azure. They are URLs, so entries have their keys percent-encoded, as lakeFS writes them. Those in S3
//! have their keys as they are.

use std::fmt::Write;

/// What an address in Azure begins with.
pub const SCHEME: &str = "https://";

/// Returns whether a byte of a key stands for itself in such an address.
pub fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"-_.~$&+,/:;=@".contains(&byte)
}

/// Takes a bucket followed by a key as it is, and returns the address that an entry has for it.
pub fn in_entry(address: String) -> String {
    if !address.starts_with(SCHEME) {
        return address;
    }
    address.bytes().fold(String::with_capacity(address.len()), |mut encoded, byte| {
        match is_plain(byte) {
            true => encoded.push(byte.into()),
            false => write!(encoded, "%{byte:02X}").expect("a string takes any text"),
        }
        encoded
    })
}
