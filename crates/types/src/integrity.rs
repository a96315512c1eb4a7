//! The rule that decides whether bytes from an object store are those of an entry. Servers, workers and the client share it.
//!
//! [`Recorded::judge`] compares the headers of each response with the entry, which finds data that was replaced. A read of a
//! whole object also passes a [`WholeCheck`], which finds bytes that changed on a disk or in transit.
//!
//! An ETag is *opaque* if it looks like an MD5 and is not one. S3 has such ETags with SSE-KMS, with SSE-C and in directory buckets.

#[cfg(test)]
mod tests;
mod whole_check;

pub use whole_check::{Crc, WholeCheck};

use md5::{Digest, Md5};

use crate::Entry;

/// What an entry records of its data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recorded {
    /// The physical address, as a full URI.
    pub address: String,
    /// The size in bytes.
    pub size: u64,
    /// Usually the store's ETag. lakeFS and its clients may record the MD5 of a multipart object, or any text.
    pub checksum: String,
    /// The modification time, in seconds since 1970.
    pub modified: i64,
    /// Whether the data is in its repository's storage namespace, and not imported.
    pub is_own: bool,
}

/// What a response of the store says of the whole object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    /// The size in bytes.
    pub size: u64,
    /// The ETag without quotes; empty if there is none.
    pub etag: String,
    /// Whether the ETag is opaque.
    pub has_opaque_etag: bool,
    /// The time of the last write, in seconds since 1970. Without it, an imported object must have the recorded ETag.
    pub modified: Option<i64>,
}

/// Whether the store has the data that an entry records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// It has.
    Same,
    /// The size is right, and the ETag cannot be compared. A healthy object in a copy of a bucket looks like this, so it is read.
    Unproven,
    /// It has other data.
    Other,
}

impl Recorded {
    /// Returns what an entry of the repository in `namespace` records.
    pub fn of(entry: &Entry, namespace: &str) -> Self {
        let address = entry.address_type.resolve(namespace, &entry.address).concat();
        let below = address.strip_prefix(namespace.trim_end_matches('/'));
        let is_own = below.is_some_and(|rest| rest.starts_with('/'));
        Self {
            address,
            size: entry.size,
            checksum: entry.checksum.clone(),
            modified: entry.mtime.seconds,
            is_own,
        }
    }

    /// Judges a response by its headers.
    pub fn judge(&self, found: &Found) -> Verdict {
        if found.size != self.size {
            return Verdict::Other;
        }
        if is_etag_of(&found.etag, &self.checksum) {
            return Verdict::Same;
        }
        let has_other_md5 = self.has_md5(found) && looks_like_md5(&found.etag);
        if has_other_md5 || (!self.is_own && self.was_replaced(found)) {
            Verdict::Other
        } else {
            Verdict::Unproven
        }
    }

    /// Judges all bytes of an object by their MD5, in hexadecimal, and by the headers that they came with.
    pub fn judge_whole(&self, found: &Found, md5: &str) -> Verdict {
        if md5.eq_ignore_ascii_case(&self.checksum) {
            return Verdict::Same;
        }
        if self.has_md5(found) { Verdict::Other } else { self.judge(found) }
    }

    /// Returns whether the recorded checksum must be the MD5 of the data.
    pub fn has_md5(&self, found: &Found) -> bool {
        // The address still names a directory bucket when a replica is read in its place.
        let is_from_directory =
            self.address.split('/').nth(2).is_some_and(|bucket| bucket.ends_with("--x-s3"));
        looks_like_md5(&self.checksum) && !found.has_opaque_etag && !is_from_directory
    }

    /// Returns whether a shared cache may keep what a response has, going by its headers. Unproven data that was written after
    /// its entry may be damage, which the cache would go on serving after a repair.
    pub fn may_cache(&self, found: &Found) -> bool {
        match self.judge(found) {
            Verdict::Same => true,
            Verdict::Unproven => {
                self.is_own && found.modified.is_some_and(|modified| modified <= self.modified)
            }
            Verdict::Other => false,
        }
    }

    /// Returns whether an imported object, whose ETag is not the recorded checksum, was written after its import.
    fn was_replaced(&self, found: &Found) -> bool {
        match found.modified {
            _ if found.etag.is_empty() => false,
            None => true,
            Some(_) if !looks_like_etag(&self.checksum) => false,
            // Within one second the order is unknown. But an MD5 was never the ETag of a multipart object.
            Some(modified) if modified == self.modified => {
                looks_like_md5(&found.etag)
                    || (!looks_like_md5(&self.checksum) && looks_like_etag(&found.etag))
            }
            Some(modified) => modified > self.modified,
        }
    }
}

/// Returns whether an ETag is `checksum`, or that of a multipart object whose only part has this checksum.
pub fn is_etag_of(etag: &str, checksum: &str) -> bool {
    let is_of_part =
        |hash: &str| hex::decode(checksum).is_ok_and(|part| hex::encode(Md5::digest(part)) == hash);
    etag.eq_ignore_ascii_case(checksum) || etag.strip_suffix("-1").is_some_and(is_of_part)
}

/// Returns whether a text is 32 hexadecimal digits.
pub fn looks_like_md5(text: &str) -> bool {
    text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Returns whether a text has the form of S3's ETags: that of an MD5, with the number of parts after a multipart upload.
pub fn looks_like_etag(text: &str) -> bool {
    match text.split_once('-') {
        None => looks_like_md5(text),
        Some((hash, parts)) => looks_like_md5(hash) && parts.parse::<u32>().is_ok(),
    }
}
