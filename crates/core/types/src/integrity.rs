//! The rule that decides whether bytes from an object store are those of an entry. Servers, workers and the client share it.
//!
//! [`Recorded::judge`] compares the headers of each response with the entry, which finds data that was replaced. A read of a
//! whole object also passes a [`WholeCheck`], which finds bytes that changed on a disk or in transit.
//!
//! An ETag is *opaque* if it looks like an MD5 and is not one. S3 has such ETags with SSE-KMS, with SSE-C and in directory buckets.

mod address;
mod storage_history;
#[cfg(test)]
mod tests;
mod whole_check;

pub use address::is_directory_bucket;
pub use storage_history::{COPIED_AT_KEY, StorageHistory};
pub use whole_check::{Crc, WholeCheck};

use md5::{Digest, Md5};

use crate::{ChecksumSource, Entry};

/// What an entry records of its data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recorded {
    /// The physical address, as a full URI.
    pub address: String,
    /// The size in bytes.
    pub size: u64,
    /// Usually the store's ETag. lakeFS and its clients may record the MD5 of a multipart object, or any text.
    pub checksum: String,
    /// Where `checksum` came from. If that is known, so is the ETag that the data must have.
    pub checksum_source: ChecksumSource,
    /// The modification time, in seconds since 1970.
    pub modified: i64,
    /// Whether the data is in its repository's storage namespace, and not imported.
    pub is_own: bool,
    /// An object that was written up to this time may be a copy with another ETag. See [`StorageHistory`].
    pub copied_until: Option<i64>,
}

/// What a response of the store says of the whole object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObservedObject {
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
    /// The size is right, and there is a known reason for another ETag, so it is read.
    Unproven,
    /// It was written again, perhaps with the same bytes. It may be used only if all of it has the recorded MD5.
    NeedsMd5,
    /// It has other data.
    Other,
}

impl Recorded {
    /// Returns what an entry of the repository in `namespace` records, for storage that was never copied.
    pub fn of(entry: &Entry, namespace: &str) -> Self {
        let address = entry.address_type.resolve(namespace, &entry.address).concat();
        let below = address.strip_prefix(namespace.trim_end_matches('/'));
        let is_own = below.is_some_and(|rest| rest.starts_with('/'));
        Self {
            address,
            size: entry.size,
            checksum: entry.checksum.clone(),
            checksum_source: entry.checksum_source.clone(),
            modified: entry.mtime.seconds,
            is_own,
            copied_until: None,
        }
    }

    /// Returns the ETag that the store gave the data, if the entry says so.
    pub fn store_etag(&self) -> Option<&str> {
        match &self.checksum_source {
            ChecksumSource::Unknown => None,
            ChecksumSource::Store => Some(&self.checksum),
            ChecksumSource::Caller { store_etag } => Some(store_etag),
        }
    }

    /// Judges a response by its headers.
    pub fn judge(&self, found: &ObservedObject) -> Verdict {
        if found.size != self.size {
            return Verdict::Other;
        }
        if is_etag_of(&found.etag, &self.checksum) {
            return Verdict::Same;
        }
        if looks_like_md5(&self.checksum) && looks_like_md5(&found.etag) && !self.is_opaque(found) {
            return Verdict::Other;
        }
        if self.store_etag() == Some(&found.etag) {
            return Verdict::Same;
        }
        if found.etag.is_empty() || self.may_be_a_copy(found) {
            return Verdict::Unproven;
        }
        if self.store_etag().is_some() {
            return Verdict::Other;
        }
        // A directory bucket's ETags have no fixed form, and uploads can be in one outside the storage namespace.
        if self.is_in_directory_bucket() {
            return if looks_like_md5(&self.checksum) { Verdict::NeedsMd5 } else { Verdict::Other };
        }
        if self.is_own {
            return self.judge_upload(found);
        }
        if self.was_replaced(found) { Verdict::Other } else { Verdict::Unproven }
    }

    /// Judges all bytes of an object by their MD5, in hexadecimal, and by the headers that they came with.
    pub fn judge_whole(&self, found: &ObservedObject, md5: &str) -> Verdict {
        if md5.eq_ignore_ascii_case(&self.checksum) {
            return Verdict::Same;
        }
        if self.has_md5(found) { Verdict::Other } else { self.judge(found) }
    }

    /// Returns whether the recorded checksum must be the MD5 of the data.
    pub fn has_md5(&self, found: &ObservedObject) -> bool {
        // The checksum of an upload is the store's ETag or the MD5. If it is not the first, it is the second.
        let is_no_etag = || {
            (self.is_own || self.is_in_directory_bucket())
                && !found.etag.is_empty()
                && !self.may_be_a_copy(found)
                && !is_etag_of(&found.etag, &self.checksum)
        };
        looks_like_md5(&self.checksum)
            && !lacks_part_count(&self.checksum, &found.etag)
            && (!self.is_opaque(found) || is_no_etag())
    }

