//! Erasures: `X | repository id | erasure id` → the job. What outlives a repository is under `D | kind`.

use std::collections::BTreeMap;

use braid_kv::KeyRange;
use braid_types::{ErasureId, RepositoryId, RepositoryName, Result};
use bytes::Bytes;
use prost::Message;

use super::fate::row_kinds;
use super::key::{self, Table};
use super::{Row, value};

row_kinds! {
    /// A kind of row under `D`.
    #[derive(Debug, Clone, Copy)]
    pub enum ErasedKey {
        /// `id of the source | id of the copy` → the copy. `copy_known_copies` restores all of them.
        Copy = b'c' => { deletion: Kept, restore: Special, dump: Omitted },
        /// `name | 0 | repository id` → the row of a deleted repository, whose erasures stay.
        Former = b'f' => { deletion: Kept, restore: Omitted, dump: Omitted },
        /// `id of the copy | id of the source` → the source. `copy_known_copies` restores all of them.
        Original = b'o' => { deletion: Kept, restore: Special, dump: Omitted },
        /// `repository id | erasure id` → nothing, while that erasure runs.
        Running = b'r' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// `erasure id | hash of the value` → ids of erased data.
        ErasureMarkers = b't' => { deletion: Kept, restore: Omitted, dump: Omitted },
        /// Changes with the tombstones.
        Version = b'v' => { deletion: Unowned, restore: Omitted, dump: Omitted },
        /// `name` → when a worker with this name was last seen to cache data.
        Worker = b'w' => { deletion: Unowned, restore: Omitted, dump: Omitted },
    }
}

impl ErasedKey {
    /// Returns the key of a row of this kind, which ends with these two fields.
    pub fn key(self, first: &[u8], second: &[u8]) -> Bytes {
        key::key(Table::Erased, &[&[self as u8], first, second])
    }

    /// Returns the key range of the rows of this kind whose fields begin with `first`.
    pub fn range(self, first: &[u8]) -> KeyRange {
        KeyRange::prefix(&self.key(first, &[]))
    }
}

/// Returns the two fields at the end of a key.
pub fn parse_key_fields(key: &[u8]) -> Result<([u8; 16], [u8; 16])> {
    let fields = key.split_last_chunk().and_then(|(rest, second)| Some((*rest.last_chunk()?, *second)));
    fields.ok_or_else(|| value::corrupt("record of an erasure", "its key is malformed"))
}

/// Returns what the keys of the deleted repositories with a name begin with.
pub fn former_prefix(name: &RepositoryName) -> Bytes {
    ErasedKey::Former.key(name.as_str().as_bytes(), &[0])
}

/// Returns the key of an erasure's job.
pub fn key(repository: &RepositoryId, id: &ErasureId) -> Bytes {
    key::key(Table::Erasure, &[repository.as_bytes(), id.as_bytes()])
}

/// Returns the key range of the erasures of one repository, or of all.
pub fn range(repository: Option<&RepositoryId>) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Erasure, &[repository.map_or(&[][..], |id| id.as_bytes())]))
}

/// The rules of one repository.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ErasureRules {
    /// Whether a second user must approve each erasure.
    #[prost(bool, tag = "1")]
    pub needs_approval: bool,
    /// Who has asked to end that.
    #[prost(string, optional, tag = "2")]
    pub waiver_requested_by: Option<String>,
    /// By path. The empty one covers the repository.
    #[prost(btree_map = "string, message", tag = "3")]
    pub holds: BTreeMap<String, LegalHold>,
}

/// Forbids the deletion of all data that a path, or any below it, has or has had.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct LegalHold {
    /// Why it is held.
    #[prost(string, tag = "1")]
    pub reason: String,
    /// Who set the hold.
    #[prost(string, tag = "2")]
    pub user: String,
    /// When it was set, in Unix seconds.
    #[prost(int64, tag = "3")]
    pub created: i64,
}

impl Row for ErasureRules {
    const WHAT: &str = "rules for erasures";
}

impl ErasureRules {
    /// Demands approvals, or asks to end that. One user alone could otherwise turn them off, erase, and turn them on.
    pub fn set_approval(&mut self, needs_approval: bool, user: &str) {
        let is_seconded = self.waiver_requested_by.take().is_some_and(|first| first != user);
        if needs_approval || is_seconded {
            self.needs_approval = needs_approval;
        } else if self.needs_approval {
            self.waiver_requested_by = Some(user.to_owned());
        }
    }
}
