//! Multipart uploads: `m | repository id | branch | 00 | path | 00 | upload id` → the data's address and
//! metadata. Branch names and upload ids contain no NUL.
//!
//! The row proves that the upload was requested, and records its completion. It stays, marked as completed,
//! until the completion can no longer be retried.

pub(crate) mod note;

use std::collections::BTreeMap;

use braid_kv::KeyRange;
use braid_types::{BranchName, ObjectPath, RepositoryId, Result, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::{self, StoredMap, StoredTime};

const WHAT: &str = "upload record";

/// The key of an upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UploadPlace {
    /// The repository.
    pub repository: RepositoryId,
    /// The branch that the object is to be staged on.
    pub branch: BranchName,
    /// The object's path.
    pub path: ObjectPath,
    /// The upload's id, assigned by the object store.
    pub upload: String,
}

/// A multipart upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UploadRecord {
    /// The storage namespace that the data is in.
    pub namespace: String,
    /// The physical address in it.
    pub address: String,
    /// MIME type; may be empty.
    pub content_type: String,
    /// User-defined keys and values.
    pub metadata: BTreeMap<String, String>,
    /// Its start time.
    pub started: Time,
    /// The checksums that the S3 API was asked to keep, as it encodes them; empty for none.
    pub checksums: Bytes,
    /// The resulting object; `None` while it accepts parts.
    pub completed: Option<CompletedUpload>,
}

/// The object of a completed upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompletedUpload {
    /// Entity tag, without quotes.
    pub etag: String,
    /// Size in bytes.
    pub size: u64,
    /// The completion time.
    pub mtime: Time,
    /// A hash of the list of its parts. Versions that leave no note of a link do not write it.
    pub parts: Option<[u8; 32]>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredUpload {
    #[prost(string, tag = "1")]
    namespace: String,
    #[prost(string, tag = "2")]
    address: String,
    #[prost(string, tag = "3")]
    content_type: String,
    #[prost(btree_map = "string, string", tag = "4")]
    metadata: StoredMap,
    #[prost(message, optional, tag = "5")]
    started: Option<StoredTime>,
    #[prost(message, optional, tag = "6")]
    completed: Option<StoredCompleted>,
    #[prost(bytes = "bytes", tag = "7")]
    checksums: Bytes,
}

#[derive(Clone, PartialEq, Message)]
struct StoredCompleted {
    #[prost(string, tag = "1")]
    etag: String,
    #[prost(uint64, tag = "2")]
    size: u64,
    #[prost(message, optional, tag = "3")]
    mtime: Option<StoredTime>,
    #[prost(bytes = "vec", tag = "4")]
    parts: Vec<u8>,
}

impl UploadRecord {
    pub(crate) fn encode(&self) -> Bytes {
        let completed = self.completed.as_ref().map(|completed| StoredCompleted {
            etag: completed.etag.clone(),
            size: completed.size,
            mtime: Some(completed.mtime.into()),
            parts: completed.parts.map(Vec::from).unwrap_or_default(),
        });
        value::encode(&StoredUpload {
            namespace: self.namespace.clone(),
            address: self.address.clone(),
            content_type: self.content_type.clone(),
            metadata: self.metadata.clone(),
            started: Some(self.started.into()),
            checksums: self.checksums.clone(),
            completed,
        })
    }

    /// Decodes the value of an upload's row. Fails if it is corrupt or has a newer format.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredUpload = value::decode(bytes, WHAT)?;
        let completed = stored.completed.map(|completed| CompletedUpload {
            etag: completed.etag,
            size: completed.size,
            mtime: value::time(completed.mtime),
            parts: completed.parts.try_into().ok(),
        });
        Ok(Self {
            namespace: stored.namespace,
            address: stored.address,
            content_type: stored.content_type,
            metadata: stored.metadata,
            started: value::time(stored.started),
            checksums: stored.checksums,
            completed,
        })
    }
}

impl UploadPlace {
    pub(crate) fn key(&self) -> Bytes {
        let (branch, path) = (self.branch.as_str().as_bytes(), self.path.as_bytes());
        key::key(
            Table::Upload,
            &[self.repository.as_bytes(), branch, &[0], path, &[0], self.upload.as_bytes()],
        )
    }

    /// Parses the repository, the branch, the path and the upload's id from the key of its row.
    pub fn parse_key(key: &[u8]) -> Result<Self> {
        let parsed = || {
            let (repository, rest) = key::rest(key, Table::Upload, &[])?.split_first_chunk::<16>()?;
            let (branch, rest) = std::str::from_utf8(rest).ok()?.split_once('\0')?;
            let (path, upload) = rest.rsplit_once('\0')?;
            Some(Self {
                repository: RepositoryId::from_bytes(*repository),
                branch: BranchName::new(branch).ok()?,
                path: ObjectPath::existing(path).ok()?,
                upload: upload.to_owned(),
            })
        };
        parsed().ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))
    }
}

/// Returns the key range of a repository's uploads.
pub fn range_in(repository: &RepositoryId) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Upload, &[repository.as_bytes()]))
}

/// Returns the key range of all uploads.
pub(crate) fn range() -> KeyRange {
    KeyRange::prefix(&key::key(Table::Upload, &[]))
}

/// Returns the key range of the uploads to a branch's paths that begin with `prefix`.
pub(crate) fn range_of(repository: &RepositoryId, branch: &BranchName, prefix: &str) -> KeyRange {
    let branch = branch.as_str().as_bytes();
    KeyRange::prefix(&key::key(Table::Upload, &[repository.as_bytes(), branch, &[0], prefix.as_bytes()]))
}

/// Returns a key after all uploads to `path` and before those to any later path.
pub(crate) fn end_of(repository: &RepositoryId, branch: &BranchName, path: &str) -> Bytes {
    let branch = branch.as_str().as_bytes();
    key::key(Table::Upload, &[repository.as_bytes(), branch, &[0], path.as_bytes(), &[0, 0xff]])
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn uploads_round_trip(
            id: [u8; 16], path in ".{1,20}", upload in "[a-zA-Z0-9._-]{1,30}", size: u64, done: bool, parts: Option<[u8; 32]>,
            metadata in proptest::collection::btree_map(".{0,8}", ".{0,8}", 0..3),
        ) {
            let (repository, branch) = (RepositoryId::from_bytes(id), BranchName::new("main").unwrap());
            let mtime = Time::from_seconds(7);
            let completed = done.then(|| CompletedUpload { etag: "e-1".to_owned(), size, mtime, parts });
            let record = UploadRecord {
                namespace: "s3://lake".to_owned(),
                address: "data/1".to_owned(),
                content_type: "text/plain".to_owned(),
                metadata,
                started: mtime,
                checksums: Bytes::from_static(b"sums"),
                completed,
            };
            prop_assert_eq!(UploadRecord::decode(&record.encode()).unwrap(), record);
            let path = ObjectPath::new(path).unwrap();
            let place = UploadPlace { repository, branch: branch.clone(), path: path.clone(), upload };
            let key = place.key();
            prop_assert!(range_of(&repository, &branch, path.as_str()).contains(&key));
            prop_assert!(end_of(&repository, &branch, path.as_str()) > key);
            prop_assert_eq!(UploadPlace::parse_key(&key).unwrap(), place);
        }
    }
}
