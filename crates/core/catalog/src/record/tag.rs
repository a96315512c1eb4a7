//! Tags: `t | repository id | name` → commit id.

use braid_kv::KeyRange;
use braid_types::{CommitId, RepositoryId, Result, TagName};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value;

const WHAT: &str = "tag record";

#[derive(Clone, PartialEq, Message)]
struct StoredTag {
    #[prost(bytes = "vec", tag = "1")]
    commit: Vec<u8>,
    #[prost(fixed64, optional, tag = "2")]
    lease_suspension: Option<u64>,
}

/// Encodes the row of a tag that names this commit.
pub fn encode(commit: &CommitId) -> Bytes {
    value::encode(&StoredTag { commit: commit.as_bytes().to_vec(), lease_suspension: None })
}

/// Encodes a tag that is about to be deleted, and for which readers get no lease. `suspension` is random.
pub(crate) fn encode_suspended(commit: &CommitId, suspension: u64) -> Bytes {
    value::encode(&StoredTag { commit: commit.as_bytes().to_vec(), lease_suspension: Some(suspension) })
}

/// Returns the suspension of a tag's leases, if it has one.
pub(crate) fn decode_suspension(bytes: &[u8]) -> Result<Option<u64>> {
    value::decode(bytes, WHAT).map(|stored: StoredTag| stored.lease_suspension)
}

/// Decodes the commit that a tag's row names.
pub fn decode(bytes: &[u8]) -> Result<CommitId> {
    let stored: StoredTag = value::decode(bytes, WHAT)?;
    value::commit_id(&stored.commit, WHAT)
}

/// Returns the key of a tag's row.
pub fn key(repository: &RepositoryId, name: &TagName) -> Bytes {
    key_of(repository, name.as_str())
}

/// Returns the key for a tag of this name, which need not be valid.
pub fn key_of(repository: &RepositoryId, name: &str) -> Bytes {
    key::key(Table::Tag, &[repository.as_bytes(), name.as_bytes()])
}

/// Returns the key range of a repository's tags whose names begin with `prefix`.
pub fn range(repository: &RepositoryId, prefix: &str) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Tag, &[repository.as_bytes(), prefix.as_bytes()]))
}

/// Parses the tag's name from the key of its row.
pub fn parse_key(repository: &RepositoryId, key: &[u8]) -> Result<TagName> {
    let name =
        key::rest(key, Table::Tag, repository.as_bytes()).and_then(|name| std::str::from_utf8(name).ok());
    TagName::new(name.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))?)
}
