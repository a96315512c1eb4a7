//! Pending deletions: `i | t | token` and `i | r | repository id` → the time of the drop; `i | f | token` →
//! the time at which the token's content was destroyed; `i | u | repository id` → a restore's last heartbeat.
//! A token's record also holds its branch, and so does a fence's.
//!
//! Dropped tokens and fences wait in a [`DeletionQueue`] instead: `i | T | time | token` and `i | F | time | token`. The keys without a time
//! are for tokens that may still be published, and for the rows from before data format 5.

use std::ops::RangeInclusive;

use braid_kv::{KeyRange, Transaction};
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

/// The pending deletions of one kind, in the order of their times.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum DeletionQueue {
    /// Dropped staging tokens, whose entries must be destroyed.
    Tokens = b'T',
    /// Staging tokens of which only the fence is left.
    Fences = b'F',
}

impl DeletionQueue {
    fn key(self, seconds: i64, token: &[u8]) -> Bytes {
        key::key(Table::PendingDeletion, &[&[self as u8], &seconds.max(0).to_be_bytes(), token])
    }

    /// Returns the key range of the rows with these times, in Unix seconds.
    pub fn range(self, seconds: RangeInclusive<i64>) -> KeyRange {
        KeyRange::new(self.key(*seconds.start(), &[]), self.key(seconds.end().saturating_add(1), &[]))
    }
}

/// The times before which a process has found each [`DeletionQueue`] empty, in Unix seconds.
#[derive(Debug, Clone, Copy, Default)]
pub struct SearchStart {
    /// The time before which [`DeletionQueue::Tokens`] was empty.
    pub tokens: i64,
    /// The time before which [`DeletionQueue::Fences`] was empty.
    pub fences: i64,
    /// When it last searched them from their beginning.
    pub last_full_search: i64,
}

/// Unreferenced data that awaits deletion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PendingDeletion {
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
pub struct DroppedToken {
    /// The time of the drop.
    pub at: Time,
    /// The key of the branch that it belonged to; `None` if the change log is deleted with its repository.
    pub branch: Option<Bytes>,
    /// Whether its content is destroyed as a range, or deleted by a transaction. `None` before that is decided, and in the
    /// rows of earlier releases.
    pub is_destroyed: Option<bool>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredDropped {
    #[prost(message, optional, tag = "1")]
    at: Option<StoredTime>,
    #[prost(bytes = "bytes", tag = "2")]
    branch: Bytes,
    // Earlier releases have used the tag 3.
    #[prost(bool, optional, tag = "4")]
    is_destroyed: Option<bool>,
}

impl DroppedToken {
    /// Creates the record for a token dropped from the branch with this key.
    pub fn of(branch: &Bytes, at: Time) -> Self {
        Self { at, branch: Some(branch.clone()), is_destroyed: None }
    }

    /// Encodes the record as the value of its row.
    pub fn encode(&self) -> Bytes {
        value::encode(&StoredDropped {
            at: Some(self.at.into()),
            branch: self.branch.clone().unwrap_or_default(),
            is_destroyed: self.is_destroyed,
        })
    }

    /// Decodes the value of a token's or a fence's row.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredDropped = value::decode(bytes, WHAT)?;
        let some = |bytes: Bytes| Some(bytes).filter(|bytes| !bytes.is_empty());
        Ok(Self {
            at: value::time(stored.at),
            branch: some(stored.branch),
            is_destroyed: stored.is_destroyed,
        })
    }
}

impl PendingDeletion {
    /// Returns the key without a time, which is in no [`DeletionQueue`].
    pub fn key(&self) -> Bytes {
        match self {
            Self::Token(token) => key::key(Table::PendingDeletion, &[&[TOKEN], token.as_bytes()]),
            Self::Fence(token) => key::key(Table::PendingDeletion, &[&[FENCE], token.as_bytes()]),
            Self::Repository(id) => key::key(Table::PendingDeletion, &[&[REPOSITORY], id.as_bytes()]),
            Self::Restore(id) => key::key(Table::PendingDeletion, &[&[RESTORE], id.as_bytes()]),
        }
    }

    /// Returns the key in the [`DeletionQueue`] of this kind, if it has one.
    pub(crate) fn dated_key(&self, at: Time) -> Bytes {
        match self {
            Self::Token(token) => DeletionQueue::Tokens.key(at.seconds, token.as_bytes()),
            Self::Fence(token) => DeletionQueue::Fences.key(at.seconds, token.as_bytes()),
            Self::Repository(_) | Self::Restore(_) => self.key(),
        }
    }

    /// Writes its row under the dated key.
    pub fn schedule(&self, txn: &mut dyn Transaction, record: &DroppedToken) {
        txn.put(self.dated_key(record.at), record.encode());
    }

    /// Returns the staging token that is to be deleted; `None` for a repository.
    pub fn token(&self) -> Option<StagingToken> {
        match self {
            Self::Token(token) | Self::Fence(token) => Some(*token),
            Self::Repository(_) | Self::Restore(_) => None,
        }
    }

    /// Parses a key, with or without the time of a [`DeletionQueue`].
    pub fn parse_key(key: &[u8]) -> Result<Self> {
        let after_time = |rest: &[u8]| StagingToken::from_slice(rest.get(size_of::<i64>()..)?);
        let parsed = match key::rest(key, Table::PendingDeletion, &[]).and_then(<[u8]>::split_first) {
            Some((&TOKEN, id)) => StagingToken::from_slice(id).map(Self::Token),
            Some((&FENCE, id)) => StagingToken::from_slice(id).map(Self::Fence),
            Some((&REPOSITORY, id)) => RepositoryId::from_slice(id).map(Self::Repository),
            Some((&RESTORE, id)) => RepositoryId::from_slice(id).map(Self::Restore),
            Some((&kind, rest)) if kind == DeletionQueue::Tokens as u8 => after_time(rest).map(Self::Token),
            Some((&kind, rest)) if kind == DeletionQueue::Fences as u8 => after_time(rest).map(Self::Fence),
            _ => None,
        };
        parsed.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))
    }
}

/// Encodes a row that has only a time, such as that of a repository's deletion.
pub fn encode(at: Time) -> Bytes {
    value::encode(&StoredDropped { at: Some(at.into()), ..StoredDropped::default() })
}

/// Decodes the time from the row of any pending deletion.
pub fn decode(bytes: &[u8]) -> Result<Time> {
    let stored: StoredDropped = value::decode(bytes, WHAT)?;
    Ok(value::time(stored.at))
}

/// Returns the key range of the pending deletions that are in no [`DeletionQueue`]. Their kinds are lower-case letters.
pub fn undated_range() -> KeyRange {
    let all = KeyRange::prefix(&key::key(Table::PendingDeletion, &[]));
    KeyRange::new(key::key(Table::PendingDeletion, &[b"a"]), all.end)
}
