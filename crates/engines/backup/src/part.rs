//! The files of parts: changes of rows in the order of their keys, as protobuf compressed with Snappy.
//!
//! A part's first file has only rows. Each further one is a *delta*, which also replaces and deletes rows.

use bytes::Bytes;
use prost::Message;
use sha2::{Digest, Sha256};

pub(crate) const FOLDER: &str = "parts/";

/// Size of keys and values, and number of rows, at which a new part ends. A restore writes each in one transaction.
pub(crate) const PART_BYTES: usize = 4 << 20;
pub(crate) const PART_ROWS: usize = 20_000;
/// Number of rows read at once.
pub(crate) const PAGE: usize = 512;

pub(crate) type Row = (Bytes, Bytes);

/// The content of one file.
#[derive(Message)]
pub(crate) struct Changes {
    #[prost(bytes = "bytes", repeated, tag = "1")]
    keys: Vec<Bytes>,
    #[prost(bytes = "bytes", repeated, tag = "2")]
    values: Vec<Bytes>,
    #[prost(bytes = "bytes", repeated, tag = "3")]
    deleted: Vec<Bytes>,
}

impl Changes {
    /// Returns what turns `old` into `new`.
    pub(crate) fn between(old: &[Row], new: &[Row]) -> Self {
        let mut changes = Self::default();
        let mut old = old.iter().peekable();
        for (key, value) in new {
            while let Some((gone, _)) = old.next_if(|row| row.0 < *key) {
                changes.deleted.push(gone.clone());
            }
            if old.next_if(|row| row.0 == *key).is_none_or(|row| row.1 != *value) {
                changes.keys.push(key.clone());
                changes.values.push(value.clone());
            }
        }
        changes.deleted.extend(old.map(|row| row.0.clone()));
        changes
    }

    fn apply(&self, old: Vec<Row>) -> Vec<Row> {
        let mut rows = Vec::with_capacity(old.len() + self.keys.len());
        let mut old = old.into_iter().filter(|row| self.deleted.binary_search(&row.0).is_err()).peekable();
        for (key, value) in self.keys.iter().zip(&self.values) {
            rows.extend(std::iter::from_fn(|| old.next_if(|row| row.0 < *key)));
            old.next_if(|row| row.0 == *key);
            rows.push((key.clone(), value.clone()));
        }
        rows.extend(old);
        rows
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.deleted.is_empty()
    }

    /// Returns the size of all keys and values.
    pub(crate) fn size(&self) -> usize {
        self.keys.iter().chain(&self.values).chain(&self.deleted).map(Bytes::len).sum()
    }

    pub(crate) fn to_file(&self) -> Bytes {
        compress(self)
    }

    pub(crate) fn from_file(content: &[u8]) -> Option<Self> {
        decompress::<Self>(content).filter(|changes| changes.keys.len() == changes.values.len())
    }
}

/// Returns the rows of a part with these files.
pub(crate) fn rows_of(files: &[Changes]) -> Vec<Row> {
    files.iter().fold(Vec::new(), |rows, changes| changes.apply(rows))
}

/// Returns the size of all keys and values.
pub(crate) fn size(rows: &[Row]) -> usize {
    rows.iter().map(|(key, value)| key.len() + value.len()).sum()
}

/// Returns the key of a part of a full backup.
pub(crate) fn key(number: usize) -> String {
    format!("{FOLDER}{number:08}")
}

pub(crate) fn checksum(content: &[u8]) -> String {
    hex::encode(Sha256::digest(content))
}

pub(crate) fn compress(message: &impl Message) -> Bytes {
    let compressed = snap::raw::Encoder::new().compress_vec(&message.encode_to_vec());
    compressed.expect("a file is far below Snappy's limit").into()
}

pub(crate) fn decompress<M: Message + Default>(content: &[u8]) -> Option<M> {
    M::decode(Bytes::from(snap::raw::Decoder::new().decompress_vec(content).ok()?)).ok()
}
