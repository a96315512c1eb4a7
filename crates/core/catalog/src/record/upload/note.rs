//! Notes on uploads, kept for as long as the upload can be linked: `M | hour | repository id | address | …`.
//!
//! * `… | 00` → the identity of the entry that the upload was linked as. It is written in the transaction that stages the entry.
//! * `… | 01 | part number | entity tag` → the checksums of a part. With the tag in the key, it does not matter which of two
//!   writes of a part the object store has kept. Part 0 without a tag has the intent of an address that was issued without a URL.
//!
//! The hour is that in which the upload expires, so the notes that are due are one range.
//!
//! An upload in one part knows the staging token that was open when it was issued. The note on its link is under that token instead,
//! `s | token | ff | name`, and so usually in one region with the entry. The name is the last part of the address, which is unique by itself.

use braid_kv::KeyRange;
use braid_types::{RepositoryId, Result, StagingToken, Time};
use bytes::Bytes;
use prost::Message;

use crate::record::key::{self, Table};
use crate::record::staged;
use crate::record::value::{self, Row};

const WHAT: &str = "note on an upload";
const LINKED: u8 = 0;
const PART: u8 = 1;

#[derive(Clone, PartialEq, Message)]
struct StoredNote {
    #[prost(bytes = "bytes", tag = "1")]
    content: Bytes,
}

/// The note that an upload was linked.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct LinkNote {
    /// The identity of the entry; since data format 6, its first 16 bytes.
    #[prost(bytes = "bytes", tag = "1")]
    identity: Bytes,
    /// The digest of the request that linked it first, if that has stored no result.
    #[prost(bytes = "bytes", tag = "2")]
    pub(crate) request: Bytes,
}

impl LinkNote {
    pub(crate) fn new(identity: &[u8], request: Bytes) -> Self {
        Self { identity: identity.iter().take(16).copied().collect(), request }
    }

    /// Returns whether the upload was linked as the entry with this identity.
    pub(crate) fn has_identity(&self, identity: &[u8]) -> bool {
        identity.starts_with(&self.identity)
    }
}

impl Row for LinkNote {
    const WHAT: &str = WHAT;
}

pub(crate) fn encode(content: &[u8]) -> Bytes {
    value::encode(&StoredNote { content: Bytes::copy_from_slice(content) })
}

pub(crate) fn decode(row: &[u8]) -> Result<Bytes> {
    value::decode(row, WHAT).map(|stored: StoredNote| stored.content)
}

/// Returns the key of the note that the upload to `address` was linked.
pub(crate) fn linked_key(
    expires: Time,
    repository: &RepositoryId,
    token: Option<&StagingToken>,
    address: &str,
) -> Bytes {
    if let Some(token) = token {
        return staged::note_key(token, address.rsplit_once('/').map_or(address, |(_, name)| name));
    }
    key::key(
        Table::UploadNote,
        &[&hour(expires).to_be_bytes(), repository.as_bytes(), address.as_bytes(), &[LINKED]],
    )
}

/// Returns the key of the note on a part, given by its number and entity tag.
pub(crate) fn part_key(
    expires: Time,
    repository: &RepositoryId,
    address: &str,
    (number, etag): (u32, &str),
) -> Bytes {
    let (hour, number) = (hour(expires).to_be_bytes(), number.to_be_bytes());
    key::key(
        Table::UploadNote,
        &[&hour, repository.as_bytes(), address.as_bytes(), &[PART], &number, etag.as_bytes()],
    )
}

/// Returns the key range of the notes on uploads that expired an hour or more before `now`. The margin covers clocks that differ,
/// and links that are under way.
pub(crate) fn expired_range(now: Time) -> KeyRange {
    let first_kept = hour(now).saturating_sub(1).to_be_bytes();
    KeyRange::new(key::key(Table::UploadNote, &[]), key::key(Table::UploadNote, &[&first_kept]))
}

fn hour(time: Time) -> u64 {
    time.seconds.max(0).unsigned_abs() / 3600
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_note_outlives_its_upload_by_one_to_two_hours() {
        for expires in [7200, 9000, 10_799] {
            let key =
                linked_key(Time::from_seconds(expires), &RepositoryId::from_bytes([9; 16]), None, "data/a");
            assert!(!expired_range(Time::from_seconds(expires + 3600)).contains(&key));
            assert!(expired_range(Time::from_seconds(expires + 7200)).contains(&key));
        }
    }
}
