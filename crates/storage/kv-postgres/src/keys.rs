//! Keys that are too long for PostgreSQL's index, whose entries have at most 2,704 bytes.
//!
//! A long key is stored as its *stem*, which is its first 2,000 bytes, and its SHA-256. The rest, its *tail*, is in another column.
//! The index thus has all keys in order, except within a *group* of long keys with one stem. Those are sorted when they are read.

use braid_kv::KeyRange;
use bytes::Bytes;
use ring::digest::{SHA256, SHA256_OUTPUT_LEN, digest};

/// `schema/schema.sql` has this number too.
const STEM: usize = 2000;

/// Returns a key as the index has it.
pub(crate) fn stored(key: &Bytes) -> Bytes {
    match stem(key) {
        Some(stem) => [stem, digest(&SHA256, key).as_ref()].concat().into(),
        None => key.clone(),
    }
}

/// Returns the stem of a long key.
pub(crate) fn stem(key: &[u8]) -> Option<&[u8]> {
    (key.len() > STEM).then(|| &key[..STEM])
}

/// Returns the tail of a long key.
pub(crate) fn tail(key: &[u8]) -> Option<&[u8]> {
    (key.len() > STEM).then(|| &key[STEM..])
}

/// A part of a range that one statement can read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Segment {
    /// The first stored key.
    pub(crate) low: Vec<u8>,
    /// The first stored key after it.
    pub(crate) high: Vec<u8>,
    /// Only a part of a group has it: the first tail.
    pub(crate) low_tail: Option<Vec<u8>>,
    /// The first tail after that part, unless it goes on to the end of the group.
    pub(crate) high_tail: Option<Vec<u8>>,
}

impl Segment {
    /// Returns all long keys with a stem.
    pub(crate) fn group(stem: &[u8]) -> Self {
        Self { low: before_group(stem), high: after_group(stem), low_tail: Some(Vec::new()), high_tail: None }
    }

    /// Divides a range, in ascending order: the group that its start cuts, whole groups with all short keys, and the group that
    /// its end cuts.
    pub(crate) fn all_of(range: &KeyRange) -> Vec<Self> {
        if range.is_empty() {
            return Vec::new();
        }
        let (low_tail, high_tail) =
            (tail(&range.start).map(<[u8]>::to_vec), tail(&range.end).map(<[u8]>::to_vec));
        let (first, last) = (stem(&range.start), stem(&range.end));
        if let Some(both) = first.filter(|_| first == last) {
            return vec![Self { low_tail, high_tail, ..Self::group(both) }];
        }
        let low = first.map_or_else(|| range.start.to_vec(), after_group);
        let high = match last {
            Some(stem) => before_group(stem),
            None if range.end.is_empty() => after_group(&[0xff; STEM]),
            None => range.end.to_vec(),
        };
        let segments = [
            first.map(|stem| Self { low_tail, ..Self::group(stem) }),
            Some(Self { low, high, low_tail: None, high_tail: None }),
            last.map(|stem| Self { high_tail, ..Self::group(stem) }),
        ];
        segments.into_iter().flatten().collect()
    }
}

fn before_group(stem: &[u8]) -> Vec<u8> {
    [stem, &[0]].concat()
}

fn after_group(stem: &[u8]) -> Vec<u8> {
    [stem, &[0xff; SHA256_OUTPUT_LEN + 1]].concat()
}
