//! Results of requests: `q | principal | 00 | request id` → the request's fingerprint and result.
//!
//! The result is written in the transaction that does the work, so a retry finds it if and only if the work
//! was done.
//!
//! An id for one request may name a staging token. Changes of objects that find this token open store their result under it, at
//! `s | token | ff | 00 | principal | 00 | request id`, so that all their rows are usually in one region. Every attempt looks in both
//! places. Two attempts that choose differently have the seal of the layer between them, so the later one sees the earlier, or that
//! fails at the fence.

use braid_kv::KeyRange;
use braid_tree::Value;
use braid_types::{CommitId, PullId, RequestId, Result, StagingToken, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::staged;
use super::value::{self, StoredTime};

const WHAT: &str = "request record";

/// The stored result of a completed request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StoredRequestResult {
    /// Success, without a value.
    Done,
    /// The commit that it created.
    Commit(CommitId),
    /// For each member of a set, the commit that it created or named. Never empty.
    Commits(Vec<CommitId>),
    /// The pull request that it created.
    Pull(PullId),
    /// The id of the comment that it created.
    Comment([u8; 12]),
    /// For each operation of a batch, whether its path existed.
    Existed(Vec<bool>),
    /// The result of a batch with copies.
    Copied {
        /// For each operation, whether its path existed.
        existed: Vec<bool>,
        /// The entry that each copy put, in order. Never empty.
        copies: Vec<Value>,
    },
}

impl StoredRequestResult {
    /// Returns the result of a request that creates or names one commit.
    pub fn commit(&self) -> Result<CommitId> {
        match self {
            Self::Commit(id) => Ok(*id),
            _ => Err(value::corrupt(WHAT, "it names no commit")),
        }
    }

    /// Returns the result of a request that creates a pull request.
    pub fn pull(&self) -> Result<PullId> {
        match self {
            Self::Pull(id) => Ok(*id),
            _ => Err(value::corrupt(WHAT, "it names no pull request")),
        }
    }

    /// Returns the result of a request that creates a comment.
    pub fn comment(&self) -> Result<[u8; 12]> {
        match self {
            Self::Comment(id) => Ok(*id),
            _ => Err(value::corrupt(WHAT, "it names no comment")),
        }
    }
}

/// A finished request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RequestRecord {
    /// Hash of the request's content.
    pub(crate) fingerprint: [u8; 32],
    /// The result.
    pub(crate) answer: StoredRequestResult,
    /// The time from which its id may name another request.
    pub(crate) expires: Time,
}

#[derive(Clone, PartialEq, Message)]
struct StoredRequest {
    #[prost(bytes = "vec", tag = "1")]
    fingerprint: Vec<u8>,
    #[prost(message, optional, tag = "2")]
    expires: Option<StoredTime>,
    #[prost(bytes = "vec", tag = "3")]
    commit: Vec<u8>,
    #[prost(bool, repeated, tag = "4")]
    existed: Vec<bool>,
    #[prost(bytes = "vec", repeated, tag = "5")]
    commits: Vec<Vec<u8>>,
    #[prost(bytes = "bytes", repeated, tag = "6")]
    copies: Vec<Bytes>,
    #[prost(bytes = "vec", tag = "8")]
    pull: Vec<u8>,
    #[prost(bytes = "vec", tag = "9")]
    comment: Vec<u8>,
}

impl RequestRecord {
    pub(crate) fn encode(&self) -> Bytes {
        let mut stored = StoredRequest {
            fingerprint: self.fingerprint.to_vec(),
            expires: Some(self.expires.into()),
            ..StoredRequest::default()
        };
        match &self.answer {
            StoredRequestResult::Done => {}
            StoredRequestResult::Commit(id) => stored.commit = id.as_bytes().to_vec(),
            StoredRequestResult::Commits(ids) => {
                stored.commits = ids.iter().map(|id| id.as_bytes().to_vec()).collect();
            }
            StoredRequestResult::Pull(id) => stored.pull = id.as_bytes().to_vec(),
            StoredRequestResult::Comment(id) => stored.comment = id.to_vec(),
            StoredRequestResult::Existed(existed) => stored.existed.clone_from(existed),
            StoredRequestResult::Copied { existed, copies } => {
                stored.existed.clone_from(existed);
                stored.copies = copies.iter().map(|value| value.as_bytes().clone()).collect();
            }
        }
        value::encode(&stored)
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredRequest = value::decode(bytes, WHAT)?;
        let fingerprint = stored.fingerprint.try_into();
        let answer = if !stored.commit.is_empty() {
            StoredRequestResult::Commit(value::commit_id(&stored.commit, WHAT)?)
        } else if !stored.commits.is_empty() {
            let ids = stored.commits.iter().map(|id| value::commit_id(id, WHAT));
            StoredRequestResult::Commits(ids.collect::<Result<_>>()?)
        } else if !stored.copies.is_empty() {
            let values =
                stored.copies.into_iter().map(Value::from_bytes).collect::<std::result::Result<_, _>>();
            let copies = values.map_err(|_| value::corrupt(WHAT, "a copied entry is malformed"))?;
            StoredRequestResult::Copied { existed: stored.existed, copies }
        } else if let Some(id) = stored.pull.first_chunk() {
            StoredRequestResult::Pull(PullId::from_bytes(*id))
        } else if let Some(id) = stored.comment.first_chunk() {
            StoredRequestResult::Comment(*id)
        } else if !stored.existed.is_empty() {
            StoredRequestResult::Existed(stored.existed)
        } else {
            StoredRequestResult::Done
        };
        Ok(Self {
            fingerprint: fingerprint.map_err(|_| value::corrupt(WHAT, "a fingerprint must be 32 bytes"))?,
            answer,
            expires: value::time(stored.expires),
        })
    }
}

/// Returns the key of `principal`'s request. Principals contain no NUL, so one principal's key is never a
/// prefix of another's.
pub(crate) fn key(principal: &str, request: &RequestId) -> Bytes {
    key::key(Table::Request, &[principal.as_bytes(), &[0], request.as_str().as_bytes()])
}

/// Returns the key of that request under a token.
pub(crate) fn key_under(token: &StagingToken, principal: &str, request: &RequestId) -> Bytes {
    staged::note_key(token, &format!("\0{principal}\0{request}"))
}

/// Returns the key range of the request records of [generation](crate::record::generation) 0.
pub(crate) fn range() -> KeyRange {
    KeyRange::new(key::key(Table::Request, &[]), super::generation::key())
}
