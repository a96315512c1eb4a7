//! Repositories: `r | name` → the repository; `n | storage namespace` → its holder; `f | id` → the fence of
//! its state.
//!
//! Creating a branch or a tag passes the fence, and deleting the repository holds it, so no ref is created in
//! a deleted repository.

use std::sync::Arc;

use braid_kv::{Fence, KeyRange};
use braid_types::{BranchName, RepositoryId, RepositoryName, RepositoryOptions, Result, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::{self, StoredTime};
use crate::model::protection::Protection;

const WHAT: &str = "repository record";
/// The format of the rows that this version writes. Releases before data format 6 refuse it.
const FORMAT: u8 = 5;
/// The format of stored rows that says that the repository has pages, in place of a field.
const PAGED: u8 = 4;

/// The record of a repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RepositoryRecord {
    /// Its id, which is never reused.
    pub id: RepositoryId,
    /// Its name.
    pub name: RepositoryName,
    /// The location of its data.
    pub storage_namespace: Arc<str>,
    /// The default branch, which cannot be deleted.
    pub default_branch: BranchName,
    /// Its creation time.
    pub created: Time,
    /// Whether it accepts writes.
    pub state: RepositoryState,
    /// The format version of its trees; see [`braid_tree::TreeFormat::version`].
    pub format_version: u32,
    /// Whether it has had a paged tree, of which a dump needs a flat copy for lakeFS.
    pub has_pages: bool,
    /// Lanes of the fence of its state.
    pub fence_lanes: u16,
    /// Its branch protection rules.
    pub protection: Protection,
    /// Grows whenever a garbage collection makes planned commits unsafe to publish; 0 before the first one.
    pub gc_epoch: u64,
    /// Whether a garbage collection is deleting files of trees.
    pub is_deleting_files: bool,
    /// Whether its storage namespace has a dump, with which another installation can take the namespace over.
    pub has_dump: bool,
    /// A random id, set while a deletion waits for the leases of readers to end. No lease is granted meanwhile.
    pub lease_suspension: Option<u64>,
    /// Its options.
    pub options: RepositoryOptions,
    /// Whether its changes are checked.
    pub checks: CheckState,
}

/// What every change must know of a repository's checks.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CheckState {
    /// Differs after each change of the checks; 0 while there are no required checks, and hooks are not on.
    pub revision: u64,
    /// Whether the files in `_lakefs_actions/` run.
    pub hooks: HookMode,
}

/// Whether a repository's hooks run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum HookMode {
    /// They do not.
    Off = 0,
    /// It has had none. The first change that has one turns them on.
    Auto = 1,
    /// They do.
    On = 2,
}

/// Whether a repository accepts writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RepositoryState {
    /// It accepts writes.
    Active,
    /// It rejects writes.
    ReadOnly,
    /// Its data is being deleted. The only allowed operation is to continue the deletion.
    Deleting,
}

#[derive(Clone, PartialEq, Message)]
struct StoredRepository {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(string, tag = "2")]
    storage_namespace: String,
    #[prost(string, tag = "3")]
    default_branch: String,
    #[prost(message, optional, tag = "4")]
    created: Option<StoredTime>,
    #[prost(bool, tag = "5")]
    read_only: bool,
    #[prost(uint32, tag = "6")]
    format_version: u32,
    #[prost(uint32, tag = "7")]
    fence_lanes: u32,
    #[prost(string, repeated, tag = "8")]
    protected: Vec<String>,
    #[prost(bool, tag = "9")]
    deleting: bool,
    #[prost(uint64, tag = "10")]
    gc_epoch: u64,
    #[prost(bool, tag = "11")]
    is_deleting_files: bool,
    #[prost(uint64, optional, tag = "12")]
    inline_limit: Option<u64>,
    #[prost(uint64, optional, tag = "13")]
    event_retention_days: Option<u64>,
    #[prost(uint64, tag = "14")]
    checks_revision: u64,
    #[prost(enumeration = "HookMode", tag = "15")]
    hooks: i32,
    #[prost(bool, tag = "16")]
    has_dump: bool,
    /// In formats up to 3, this flag on version 1 stands for version 2.
    #[prost(bool, tag = "17")]
    allows_pages: bool,
    #[prost(fixed64, optional, tag = "18")]
    lease_suspension: Option<u64>,
    #[prost(bool, tag = "19")]
    has_pages: bool,
}

