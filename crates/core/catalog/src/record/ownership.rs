//! `O` → what tells a restored installation from its original. `O | storage namespace` → the repository that was there
//! at the last take-over.

use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::Row;

/// What tells an installation from its copies. The default is that of one that was never backed up or restored.
#[derive(Clone, PartialEq, Message)]
pub struct Ownership {
    /// The id that it writes into owner files: random after a restore or a take-over from a copy, otherwise 0.
    #[prost(fixed64, tag = "1")]
    pub id: u64,
    /// Whether it was restored or replaced, and has not taken over since.
    #[prost(bool, tag = "2")]
    pub is_standby: bool,
    /// Whether another installation has taken over from it.
    #[prost(bool, tag = "3")]
    pub is_replaced: bool,
    /// When it last became the primary by a take-over, in Unix seconds; otherwise 0.
    #[prost(int64, tag = "4")]
    pub since: i64,
    /// The default storage locations of the servers that made its backups. They look for a take-over there.
    #[prost(string, repeated, tag = "5")]
    pub storages: Vec<String>,
    /// Distinguishes its page tokens from those of its original. It is 0 unless data format 4 or later made the restore.
    #[prost(fixed64, tag = "6")]
    pub token_salt: u64,
    /// Set from when a copy of its key-value store was noticed until it takes over.
    #[prost(message, optional, tag = "7")]
    pub copied: Option<NoticedCopy>,
}

impl Ownership {
    /// Adds a location to `storages`, unless it is there.
    pub fn add_storage(&mut self, location: &str) {
        if !self.storages.iter().any(|known| known == location) {
            self.storages.push(location.to_owned());
        }
    }
}

/// What an installation knows of a copy.
#[derive(Clone, PartialEq, Message)]
pub struct NoticedCopy {
    /// The owner id that both have.
    #[prost(fixed64, tag = "1")]
    pub id: u64,
    /// Where both look for tokens.
    #[prost(string, tag = "2")]
    pub location: String,
    /// Whether the other may have deleted files, or served events, that this one knows nothing of.
    #[prost(bool, tag = "3")]
    pub is_behind: bool,
}

impl Row for Ownership {
    const WHAT: &str = "record of a restore";
    const FORMAT: u8 = 2;
}

/// A repository that two installations know, so that its storage namespace must have an owner file.
#[derive(Clone, PartialEq, Message)]
pub struct SharedRepository {
    /// The name of the repository.
    #[prost(string, tag = "1")]
    pub name: String,
    /// The bytes of its id.
    #[prost(bytes = "vec", tag = "2")]
    pub id: Vec<u8>,
}

impl Row for SharedRepository {
    const WHAT: &str = "record of a take-over";
}

pub(crate) fn key() -> Bytes {
    key::key(Table::Ownership, &[])
}

/// Returns the key of the [`SharedRepository`] in a storage namespace.
pub fn shared_key(namespace: &str) -> Bytes {
    key::key(Table::Ownership, &[namespace.as_bytes()])
}
