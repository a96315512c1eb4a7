//! Parts: rows in the order of their keys, as protobuf compressed with Snappy.

use bytes::Bytes;
use prost::Message;
use sha2::{Digest, Sha256};

pub(crate) const FOLDER: &str = "parts/";

#[derive(Message)]
struct Part {
    #[prost(bytes = "bytes", repeated, tag = "1")]
    keys: Vec<Bytes>,
    #[prost(bytes = "bytes", repeated, tag = "2")]
    values: Vec<Bytes>,
}

pub(crate) fn key(number: usize) -> String {
    format!("{FOLDER}{number:08}")
}

pub(crate) fn checksum(content: &[u8]) -> String {
    hex::encode(Sha256::digest(content))
}

pub(crate) fn encode(rows: Vec<(Bytes, Bytes)>) -> Bytes {
    let (keys, values) = rows.into_iter().unzip();
    snap::raw::Encoder::new()
        .compress_vec(&Part { keys, values }.encode_to_vec())
        .expect("a part is far below Snappy's limit")
        .into()
}

pub(crate) fn decode(content: &[u8]) -> Option<Vec<(Bytes, Bytes)>> {
    let Part { keys, values } =
        Part::decode(Bytes::from(snap::raw::Decoder::new().decompress_vec(content).ok()?)).ok()?;
    (keys.len() == values.len()).then(|| keys.into_iter().zip(values).collect())
}
