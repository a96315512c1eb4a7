//! The keys of the audit log.
//!
//! | key | row |
//! |---|---|
//! | `A`, batch id | a batch from before data format 4 |
//! | `Lb`, shard (1), batch id | a batch |
//! | `Lc`, chain (8), number (8) | a link |
//! | `Lf`, chain (8), name | a foreign file |
//! | `Lh` | the head of the chain |
//! | `Li` | the segment that is being written |
//! | `Lr`, name | a retired segment, whose file is to be deleted |
//! | `Ls`, id of its newest batch, name | a segment |
//!
//! The beginning of its public key stands for a chain, so that a new chain overwrites no evidence of an earlier one.

use std::ops::Range;

use braid_auth::PublicKey;
use braid_kv::KeyRange;
use braid_types::{Code, Error, Result, Time};
use bytes::Bytes;

use crate::record::micros;

/// The time of a batch's newest record in microseconds, then 64 random bits. It is stored in big endian.
pub(crate) type BatchId = u128;

/// The ids that batches can have. Stores of data formats 4 and 5 have rows with the two ids around them, which are no batches.
pub(crate) const ALL: Range<BatchId> = 1..(u64::MAX as BatchId) << 64;
pub(crate) const INTENT: &[u8] = b"Li";
pub(crate) const RETIRED: &[u8] = b"Lr";
const UNSHARDED: &[u8] = b"A";
pub(crate) const HEAD: &[u8] = b"Lh";
pub(crate) const SEGMENTS: &[u8] = b"Ls";
const SHARDS: u8 = 8;

pub(crate) fn batch_id(micros: u64, unique: u64) -> BatchId {
    (BatchId::from(micros) << 64 | BatchId::from(unique)).clamp(ALL.start, ALL.end)
}

/// Returns the ids of the batches whose records are all from before `time`.
pub(crate) fn ids_before(time: Time) -> Range<BatchId> {
    ALL.start..batch_id(micros(time), 0)
}

fn key(prefix: &[u8], id: BatchId) -> Bytes {
    [prefix, &id.to_be_bytes()].concat().into()
}

fn range(prefix: &[u8], ids: &Range<BatchId>) -> KeyRange {
    KeyRange::new(key(prefix, ids.start), key(prefix, ids.end))
}

fn shard(number: u8) -> [u8; 3] {
    [b'L', b'b', number % SHARDS]
}

pub(crate) fn batch(id: BatchId) -> Bytes {
    key(&shard(id as u8), id)
}

/// Returns all ranges that can have batches with these ids.
pub(crate) fn batches(ids: &Range<BatchId>) -> Vec<KeyRange> {
    (0..SHARDS).map(|number| range(&shard(number), ids)).chain([range(UNSHARDED, ids)]).collect()
}

/// Returns the id with which these bytes end.
pub(crate) fn parse_id(bytes: &[u8]) -> Result<BatchId> {
    let malformed = || Error::new(Code::Corrupt, "audit log", "a batch of the audit log has a malformed id");
    bytes.last_chunk().map(|id| BatchId::from_be_bytes(*id)).ok_or_else(malformed)
}

pub(crate) fn segment(newest: BatchId, name: &str) -> Bytes {
    [&key(SEGMENTS, newest)[..], name.as_bytes()].concat().into()
}

/// Returns the range of the segments whose newest batch has one of these ids.
pub(crate) fn segments(ids: &Range<BatchId>) -> KeyRange {
    range(SEGMENTS, ids)
}

/// Returns the name with which the key of a segment ends.
pub(crate) fn segment_name(key: &[u8]) -> String {
    String::from_utf8_lossy(key.get(SEGMENTS.len() + size_of::<BatchId>()..).unwrap_or_default()).into_owned()
}

pub(crate) fn link(chain: &PublicKey, number: u64) -> Bytes {
    [b"Lc", &chain.0[..8], &number.to_be_bytes()].concat().into()
}

pub(crate) fn links(chain: &PublicKey) -> KeyRange {
    KeyRange::new(link(chain, 0), link(chain, u64::MAX))
}

pub(crate) fn foreign(chain: &PublicKey, name: &str) -> Bytes {
    [b"Lf", &chain.0[..8], name.as_bytes()].concat().into()
}

pub(crate) fn retired(name: &str) -> Bytes {
    [RETIRED, name.as_bytes()].concat().into()
}
