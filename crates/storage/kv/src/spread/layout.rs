//! Where the rows of a spread store are. Shard 0 has them under their own keys; shard `n` under `KEY | n | key`.

use bytes::Bytes;

use crate::{KeyRange, KvError, Timestamp};

/// The key of the stored layout, and the prefix of all shards but the first.
pub(super) const KEY: &[u8] = b"\xfespread";
const FORMAT: u8 = 1;

/// Which tables are spread, and how. A table is the first byte of its keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layout {
    /// Number of shards, at least 1.
    pub shards: u8,
    /// Tables with rows that many requests read.
    pub copied: Vec<u8>,
    /// Tables that many requests append to.
    pub striped: Vec<u8>,
}

impl Layout {
    pub(super) fn encode(&self) -> Bytes {
        [&[FORMAT, self.shards, self.copied.len() as u8][..], &self.copied, &self.striped].concat().into()
    }

    pub(super) fn decode(row: &[u8]) -> Result<Self, KvError> {
        match *row {
            [FORMAT, shards @ 1..=u8::MAX, copied, ref tables @ ..] if tables.len() >= copied.into() => {
                let (copied, striped) = tables.split_at(copied.into());
                Ok(Self { shards, copied: copied.to_vec(), striped: striped.to_vec() })
            }
            [found, ..] if found > FORMAT => {
                Err(KvError::Format { found: found.into(), supported: FORMAT.into() })
            }
            _ => Err(KvError::Corrupted { what: "its layout cannot be read".to_owned() }),
        }
    }

    pub(super) fn tables(&self) -> Vec<KeyRange> {
        self.copied.iter().chain(&self.striped).map(|table| KeyRange::prefix(&[*table])).collect()
    }

    /// Returns where a row is locked and scanned.
    pub(super) fn first(&self, key: &Bytes) -> Bytes {
        if is_in(&self.striped, key) { in_shard(self.shard_of(key), key) } else { key.clone() }
    }

    /// Returns a row's other places.
    pub(super) fn copies<'a>(&self, key: &'a Bytes) -> impl Iterator<Item = Bytes> + use<'a> {
        let shards = if is_in(&self.copied, key) { self.shards } else { 1 };
        (1..shards).map(|shard| in_shard(shard, key))
    }

    /// Returns where a row is read. Readers of one state choose the same copy, so they can share a request.
    pub(super) fn to_read(&self, key: &Bytes, timestamp: Timestamp) -> Bytes {
        match is_in(&self.copied, key) {
            true => in_shard(self.shard_of(&u64::from(timestamp).to_be_bytes()), key),
            false => self.first(key),
        }
    }

    /// Returns the ranges that together have each row of `range` once.
    pub(super) fn to_scan(&self, range: &KeyRange) -> Vec<KeyRange> {
        self.parts(range, &self.striped)
    }

    /// Returns the ranges with all copies of the rows of `range`.
    pub(super) fn to_destroy(&self, range: &KeyRange) -> Vec<KeyRange> {
        self.parts(range, &[&self.striped[..], &self.copied].concat())
    }

    fn parts(&self, range: &KeyRange, tables: &[u8]) -> Vec<KeyRange> {
        let after = KeyRange::new(range.start.clone().max(KeyRange::prefix(KEY).end), range.end.clone());
        let mut parts = vec![range.before(KEY), after];
        parts.retain(|part| !part.is_empty());
        for table in tables {
            let table = KeyRange::prefix(&[*table]);
            let KeyRange { start, end } = range.before(&table.end);
            let start = start.max(table.start);
            if start < end {
                parts.extend(
                    (1..self.shards)
                        .map(|shard| KeyRange::new(in_shard(shard, &start), in_shard(shard, &end))),
                );
            }
        }
        parts
    }

    fn shard_of(&self, bytes: &[u8]) -> u8 {
        (crc32c::crc32c(bytes) % u32::from(self.shards)) as u8
    }
}

fn is_in(tables: &[u8], key: &[u8]) -> bool {
    key.first().is_some_and(|table| tables.contains(table))
}

fn in_shard(shard: u8, key: &Bytes) -> Bytes {
    if shard == 0 { key.clone() } else { [KEY, &[shard], key].concat().into() }
}

/// Returns a key without its shard.
pub(super) fn plain(key: &Bytes) -> Bytes {
    if key.len() > KEY.len() && key.starts_with(KEY) { key.slice(KEY.len() + 1..) } else { key.clone() }
}
