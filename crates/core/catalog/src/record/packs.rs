//! Packs: `k | repository id` → their manifest.

use braid_packs::Manifest;
use braid_types::{RepositoryId, Result};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value;

const FORMAT: u8 = 2;

/// The packs of a repository; none by default.
#[derive(Clone, PartialEq, Message)]
pub struct PacksRecord {
    /// The list of the packs' files.
    #[prost(message, required, tag = "1")]
    pub manifest: Manifest,
    /// The timestamp of a snapshot whose commits are all packed.
    #[prost(uint64, optional, tag = "2")]
    pub complete_at: Option<u64>,
    /// Number of ref changes in the feed at that time.
    #[prost(uint64, tag = "3")]
    pub ref_changes: u64,
}

/// Returns the key of a repository's [`PacksRecord`].
pub fn key(repository: &RepositoryId) -> Bytes {
    key::key(Table::Packs, &[repository.as_bytes()])
}

/// Encodes the record as the value of its row.
pub fn encode(record: &PacksRecord) -> Bytes {
    value::encode_as(FORMAT, record)
}

/// Decodes the row. A repository without one has no packs.
pub fn decode(row: Option<Bytes>) -> Result<PacksRecord> {
    row.map_or_else(|| Ok(PacksRecord::default()), |row| value::decode_up_to(FORMAT, &row, "record of packs"))
}
