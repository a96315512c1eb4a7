//! Change log of staged entries: `s | token | 2 | lane | n` → one operation's change of one path.
//!
//! `lane` and `n` (big endian) are assigned by the token's fence; within a lane the numbers have no gaps.
//! Rows are written in the transaction that makes the change. Two changes of one path are ordered by their
//! stamps, regardless of lane, and within one transaction by their numbers.

use braid_kv::{KeyRange, Timestamp};
use braid_tree::{TreeId, Value};
use braid_types::{MetarangeId, Result, StagingToken, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::{self, StoredTime};
use super::{layer, staged, who};
use crate::model::request_context::RequestContext;

const WHAT: &str = "change record";
const CHANGE: u8 = 2;
const FORMAT: u8 = 2;

/// The state of a path according to the staged layers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PathState {
    /// A layer puts this value.
    Put(Value),
    /// A layer deletes the path, or a prefix that contains it.
    Deleted,
    /// No staged layer mentions the path, so its value is in this tree.
    Committed {
        /// The tree.
        tree: TreeId,
        /// The path in that tree, if a move renamed it.
        at: Option<Bytes>,
    },
    /// No staged layer mentions the path, but a delta may. Deltas are named instead of read, so that a put reads no tree.
    InDeltas {
        /// Their trees, the newest first, each with the path in it if a move renamed it.
        deltas: Vec<(MetarangeId, Option<Bytes>)>,
        /// The tree below them.
        tree: TreeId,
        /// The path in that tree, if a move renamed it.
        at: Option<Bytes>,
    },
}

/// One change of one path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PathChange {
    /// The transaction's read timestamp.
    pub(crate) stamp: Timestamp,
    /// The time of the change, by the process's clock.
    pub(crate) time: Time,
    /// The request that made the change.
    pub(crate) by: RequestContext,
    pub(crate) path: Bytes,
    pub(crate) old: PathState,
    pub(crate) new: PathState,
    /// The number in the key of its [pending row](super::pending_changes); none if a version without a feed wrote it.
    pub(crate) pending: Option<u64>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredChange {
    #[prost(fixed64, tag = "1")]
    stamp: u64,
    #[prost(message, optional, tag = "2")]
    time: Option<StoredTime>,
    #[prost(message, optional, tag = "3")]
    by: Option<who::StoredWho>,
    #[prost(bytes = "bytes", tag = "4")]
    path: Bytes,
    #[prost(message, optional, tag = "5")]
    old: Option<StoredState>,
    #[prost(message, optional, tag = "6")]
    new: Option<StoredState>,
    #[prost(uint64, optional, tag = "7")]
    pending: Option<u64>,
}

/// Either a staged entry as [`staged`] encodes it, or the tree with the deltas above it.
#[derive(Clone, PartialEq, Message)]
struct StoredState {
    #[prost(bytes = "bytes", tag = "1")]
    staged: Bytes,
    #[prost(bytes = "vec", tag = "2")]
    tree: Vec<u8>,
    #[prost(bytes = "bytes", optional, tag = "3")]
    at: Option<Bytes>,
    #[prost(message, repeated, tag = "4")]
    deltas: Vec<StoredPlace>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredPlace {
    #[prost(bytes = "vec", tag = "1")]
    tree: Vec<u8>,
    #[prost(bytes = "bytes", optional, tag = "2")]
    at: Option<Bytes>,
}

impl PathState {
    /// Converts a staged entry to a state.
    pub(crate) fn staged(value: Option<Value>) -> Self {
        value.map_or(Self::Deleted, Self::Put)
    }

    /// Encodes the state as a staged entry, if it is one.
    pub(crate) fn encode_staged(&self) -> Option<Bytes> {
        match self {
            Self::Put(value) => Some(staged::encode_put(value)),
            Self::Deleted => Some(staged::encode_tombstone()),
            Self::Committed { .. } | Self::InDeltas { .. } => None,
        }
    }
}

impl From<&PathState> for StoredState {
    fn from(state: &PathState) -> Self {
        let (deltas, tree, at) = match state {
            PathState::Committed { tree, at } => (&[][..], *tree, at.clone()),
            PathState::InDeltas { deltas, tree, at } => (&deltas[..], *tree, at.clone()),
            PathState::Put(_) | PathState::Deleted => (&[][..], None, None),
        };
        let deltas =
            deltas.iter().map(|(tree, at)| StoredPlace { tree: tree.as_bytes().to_vec(), at: at.clone() });
        let staged = state.encode_staged().unwrap_or_default();
        Self { staged, tree: value::tree_bytes(tree), at, deltas: deltas.collect() }
    }
}

impl TryFrom<StoredState> for PathState {
    type Error = braid_types::Error;

    fn try_from(stored: StoredState) -> Result<Self> {
        if !stored.staged.is_empty() {
            return staged::decode(&stored.staged).map(Self::staged);
        }
        let (tree, at) = (value::tree(&stored.tree, WHAT)?, stored.at);
        if stored.deltas.is_empty() {
            return Ok(Self::Committed { tree, at });
        }
        let deltas =
            stored.deltas.into_iter().map(|place| Ok((layer::tree_id(&place.tree, WHAT)?, place.at)));
        Ok(Self::InDeltas { deltas: deltas.collect::<Result<_>>()?, tree, at })
    }
}

impl PathChange {
    pub(crate) fn encode(&self) -> Bytes {
        value::encode_as(
            FORMAT,
            &StoredChange {
                stamp: self.stamp.into(),
                time: Some(self.time.into()),
                by: Some((&self.by).into()),
                path: self.path.clone(),
                old: Some((&self.old).into()),
                new: Some((&self.new).into()),
                pending: self.pending,
            },
        )
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredChange = value::decode_up_to(FORMAT, bytes, WHAT)?;
        Ok(Self {
            stamp: stored.stamp.into(),
            time: value::time(stored.time),
            by: who::read(stored.by, WHAT)?,
            path: stored.path,
            old: stored.old.unwrap_or_default().try_into()?,
            new: stored.new.unwrap_or_default().try_into()?,
            pending: stored.pending,
        })
    }
}

pub(crate) fn key(token: &StagingToken, lane: u16, number: u64) -> Bytes {
    key::key(Table::Staging, &[token.as_bytes(), &[CHANGE], &lane.to_be_bytes(), &number.to_be_bytes()])
}

/// Decodes the path of a stored change.
pub(crate) fn path(bytes: &[u8]) -> Result<Bytes> {
    let stored: StoredChange = value::decode_up_to(FORMAT, bytes, WHAT)?;
    Ok(stored.path)
}

/// Returns the key range of a token's changes, ordered by lane and number.
pub(crate) fn range(token: &StagingToken) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Staging, &[token.as_bytes(), &[CHANGE]]))
}

/// Parses the lane and number from a key built by [`key()`].
pub(crate) fn parse_key(token: &StagingToken, key: &[u8]) -> Result<(u16, u64)> {
    let fields =
        key::rest(key, Table::Staging, token.as_bytes()).and_then(|rest| rest.strip_prefix(&[CHANGE]));
    let parsed = fields.and_then(|fields| {
        let (lane, number) = fields.split_first_chunk()?;
        Some((u16::from_be_bytes(*lane), u64::from_be_bytes(number.try_into().ok()?)))
    });
    parsed.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))
}
