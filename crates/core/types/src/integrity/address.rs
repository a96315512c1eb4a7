//! What a physical address tells about its data.

use std::ops::Range;

use crate::xid;

/// The length of an encoded xid, and the characters that hold only its machine and process.
const XID_CHARACTERS: usize = 20;
const XID_PROCESS: Range<usize> = 7..14;

/// Returns whether this is a directory bucket (S3 Express One Zone), or an access point of one.
#[must_use]
pub fn is_directory_bucket(bucket: &str) -> bool {
    bucket.ends_with("--x-s3") || bucket.ends_with("--xa-s3")
}

/// Returns the last part of an address that Braid made for an upload: `data/PARTITION/NAME`.
///
/// lakeFS has the same layout. But both of its parts are xids of one process, and Braid's partition is random.
pub(super) fn upload_name(address: &str) -> Option<&str> {
    let mut parts = address.rsplit('/');
    let (name, partition) = (parts.next()?, parts.next()?);
    let is_xid = |part: &str| {
        part.len() == XID_CHARACTERS && part.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'v'))
    };
    let has_layout = parts.next() == Some("data") && is_xid(partition) && is_xid(name);
    (has_layout && partition[XID_PROCESS] != name[XID_PROCESS]).then_some(name)
}

/// Returns whether Braid made an address before this second. Its name begins with the time, and the encoding keeps the order.
pub(super) fn was_made_before(address: &str, seconds: i64) -> bool {
    upload_name(address).zip(u32::try_from(seconds).ok()).is_some_and(|(name, seconds)| {
        let mut first = [0; 12];
        first[..4].copy_from_slice(&seconds.to_be_bytes());
        name < xid::encode(first).as_str()
    })
}
