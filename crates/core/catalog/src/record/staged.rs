//! Staged entries: `s | token | 0 | lane` → fence stripe; `s | token | 1 | path` → entry or tombstone.
//!
//! Beside them, `s | token | 2 | …` is the [change log](crate::record::path_change), and `s | token | 3 | …` has the stagers.
//! The notes on uploads and results of requests under `s | token | ff` stay as long as the fence.
//!
//! An entry is kept in the form that ranges hold, so that folding copies bytes and decodes nothing.

use braid_kv::KeyRange;
use braid_tree::Value;
use braid_types::{Code, Error, Result, StagingToken};
use bytes::{BufMut, Bytes, BytesMut};

use super::key::{self, Table};
use super::{OpenLayer, value};

const WHAT: &str = "staged entry";
const FENCE: u8 = 0;
const ENTRY: u8 = 1;
const NOTE: u8 = 0xff;
const TOMBSTONE: u8 = 0;
const PUT: u8 = 1;

/// Encodes a put.
pub fn encode_put(value: &Value) -> Bytes {
    let framed = value.as_bytes();
    let mut bytes = BytesMut::with_capacity(framed.len() + 1);
    bytes.put_u8(PUT);
    bytes.put_slice(framed);
    bytes.freeze()
}

/// Encodes a delete.
pub fn encode_tombstone() -> Bytes {
    Bytes::from_static(&[TOMBSTONE])
}

/// Decodes a staged entry: the value that was put, or `None` for a tombstone.
pub fn decode(bytes: &Bytes) -> Result<Option<Value>> {
    match bytes.first() {
        Some(&TOMBSTONE) if bytes.len() == 1 => Ok(None),
        Some(&PUT) => match Value::from_bytes(bytes.slice(1..)) {
            Ok(value) => Ok(Some(value)),
            Err(reason) => Err(value::corrupt(WHAT, &reason.to_string())),
        },
        Some(&other) => {
            let message = format!("{WHAT} is stored as kind {other}, which this version does not know");
            Err(Error::new(Code::UnsupportedFormat, WHAT, message))
        }
        None => Err(value::corrupt(WHAT, "it is empty")),
    }
}

/// Returns the key of the entry that is staged at `path` under a token.
pub fn key(token: &StagingToken, path: &[u8]) -> Bytes {
    key::key(Table::Staging, &[token.as_bytes(), &[ENTRY], path])
}

/// Returns the key range of a token's staged entries.
pub fn range(token: &StagingToken) -> KeyRange {
    KeyRange::prefix(&key(token, &[]))
}

/// Returns the key range of a token's staged entries from the path `from` up to, but excluding, `until`, if
/// given.
pub fn range_between(token: &StagingToken, from: &[u8], until: Option<&[u8]>) -> KeyRange {
    let end = until.map_or_else(|| range(token).end, |until| key(token, until));
    KeyRange::new(key(token, from), end)
}

/// Parses the path from a key built by [`key()`].
pub fn parse_key(token: &StagingToken, key: &Bytes) -> Result<Bytes> {
    let path = key::rest(key, Table::Staging, token.as_bytes()).and_then(|rest| rest.strip_prefix(&[ENTRY]));
    let path = path.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))?;
    Ok(key.slice_ref(path))
}

/// Returns the key prefix of a token's fence stripes.
pub(crate) fn fence_prefix(token: &StagingToken) -> Bytes {
    key::key(Table::Staging, &[token.as_bytes(), &[FENCE]])
}

/// Returns the key range of a token's fence.
pub fn fence_range(token: &StagingToken) -> KeyRange {
    KeyRange::prefix(&fence_prefix(token))
}

/// Returns the key range of everything under a token.
pub fn whole_range(token: &StagingToken) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Staging, &[token.as_bytes()]))
}

/// Returns the key of the note with this name. That of an upload has no NUL, and that of a result begins with one.
pub(super) fn note_key(token: &StagingToken, name: &str) -> Bytes {
    key::key(Table::Staging, &[token.as_bytes(), &[NOTE], name.as_bytes()])
}

/// Returns the key range of everything under a token except its fence and its notes.
pub fn content_range(token: &StagingToken) -> KeyRange {
    KeyRange::new(fence_range(token).end, note_key(token, ""))
}

/// Returns the scan that reads an open layer's fence and at least its first `entries`.
pub(crate) fn start(open: &OpenLayer, entries: usize) -> (KeyRange, usize) {
    (KeyRange::new(fence_prefix(&open.token), range(&open.token).end), usize::from(open.lanes) + entries)
}
