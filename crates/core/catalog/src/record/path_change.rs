//! Change log of staged entries: `s | token | 2 | lane | n` → consecutive changes of one transaction, from the number `n` on.
//!
//! `lane` and `n` (big endian) are assigned by the token's fence; within a lane the numbers have no gaps.
//! Rows are written in the transaction that makes the change. Two changes of one path are ordered by their
//! stamps, regardless of lane, and within one transaction by their numbers.
//!
//! Before data format 6, each change had a row of its own.

use braid_kv::{KeyRange, Timestamp};
use braid_tree::{TreeId, Value};
use braid_types::{MetarangeId, Result, StagingToken, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::pending_changes::PendingChanges;
use super::value::{self, StoredTime};
use super::{layer, staged, who};
use crate::model::request_context::RequestContext;

const WHAT: &str = "change record";
const CHANGE: u8 = 2;
const FORMAT: u8 = 3;

/// The last format of the rows with a single change.
const SINGLE_FORMAT: u8 = 2;

/// The number of changes, and their size, at which a row is full. The feed sequences a row in one transaction.
const ROW_CHANGES: u64 = 128;
const ROW_BYTES: usize = 256 << 10;

/// The state of a path according to the staged layers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PathState {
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
pub struct PathChange {
    /// The transaction's read timestamp.
    pub(crate) stamp: Timestamp,
    /// The time of the change, by the process's clock.
    pub time: Time,
    /// The request that made the change.
    pub by: RequestContext,
    /// The path of the object, as it was named on its branch then.
    pub path: Bytes,
    /// What the path held before the change.
    pub old: PathState,
    /// What the path holds after the change.
    pub new: PathState,
}

/// One row of the log.
#[derive(Clone, PartialEq, Message)]
pub struct LogRow {
    /// The stamp of its changes.
    #[prost(fixed64, tag = "1")]
    pub stamp: u64,
    /// The branch, the layer, the number and the size of its changes.
    #[prost(message, required, tag = "2")]
    pub summary: PendingChanges,
    /// A random number by which the writer knows its transaction, or 0.
    #[prost(fixed64, tag = "3")]
    pub(crate) nonce: u64,
    /// The compressed [`StoredChanges`].
    #[prost(bytes = "bytes", tag = "4")]
    changes: Bytes,
}

#[derive(Clone, PartialEq, Message)]
struct StoredChanges {
    #[prost(message, repeated, tag = "1")]
    changes: Vec<StoredChange>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredChange {
    /// Only a row with a single change has it here.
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

impl From<&PathChange> for StoredChange {
    fn from(change: &PathChange) -> Self {
        Self {
            stamp: 0,
            time: Some(change.time.into()),
            by: Some((&change.by).into()),
            path: change.path.clone(),
            old: Some((&change.old).into()),
            new: Some((&change.new).into()),
        }
    }
}

impl StoredChange {
    fn into_change(self, stamp: u64) -> Result<PathChange> {
        Ok(PathChange {
            stamp: stamp.into(),
            time: value::time(self.time),
            by: who::read(self.by, WHAT)?,
            path: self.path,
            old: self.old.unwrap_or_default().try_into()?,
            new: self.new.unwrap_or_default().try_into()?,
        })
    }
}

impl LogRow {
    /// Packs the first of a transaction's changes to a branch's layer, as many as fit. There must be at least one.
    pub(crate) fn pack(branch: &str, layer: u64, nonce: u64, changes: &[PathChange]) -> Self {
        let (mut message, mut count) = (Vec::new(), 0);
        for change in changes {
            prost::encoding::message::encode(1, &StoredChange::from(change), &mut message);
            count += 1;
            if count == ROW_CHANGES || message.len() >= ROW_BYTES {
                break;
            }
        }
        let (branch, bytes) = (branch.to_owned(), message.len() as u64);
        let summary = PendingChanges { branch, layer, count, bytes, is_one_row: true, starts_watch: false };
        Self { stamp: changes[0].stamp.into(), summary, nonce, changes: value::compress(&message).into() }
    }

    /// Decompresses and decodes the row's changes, in their order.
    pub fn unpack(&self) -> Result<Vec<PathChange>> {
        let StoredChanges { changes } = value::expand(&self.changes, WHAT)?;
        changes.into_iter().map(|change| change.into_change(self.stamp)).collect()
    }

    pub(crate) fn encode(&self) -> Bytes {
        value::encode_as(FORMAT, self)
    }

    /// Decodes a row, and leaves its changes compressed. A row without changes is corrupt.
    pub fn decode(row: &[u8]) -> Result<Self> {
        let decoded: Self = value::decode_up_to(FORMAT, row, WHAT)?;
        if decoded.summary.count > 0 { Ok(decoded) } else { Err(value::corrupt(WHAT, "it has no changes")) }
    }
}

/// Returns the changes in a row of any format.
pub fn decode(row: &[u8]) -> Result<Vec<PathChange>> {
    if row.first().is_some_and(|format| *format > SINGLE_FORMAT) {
        return LogRow::decode(row)?.unpack();
    }
    let single: StoredChange = value::decode_up_to(SINGLE_FORMAT, row, WHAT)?;
    let stamp = single.stamp;
    Ok(vec![single.into_change(stamp)?])
}

/// Encodes a change as releases before data format 6 did.
#[cfg(any(test, feature = "testing"))]
pub fn encode_single(change: &PathChange) -> Bytes {
    value::encode_as(SINGLE_FORMAT, &StoredChange { stamp: change.stamp.into(), ..change.into() })
}

/// Returns the key of the row whose first change has this number in a lane.
pub fn key(token: &StagingToken, lane: u16, number: u64) -> Bytes {
    key::key(Table::Staging, &[token.as_bytes(), &[CHANGE], &lane.to_be_bytes(), &number.to_be_bytes()])
}

/// Returns the key range of a lane's rows that begin at these numbers.
pub fn lane_range(token: &StagingToken, lane: u16, numbers: std::ops::Range<u64>) -> KeyRange {
    KeyRange::new(key(token, lane, numbers.start), key(token, lane, numbers.end))
}

/// Returns the key range of a token's changes, ordered by lane and number.
#[cfg(any(test, feature = "testing"))]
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
