//! Segments: files with batches of one hour, and the rows that describe them.
//!
//! Each file is encrypted under a random key that only its row has. Users can be allowed to read any part of a bucket, and
//! must not get the log that way. The cipher's tag also shows any damage.

use braid_boxed::boxed;
use braid_types::{Code, Error, Random, Result, Time};
use bytes::Bytes;
use chacha20poly1305::aead::{Aead, KeyInit};
use chacha20poly1305::{ChaCha20Poly1305, Key, Nonce};
use prost::Message;

use crate::keys::{self, BatchId};

/// The format of a row, and of the file that it describes.
const FORMAT: u8 = 1;
/// A key encrypts only one file, so all can have the same nonce.
const NONCE: [u8; 12] = [0; 12];
pub(crate) const HOUR_SECONDS: i64 = 3600;
/// Size in bytes at which a segment takes no more batches.
pub(crate) const SEGMENT_BYTES: u64 = 8 << 20;

/// Ends the name of a file that is sealed into a chain, so that the bucket alone shows that there has been one.
pub(crate) const SIGNED_SUFFIX: &str = ".signed";

pub(crate) fn has_signed_name(name: &str) -> bool {
    name.ends_with(SIGNED_SUFFIX)
}

/// Keeps the files of segments.
#[boxed]
pub trait SegmentStore: Send + Sync {
    /// Returns the URI of a segment's file.
    fn uri(&self, segment: &Segment) -> String;

    /// Reads a file. It is empty if it is missing.
    async fn read(&self, segment: &Segment) -> Result<Bytes>;

    /// Returns the names of all files under the URI `location`.
    async fn list(&self, location: &str) -> Result<Vec<String>>;

    /// Writes a file durably.
    async fn write(&self, segment: &Segment, content: Bytes) -> Result<()>;
}

/// Describes the file of a segment. Times are Unix seconds.
#[derive(Clone, PartialEq, Message)]
pub struct Segment {
    /// The URI under which it was written.
    #[prost(string, tag = "1")]
    pub location: String,
    /// Its name, which no other file has.
    #[prost(string, tag = "2")]
    pub name: String,
    /// Its size in bytes.
    #[prost(uint64, tag = "3")]
    pub size: u64,
    /// When it was begun.
    #[prost(int64, tag = "4")]
    pub created: i64,
    /// When it was retired, or 0.
    #[prost(int64, tag = "5")]
    pub retired: i64,
    #[prost(bytes = "vec", tag = "6")]
    key: Vec<u8>,
    #[prost(bytes = "vec", tag = "7")]
    oldest: Vec<u8>,
    #[prost(bytes = "vec", tag = "8")]
    newest: Vec<u8>,
}

#[derive(Message)]
struct Content {
    #[prost(bytes = "vec", repeated, tag = "1")]
    ids: Vec<Vec<u8>>,
    #[prost(bytes = "bytes", repeated, tag = "2")]
    batches: Vec<Bytes>,
}

/// Returns the first id after the hour of a batch.
pub(crate) fn end_of_hour(id: BatchId) -> BatchId {
    let hour = HOUR_SECONDS.unsigned_abs() * 1_000_000;
    keys::batch_id(((id >> 64) as u64 / hour + 1).saturating_mul(hour), 0)
}

impl Segment {
    /// Returns the segment of one or more batches in the order of their ids, and its file.
    pub(crate) fn build(
        batches: Vec<(BatchId, Bytes)>,
        location: &str,
        now: Time,
        random: &dyn Random,
    ) -> (Self, Bytes) {
        let first =
            Time::from_seconds(((batches[0].0 >> 64) / 1_000_000) as i64).to_string().replace(['-', ':'], "");
        let (ids, batches): (Vec<_>, _) =
            batches.into_iter().map(|(id, batch)| (id.to_be_bytes().to_vec(), batch)).unzip();
        let (oldest, newest, key) = (ids[0].clone(), ids[ids.len() - 1].clone(), random.bytes::<32>());
        let file = cipher(key)
            .encrypt(&Nonce::from(NONCE), &Content { ids, batches }.encode_to_vec()[..])
            .expect("a segment is far below the cipher's limit");
        let segment = Self {
            location: location.to_owned(),
            name: format!("{first}-{:032x}", u128::from_be_bytes(random.bytes())),
            size: file.len() as u64,
            created: now.seconds,
            retired: 0,
            key: key.to_vec(),
            oldest,
            newest,
        };
        (segment, file.into())
    }

    /// Describes a file of which only the place is known.
    pub(crate) fn named(location: &str, name: String) -> Self {
        Self { location: location.to_owned(), name, ..Self::default() }
    }

    /// Returns whether a file can be read as this segment. Whoever knows its row can make such a file.
    pub(crate) fn is_in(&self, file: &[u8]) -> bool {
        self.decrypt(file).is_some()
    }

    /// Returns its file with other content of the same size.
    #[cfg(test)]
    pub(crate) fn rewritten(&self, file: &[u8]) -> Bytes {
        let mut content = self.decrypt(file).unwrap();
        content.batches[0] = vec![0; content.batches[0].len()].into();
        let cipher = cipher(*self.key.first_chunk().unwrap());
        cipher.encrypt(&Nonce::from(NONCE), &content.encode_to_vec()[..]).unwrap().into()
    }

    /// Reads its batches.
    ///
    /// # Errors
    /// [`Code::Corrupt`], with the file's URI, if that is missing or damaged.
    pub(crate) async fn read(&self, store: &dyn SegmentStore) -> Result<Vec<(BatchId, Bytes)>> {
        let file = store.read(self).await?;
        let Some(Content { ids, batches }) = self.decrypt(&file) else {
            let uri = store.uri(self);
            let message = format!(
                "the file '{uri}' of the audit log is missing or damaged: put it back, or search before or after its hour"
            );
            return Err(Error::new(Code::Corrupt, uri, message));
        };
        ids.iter().zip(batches).map(|(id, batch)| Ok((keys::parse_id(id)?, batch))).collect()
    }

    fn decrypt(&self, file: &[u8]) -> Option<Content> {
        let plain = cipher(*self.key.first_chunk()?).decrypt(&Nonce::from(NONCE), file).ok()?;
        Content::decode(Bytes::from(plain)).ok()
    }

    pub(crate) fn oldest(&self) -> Result<BatchId> {
        keys::parse_id(&self.oldest)
    }

    pub(crate) fn newest(&self) -> Result<BatchId> {
        keys::parse_id(&self.newest)
    }

    /// Returns the key and the row that retire it. They do not keep the file's key.
    pub(crate) fn retirement(self, now: Time) -> (Bytes, Bytes) {
        (keys::retired(&self.name), Self { retired: now.seconds, key: Vec::new(), ..self }.to_row())
    }

    pub(crate) fn to_row(&self) -> Bytes {
        [&[FORMAT][..], &self.encode_to_vec()].concat().into()
    }

    pub(crate) fn from_row(row: &[u8]) -> Result<Self> {
        let unreadable = |code, reason: &str| {
            Error::new(code, "audit log", format!("the record of a segment of the audit log {reason}"))
        };
        let Some((&FORMAT, message)) = row.split_first() else {
            return Err(unreadable(Code::UnsupportedFormat, "was written by a newer version"));
        };
        Self::decode(message).map_err(|_| unreadable(Code::Corrupt, "is damaged"))
    }
}

fn cipher(key: [u8; 32]) -> ChaCha20Poly1305 {
    ChaCha20Poly1305::new(&Key::from(key))
}
