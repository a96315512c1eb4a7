//! Pending deletions: `i | t | token` and `i | r | repository id` → the time of the drop; `i | f | token` →
//! the time at which the token's content was destroyed; `i | u | repository id` → a restore's last heartbeat.
//! A token's record also holds its branch, and the progress of moving its change log. A fence's holds the branch.

use braid_kv::KeyRange;
use braid_types::{RepositoryId, Result, StagingToken, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::{self, StoredTime};

const WHAT: &str = "clean-up record";
const TOKEN: u8 = b't';
const REPOSITORY: u8 = b'r';
const RESTORE: u8 = b'u';
const FENCE: u8 = b'f';

/// Unreferenced data that awaits deletion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PendingDeletion {
    /// A staging token whose entries must be destroyed.
    Token(StagingToken),
    /// A staging token of which only the fence is left: it outlives every writer that saw it open.
    Fence(StagingToken),
    /// A repository whose refs and commits must be deleted, and whose tokens must be dropped.
    Repository(RepositoryId),
    /// A repository that is being restored and is not visible yet. It is deleted if the restore is aborted.
    Restore(RepositoryId),
}

/// The record of a dropped staging token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DroppedToken {
    /// The time of the drop.
    pub(crate) at: Time,
    /// The key of the branch that it belonged to; `None` if the change log is deleted with its repository.
    pub(crate) branch: Option<Bytes>,
    /// The key of the last row of the change log that was moved out. Rows are moved in the order of their keys.
    pub(crate) moved: Option<Bytes>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredDropped {
    #[prost(message, optional, tag = "1")]
    at: Option<StoredTime>,
    #[prost(bytes = "bytes", tag = "2")]
    branch: Bytes,
    #[prost(bytes = "bytes", tag = "3")]
    moved: Bytes,
}

impl DroppedToken {
    /// Creates the record for a token dropped from the branch with this key.
    pub(crate) fn of(branch: &Bytes, at: Time) -> Self {
        Self { at, branch: Some(branch.clone()), moved: None }
    }

    pub(crate) fn encode(&self) -> Bytes {
        value::encode(&StoredDropped {
            at: Some(self.at.into()),
            branch: self.branch.clone().unwrap_or_default(),
            moved: self.moved.clone().unwrap_or_default(),
        })
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredDropped = value::decode(bytes, WHAT)?;
        let some = |bytes: Bytes| Some(bytes).filter(|bytes| !bytes.is_empty());
        Ok(Self { at: value::time(stored.at), branch: some(stored.branch), moved: some(stored.moved) })
    }
}

impl PendingDeletion {
    pub(crate) fn key(&self) -> Bytes {
        match self {
            Self::Token(token) => key::key(Table::PendingDeletion, &[&[TOKEN], token.as_bytes()]),
            Self::Fence(token) => key::key(Table::PendingDeletion, &[&[FENCE], token.as_bytes()]),
            Self::Repository(id) => key::key(Table::PendingDeletion, &[&[REPOSITORY], id.as_bytes()]),
            Self::Restore(id) => key::key(Table::PendingDeletion, &[&[RESTORE], id.as_bytes()]),
        }
    }

    pub(crate) fn parse_key(key: &[u8]) -> Result<Self> {
        let parsed = match key::rest(key, Table::PendingDeletion, &[]).and_then(<[u8]>::split_first) {
            Some((&TOKEN, id)) => StagingToken::from_slice(id).map(Self::Token),
            Some((&FENCE, id)) => StagingToken::from_slice(id).map(Self::Fence),
            Some((&REPOSITORY, id)) => RepositoryId::from_slice(id).map(Self::Repository),
            Some((&RESTORE, id)) => RepositoryId::from_slice(id).map(Self::Restore),
            _ => None,
        };
        parsed.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))
    }
}

pub(crate) fn encode(at: Time) -> Bytes {
    value::encode(&StoredDropped { at: Some(at.into()), ..StoredDropped::default() })
}

pub(crate) fn decode(bytes: &[u8]) -> Result<Time> {
    let stored: StoredDropped = value::decode(bytes, WHAT)?;
    Ok(value::time(stored.at))
}

/// Returns the key range of all pending deletions.
pub(crate) fn range() -> KeyRange {
    KeyRange::prefix(&key::key(Table::PendingDeletion, &[]))
}
