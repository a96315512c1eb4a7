//! The stored form of values: a format byte, then protobuf that only the catalog reads.

use std::collections::BTreeMap;

use braid_types::{Code, CommitId, Error, MetarangeId, Result, StagingToken, Time};
use bytes::{BufMut, Bytes, BytesMut};
use prost::Message;

const FORMAT: u8 = 1;

/// More than any compressed message has. Damaged bytes could claim gigabytes.
const EXPANDED_BYTES: usize = 64 << 20;

/// A record whose in-memory type is also its stored message.
pub trait Row: Message + Default {
    /// Its name in errors.
    const WHAT: &str;
    /// The format byte that it is written with. Rows with a lower one have the same message.
    const FORMAT: u8 = FORMAT;

    /// Encodes the record as the value of its row: the format byte, then the message.
    fn to_row(&self) -> Bytes {
        encode_as(Self::FORMAT, self)
    }

    /// Decodes the value of a row. Fails if it is corrupt or has a newer format.
    fn from_row(row: &[u8]) -> Result<Self> {
        decode_up_to(Self::FORMAT, row, Self::WHAT)
    }
}

/// Encodes `message` as a value.
pub fn encode(message: &impl Message) -> Bytes {
    encode_as(FORMAT, message)
}

/// Encodes `message` with a format byte specific to its kind.
pub fn encode_as(format: u8, message: &impl Message) -> Bytes {
    let mut value = BytesMut::with_capacity(message.encoded_len() + 1);
    value.put_u8(format);
    message.encode(&mut value).expect("a growing buffer has room");
    value.freeze()
}

/// Decodes the message in `value`. `what` names the record in errors.
pub fn decode<M: Message + Default>(value: &[u8], what: &str) -> Result<M> {
    decode_up_to(FORMAT, value, what)
}

/// Decodes the message in `value`, accepting all formats up to `newest`.
pub fn decode_up_to<M: Message + Default>(newest: u8, value: &[u8], what: &str) -> Result<M> {
    match value.split_first() {
        Some((format, message)) if (FORMAT..=newest).contains(format) => {
            M::decode(message).map_err(|error| corrupt(what, &error.to_string()))
        }
        Some((&newer, _)) => {
            let message = format!("{what} is stored in format {newer}; this version reads up to {newest}");
            Err(Error::new(Code::UnsupportedFormat, what, message))
        }
        None => Err(corrupt(what, "it is empty")),
    }
}

/// Compresses an encoded message with Snappy.
pub(crate) fn compress(message: &[u8]) -> Vec<u8> {
    snap::raw::Encoder::new().compress_vec(message).expect("a message is far below Snappy's limit")
}

/// Returns the size of a message before it was [compressed](compress).
pub(crate) fn expanded_size(compressed: &[u8], what: &str) -> Result<usize> {
    let size = snap::raw::decompress_len(compressed).ok().filter(|size| *size <= EXPANDED_BYTES);
    size.ok_or_else(|| corrupt(what, "its size is malformed"))
}

/// Decodes a [compressed](compress) message.
pub(crate) fn expand<M: Message + Default>(compressed: &[u8], what: &str) -> Result<M> {
    let mut message = vec![0; expanded_size(compressed, what)?];
    snap::raw::Decoder::new()
        .decompress(compressed, &mut message)
        .map_err(|error| corrupt(what, &error.to_string()))?;
    M::decode(&message[..]).map_err(|error| corrupt(what, &error.to_string()))
}

/// Returns the error for a corrupt record.
pub fn corrupt(what: &str, reason: &str) -> Error {
    Error::new(Code::Corrupt, what, format!("the stored {what} cannot be read: {reason}"))
}

/// A point in time as it is stored.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct StoredTime {
    #[prost(int64, tag = "1")]
    seconds: i64,
    #[prost(uint32, tag = "2")]
    nanos: u32,
}

impl From<Time> for StoredTime {
    fn from(time: Time) -> Self {
        Self { seconds: time.seconds, nanos: time.nanos }
    }
}

impl From<StoredTime> for Time {
    fn from(time: StoredTime) -> Self {
        Self { seconds: time.seconds, nanos: time.nanos }
    }
}

/// Decodes a time field that every writer sets.
pub fn time(field: Option<StoredTime>) -> Time {
    field.map(Time::from).unwrap_or_default()
}

/// Encodes an optional tree; the empty tree has no bytes.
pub fn tree_bytes(tree: Option<MetarangeId>) -> Vec<u8> {
    tree.map(|id| id.as_bytes().to_vec()).unwrap_or_default()
}

/// Decodes a field written by [`tree_bytes`].
pub fn tree(bytes: &[u8], what: &str) -> Result<Option<MetarangeId>> {
    if bytes.is_empty() {
        return Ok(None);
    }
    MetarangeId::from_slice(bytes).map(Some).ok_or_else(|| corrupt(what, "a metarange id must be 32 bytes"))
}

/// Decodes a commit id field.
pub fn commit_id(bytes: &[u8], what: &str) -> Result<CommitId> {
    CommitId::from_slice(bytes).ok_or_else(|| corrupt(what, "a commit id must be 32 bytes"))
}

/// Decodes a staging token field.
pub(super) fn token(bytes: &[u8], what: &str) -> Result<StagingToken> {
    StagingToken::from_slice(bytes).ok_or_else(|| corrupt(what, "a staging token must be 16 bytes"))
}

/// Metadata as it is stored.
pub type StoredMap = BTreeMap<String, String>;
