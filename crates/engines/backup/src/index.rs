//! Indexes, each of which lists the parts of one key range of an incremental backup.

use braid_objects::ObjectStore;
use braid_types::Result;
use futures::future::try_join_all;
use prost::Message;

use crate::files::{SHARED, damaged, get_checked};
use crate::manifest::{INCREMENTAL, unsupported};
use crate::part::{self, Changes};

#[derive(Message)]
pub(crate) struct Index {
    /// A deletion reads indexes without their manifests.
    #[prost(uint32, tag = "1")]
    pub(crate) format: u32,
    #[prost(message, repeated, tag = "2")]
    pub(crate) parts: Vec<Part>,
}

/// The rows from `start` to the start of the next part.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Part {
    #[prost(bytes = "vec", tag = "1")]
    pub(crate) start: Vec<u8>,
    #[prost(uint64, tag = "2")]
    pub(crate) rows: u64,
    /// The size of its keys and values.
    #[prost(uint64, tag = "3")]
    pub(crate) size: u64,
    /// The oldest is first.
    #[prost(message, repeated, tag = "4")]
    pub(crate) files: Vec<SharedFile>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct SharedFile {
    /// The name of the backup that wrote it.
    #[prost(string, tag = "1")]
    pub(crate) writer: String,
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) checksum: Vec<u8>,
    #[prost(uint64, tag = "3")]
    pub(crate) bytes: u64,
}

impl Index {
    pub(crate) async fn read(store: &dyn ObjectStore, key: &str) -> Result<Self> {
        let index: Self = part::decompress(&get_checked(store, key).await?).ok_or_else(|| damaged(key))?;
        if index.format == INCREMENTAL { Ok(index) } else { Err(unsupported(key, index.format)) }
    }
}

impl Part {
    pub(crate) async fn read(&self, place: &dyn ObjectStore) -> Result<Vec<Changes>> {
        let reads: Vec<_> = self.files.iter().map(|file| file.read(place)).collect();
        try_join_all(reads).await
    }
}

impl SharedFile {
    pub(crate) fn key(&self) -> String {
        format!("{SHARED}{}-{}", self.writer, hex::encode(&self.checksum))
    }

    async fn read(&self, place: &dyn ObjectStore) -> Result<Changes> {
        let key = self.key();
        Changes::from_file(&get_checked(place, &key).await?).ok_or_else(|| damaged(&key))
    }
}