impl RepositoryRecord {
    /// Returns the fence of the repository's state.
    pub fn fence(&self) -> Fence {
        Fence::new(key::key(Table::RepositoryFence, &[self.id.as_bytes()]), self.fence_lanes)
    }

    /// Encodes the record as the value of its row. The name is only in the key.
    pub fn encode(&self) -> Bytes {
        let stored = StoredRepository {
            id: self.id.as_bytes().to_vec(),
            storage_namespace: self.storage_namespace.to_string(),
            default_branch: self.default_branch.to_string(),
            created: Some(self.created.into()),
            read_only: self.state != RepositoryState::Active,
            format_version: self.format_version,
            allows_pages: false,
            has_pages: self.has_pages,
            fence_lanes: u32::from(self.fence_lanes),
            protected: self.protection.patterns().to_vec(),
            deleting: self.state == RepositoryState::Deleting,
            gc_epoch: self.gc_epoch,
            is_deleting_files: self.is_deleting_files,
            has_dump: self.has_dump,
            lease_suspension: self.lease_suspension,
            inline_limit: self.options.inline_limit,
            event_retention_days: self.options.event_retention_days,
            checks_revision: self.checks.revision,
            hooks: self.checks.hooks.into(),
        };
        value::encode_as(FORMAT, &stored)
    }

    /// Decodes the value of the row of the repository `name`. Fails if it is corrupt or has a newer format.
    pub fn decode(name: RepositoryName, bytes: &[u8]) -> Result<Self> {
        let stored: StoredRepository = value::decode_up_to(FORMAT, bytes, WHAT)?;
        let fence_lanes = u16::try_from(stored.fence_lanes).ok().filter(|&lanes| lanes > 0);
        Ok(Self {
            checks: CheckState { revision: stored.checks_revision, hooks: stored.hooks() },
            id: RepositoryId::from_slice(&stored.id)
                .ok_or_else(|| value::corrupt(WHAT, "its id is not 16 bytes long"))?,
            name,
            storage_namespace: stored.storage_namespace.into(),
            default_branch: BranchName::new(stored.default_branch)?,
            created: value::time(stored.created),
            state: match (stored.deleting, stored.read_only) {
                (true, _) => RepositoryState::Deleting,
                (false, true) => RepositoryState::ReadOnly,
                (false, false) => RepositoryState::Active,
            },
            format_version: if stored.allows_pages { 2 } else { stored.format_version },
            has_pages: stored.has_pages || bytes.first() == Some(&PAGED),
            fence_lanes: fence_lanes.ok_or_else(|| value::corrupt(WHAT, "its fence has no lanes"))?,
            protection: Protection::stored(stored.protected),
            gc_epoch: stored.gc_epoch,
            is_deleting_files: stored.is_deleting_files,
            has_dump: stored.has_dump,
            lease_suspension: stored.lease_suspension,
            options: RepositoryOptions {
                inline_limit: stored.inline_limit,
                event_retention_days: stored.event_retention_days,
            },
        })
    }
}

/// Returns the key of a repository's record.
pub fn key(name: &RepositoryName) -> Bytes {
    key_of(name.as_str())
}

/// Returns the key for a repository of this name, which need not be valid.
pub(crate) fn key_of(name: &str) -> Bytes {
    key::key(Table::Repository, &[name.as_bytes()])
}

/// Returns the key range of the repositories whose names begin with `prefix`.
pub fn range(prefix: &str) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Repository, &[prefix.as_bytes()]))
}

/// Parses the repository's name from the key of its record.
pub fn parse_key(key: &[u8]) -> Result<RepositoryName> {
    let name = key::rest(key, Table::Repository, &[]).and_then(|name| std::str::from_utf8(name).ok());
    RepositoryName::new(name.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))?)
}

/// Returns the key that claims a storage namespace. Its value is the holder's id.
pub fn namespace_key(namespace: &str) -> Bytes {
    key::key(Table::Namespace, &[namespace.as_bytes()])
}
