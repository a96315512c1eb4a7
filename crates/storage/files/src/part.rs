//! Parts of files. A reference to a part includes its checksum, so bytes are verified before they are parsed.

use std::fmt::Display;

use braid_boxed::boxed;
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use prost::Message;
use xxhash_rust::xxh3::xxh3_64;

use crate::{FileStore, read_checked};

/// The fastest level of zstd.
const LEVEL: i32 = 1;

/// A span of a file, with its checksum.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Part {
    /// The file's name.
    #[prost(string, tag = "1")]
    pub name: String,
    /// The offset of the first byte.
    #[prost(uint64, tag = "2")]
    pub start: u64,
    /// The offset after the last byte.
    #[prost(uint64, tag = "3")]
    pub end: u64,
    /// XXH3 of the bytes.
    #[prost(fixed64, tag = "4")]
    pub checksum: u64,
}

/// Returns the error for a file that cannot be read.
pub fn damaged(name: &str, reason: impl Display) -> Error {
    Error::new(Code::Corrupt, name, format!("file '{name}' is missing or damaged: {reason}"))
}

/// Returns whether an error is about a missing or damaged file of this crate's formats.
pub fn is_damage(error: &Error) -> bool {
    error.code() == Code::Corrupt
        && [".parquet", ".zst"].iter().any(|ending| error.subject().ends_with(ending))
}

impl Part {
    /// Returns the part that covers `content` from `start` to its end.
    pub(crate) fn tail(name: &str, content: &[u8], start: usize) -> Self {
        Self {
            name: name.to_owned(),
            start: start as u64,
            end: content.len() as u64,
            checksum: xxh3_64(&content[start..]),
        }
    }

    fn verify(&self, bytes: &[u8]) -> Result<()> {
        match xxh3_64(bytes) == self.checksum {
            true => Ok(()),
            false => Err(damaged(&self.name, format!("the checksum at byte {} is wrong", self.start))),
        }
    }

    pub(crate) async fn read(&self, store: &dyn FileStore) -> Result<Bytes> {
        let check = |bytes: Bytes| self.verify(&bytes).map(|()| bytes);
        read_checked(store, &self.name, self.start..self.end, check).await?
    }

    /// Reads a message that a [`PartsWriter`] wrote.
    pub async fn message<M: Message + Default>(&self, store: &dyn FileStore) -> Result<M> {
        self.unpack(&self.read(store).await?)
    }

    /// Like [`message`](Self::message), for a caller that has read the part's bytes together with others.
    pub fn message_in<M: Message + Default>(&self, bytes: &[u8]) -> Result<M> {
        self.verify(bytes)?;
        self.unpack(bytes)
    }

    fn unpack<M: Message + Default>(&self, bytes: &[u8]) -> Result<M> {
        let plain = zstd::decode_all(bytes).map_err(|error| damaged(&self.name, error))?;
        M::decode(&plain[..]).map_err(|error| damaged(&self.name, error))
    }
}

/// A writer of a file of compressed messages, each of which can be read separately.
pub struct PartsWriter {
    name: String,
    content: Vec<u8>,
}

impl PartsWriter {
    /// Starts the file `STEM.zst`.
    pub fn new(stem: &str) -> Self {
        Self { name: format!("{stem}.zst"), content: Vec::new() }
    }

    /// Appends a message.
    pub fn add(&mut self, message: &impl Message) -> Part {
        let start = self.content.len();
        self.content.extend(
            zstd::bulk::compress(&message.encode_to_vec(), LEVEL).expect("any bytes can be compressed"),
        );
        Part::tail(&self.name, &self.content, start)
    }

    /// Writes the file.
    #[boxed]
    pub async fn finish(self, store: &dyn FileStore) -> Result<()> {
        store.write(&self.name, self.content.into()).await
    }
}