    /// Returns whether a read of the whole object must compute its MD5. It need not if the ETag is the checksum and the
    /// store's own checksum is compared.
    pub fn needs_md5(&self, found: &ObservedObject, has_store_checksum: bool) -> bool {
        self.has_md5(found) && !(has_store_checksum && is_etag_of(&found.etag, &self.checksum))
    }

    /// Returns whether a shared cache may keep what a response has, going by its headers.
    pub fn may_cache(&self, found: &ObservedObject) -> bool {
        match self.judge(found) {
            // Caches tell data apart by its checksum, and two links can claim the same one.
            Verdict::Same => is_etag_of(&found.etag, &self.checksum),
            Verdict::Unproven => self.is_own,
            Verdict::NeedsMd5 | Verdict::Other => false,
        }
    }

    /// Returns advice for an error message if the object would be read in storage that is known to be a copy, and else nothing.
    pub fn advice(&self, found: &ObservedObject) -> &'static str {
        let copy = Self { copied_until: Some(i64::MAX), ..self.clone() };
        if self.is_own && !self.may_be_a_copy(found) && copy.judge(found) == Verdict::Unproven {
            "; if the bucket was copied or encrypted anew, run 'braid repo options REPOSITORY --storage-copied-at now'"
        } else {
            ""
        }
    }

    /// Returns whether Braid uploaded the data. It then recorded the store's ETag, so any other means that it was written again.
    pub fn is_upload_of_braid(&self) -> bool {
        self.is_own && address::upload_name(&self.address).is_some()
    }

    fn is_opaque(&self, found: &ObservedObject) -> bool {
        found.has_opaque_etag || self.is_in_directory_bucket()
    }

    /// The address still names a directory bucket when a replica is read in its place.
    fn is_in_directory_bucket(&self) -> bool {
        self.address.split('/').nth(2).is_some_and(is_directory_bucket)
    }

    fn may_be_a_copy(&self, found: &ObservedObject) -> bool {
        self.copied_until.is_some() && found.modified <= self.copied_until
    }

    /// Judges an object in the repository's own storage whose ETag is not the recorded checksum.
    fn judge_upload(&self, found: &ObservedObject) -> Verdict {
        if !looks_like_md5(&self.checksum) {
            let is_etag = self.is_upload_of_braid() || looks_like_etag(&self.checksum);
            return if is_etag || self.was_replaced(found) { Verdict::Other } else { Verdict::Unproven };
        }
        // lakeFS records the MD5 whatever the ETag is. Its objects are no newer than their entries.
        let is_untouched = found.modified.is_some_and(|modified| modified <= self.modified);
        if is_untouched && !self.is_upload_of_braid() { Verdict::Unproven } else { Verdict::NeedsMd5 }
    }

    /// Returns whether an object whose ETag is not the recorded checksum was written after its entry was made. The checksum
    /// counts as an earlier ETag of the store, whatever its form, unless the store shows that it is none.
    fn was_replaced(&self, found: &ObservedObject) -> bool {
        match found.modified {
            None => !self.is_own,
            Some(_) if self.is_claimed(found) => false,
            // Within one second the order is unknown. But an MD5 was never the ETag of a multipart object.
            Some(modified) if modified == self.modified => {
                looks_like_md5(&found.etag)
                    || found.etag.len() == self.checksum.len()
                    || (!looks_like_md5(&self.checksum) && looks_like_etag(&found.etag))
            }
            Some(modified) => modified > self.modified,
        }
    }

    /// Returns whether the store gives S3's ETags, and so did not give the checksum. It is then the claim of a link, whose time
    /// is the caller's too and proves nothing.
    fn is_claimed(&self, found: &ObservedObject) -> bool {
        looks_like_etag(&found.etag) && !looks_like_etag(&self.checksum)
    }
}

/// Returns whether an ETag is `checksum`, with or without its number of parts, or that of a multipart object whose only part
/// has this checksum.
pub fn is_etag_of(etag: &str, checksum: &str) -> bool {
    let is_of_part =
        |hash: &str| hex::decode(checksum).is_ok_and(|part| hex::encode(Md5::digest(part)) == hash);
    etag.eq_ignore_ascii_case(checksum)
        || lacks_part_count(checksum, etag)
        || etag.strip_suffix("-1").is_some_and(is_of_part)
}

/// Entries from lakeFS can have a multipart ETag without its number of parts, which then looks like an MD5.
fn lacks_part_count(checksum: &str, etag: &str) -> bool {
    etag.split_once('-').is_some_and(|(hash, _)| hash == checksum)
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
