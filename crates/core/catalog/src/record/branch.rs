//! Branches: `b | repository id | name` → the branch.

use braid_kv::{Fence, KeyRange};
use braid_types::{
    BranchName, CommitId, Incarnation, MetarangeId, RepositoryId, Result, StagingToken, Time, limits,
};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::layer::{SealedLayer, StoredLayer};
use super::reflog::ReflogDate;
use super::staged;
use super::value::{self, StoredTime};
use crate::model::creator::Creator;

const WHAT: &str = "branch record";
const FORMAT: u8 = 5;

/// A branch: its head, and the layers of uncommitted change above it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BranchRecord {
    /// New whenever a branch of this name is created.
    pub incarnation: Incarnation,
    /// The newest commit.
    pub head: CommitId,
    /// The tree that the layers lie on; `None` is the empty one. It has the content of the head's tree, but may have
    /// newer addresses.
    pub base: Option<MetarangeId>,
    /// Immutable layers, oldest first.
    pub sealed: Vec<SealedLayer>,
    /// The number of the newest layer that was ever sealed; the open one has the next.
    pub last_layer: u64,
    /// The layer that takes writes.
    pub open: OpenLayer,
    /// The paths that many transactions have read at once since that layer was opened.
    pub hot_paths: Vec<HotPath>,
    /// Whether it is listed only on request.
    pub hidden: bool,
    /// Recorded only for callers whose permissions depend on it.
    pub origin: Option<BranchOrigin>,
    /// The time of its last hard reset, in Unix seconds.
    pub reset_at: Option<i64>,
    /// The date of its newest entry in the reflog; `None` if it has not moved since an upgrade or the restore of a dump.
    pub moved: Option<ReflogDate>,
}

/// A path that is or was shared among the transactions that read it.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct HotPath {
    #[prost(bytes = "bytes", tag = "1")]
    pub(crate) path: Bytes,
    /// Whether it changes only under the exclusive fence, so that its readers need no lock.
    #[prost(bool, tag = "2")]
    pub(crate) is_shared: bool,
}

/// How a branch was created.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct BranchOrigin {
    /// The user who created it.
    #[prost(string, tag = "1")]
    pub user: String,
    /// The branch that it was created from; empty for a tag or a commit.
    #[prost(string, tag = "2")]
    pub branch: String,
    /// What tells that user from others that have had the name.
    #[prost(fixed64, optional, tag = "3")]
    pub user_id: Option<u64>,
}

impl BranchOrigin {
    /// Returns who created the branch.
    pub fn creator(&self) -> Creator<'_> {
        Creator { name: &self.user, id: self.user_id, time: None }
    }
}

/// The layer that takes writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OpenLayer {
    /// The token under which its entries are stored.
    pub token: StagingToken,
    /// Lanes of its fence.
    pub lanes: u16,
}

impl OpenLayer {
    /// Returns the fence, which writers pass and seals hold.
    pub(crate) fn fence(&self) -> Fence {
        Fence::new(staged::fence_prefix(&self.token), self.lanes)
    }
}

/// Returns a fence for counting the writes of a layer. It has all possible lanes, because a sealed layer's record does not say how many it had.
pub fn build_widest_fence(token: StagingToken) -> Fence {
    OpenLayer { token, lanes: u16::MAX }.fence()
}

#[derive(Clone, PartialEq, Message)]
struct StoredBranch {
    #[prost(bytes = "vec", tag = "1")]
    incarnation: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    head: Vec<u8>,
    #[prost(bytes = "vec", tag = "3")]
    base: Vec<u8>,
    #[prost(message, repeated, tag = "4")]
    sealed: Vec<StoredLayer>,
    #[prost(bytes = "vec", tag = "5")]
    open_token: Vec<u8>,
    #[prost(uint32, tag = "6")]
    open_lanes: u32,
    #[prost(uint64, tag = "7")]
    last_layer: u64,
    #[prost(message, repeated, tag = "8")]
    hot_paths: Vec<HotPath>,
    #[prost(bool, tag = "16")]
    hidden: bool,
    #[prost(message, optional, tag = "17")]
    origin: Option<BranchOrigin>,
    #[prost(int64, optional, tag = "18")]
    reset_at: Option<i64>,
    #[prost(message, optional, tag = "19")]
    moved_at: Option<StoredTime>,
    #[prost(uint32, tag = "20")]
    reflog_era: u32,
}

impl BranchRecord {
    /// Returns when it was created or its head last moved, if that is recorded.
    pub fn moved_at(&self) -> Option<Time> {
        self.moved.map(|date| date.time)
    }

    /// Returns all staging tokens.
    pub fn tokens(&self) -> Vec<StagingToken> {
        std::iter::once(self.open.token).chain(list_sealed_tokens(&self.sealed)).collect()
    }

    /// Returns the trees of its grafts and deltas.
    pub fn layer_trees(&self) -> impl Iterator<Item = MetarangeId> {
        self.sealed.iter().filter_map(|sealed| sealed.layer.tree())
    }

    /// Returns whether it has more than `most` sealed layers apart from deltas, or half as many layers as it may have. Each
    /// move counts as a layer here, since it costs listings as much.
    pub(crate) fn has_many_layers(&self, most: usize) -> bool {
        let apart_from_deltas = self.sealed.iter().filter(|sealed| !sealed.layer.is_delta());
        self.sealed.len() > most.max(limits::LAYERS / 2)
            || apart_from_deltas.map(|sealed| sealed.layer.moves().max(1)).sum::<usize>() > most
    }

    /// Returns the number of uncommitted moves of directories.
    pub fn moves(&self) -> usize {
        self.sealed.iter().map(|sealed| sealed.layer.moves()).sum()
    }

    /// Returns whether a path is [shared](HotPath::is_shared).
    pub(crate) fn shares(&self, path: &[u8]) -> bool {
        self.hot_paths.iter().any(|hot| hot.is_shared && hot.path == path)
    }

    /// Returns whether any sealed layer is a delta.
    pub fn has_deltas(&self) -> bool {
        self.sealed.iter().any(|sealed| sealed.layer.is_delta())
    }

    /// Returns whether a staged layer is below a delta. None may be, because readers look into all staged layers first.
    pub(crate) fn has_rows_below_delta(&self) -> bool {
        let mut above_rows = self.sealed.iter().skip_while(|sealed| sealed.layer.token().is_none());
        above_rows.any(|sealed| sealed.layer.is_delta())
    }

    /// Encodes the record as the value of its row.
    pub fn encode(&self) -> Bytes {
        debug_assert!(!self.has_rows_below_delta(), "a staged layer is below a delta");
        let stored = StoredBranch {
            incarnation: self.incarnation.as_bytes().to_vec(),
            head: self.head.as_bytes().to_vec(),
            base: value::tree_bytes(self.base),
            sealed: self.sealed.iter().map(StoredLayer::from).collect(),
            open_token: self.open.token.as_bytes().to_vec(),
            open_lanes: u32::from(self.open.lanes),
            last_layer: self.last_layer,
            hot_paths: self.hot_paths.clone(),
            hidden: self.hidden,
            origin: self.origin.clone(),
            reset_at: self.reset_at,
            moved_at: self.moved_at().map(StoredTime::from),
            reflog_era: self.moved.map_or(0, |date| date.era),
        };
        value::encode_as(FORMAT, &stored)
    }

    /// Decodes the value of a branch's row. Fails if it is corrupt or has a newer format.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredBranch = value::decode_up_to(FORMAT, bytes, WHAT)?;
        let lanes = u16::try_from(stored.open_lanes).ok().filter(|&lanes| lanes > 0);
        let incarnation = Incarnation::from_slice(&stored.incarnation);
        Ok(Self {
            incarnation: incarnation
                .ok_or_else(|| value::corrupt(WHAT, "an incarnation must be 16 bytes"))?,
            head: value::commit_id(&stored.head, WHAT)?,
            base: value::tree(&stored.base, WHAT)?,
            sealed: stored.sealed.iter().map(|layer| layer.sealed(WHAT)).collect::<Result<_>>()?,
            open: OpenLayer {
                token: value::token(&stored.open_token, WHAT)?,
                lanes: lanes.ok_or_else(|| value::corrupt(WHAT, "its fence has no lanes"))?,
            },
            last_layer: stored.last_layer,
            hot_paths: stored.hot_paths,
            hidden: stored.hidden,
            origin: stored.origin,
            reset_at: stored.reset_at,
            moved: stored.moved_at.map(|time| ReflogDate { era: stored.reflog_era, time: time.into() }),
        })
    }
}

/// Returns the staging tokens of sealed layers.
pub fn list_sealed_tokens(sealed: &[SealedLayer]) -> impl Iterator<Item = StagingToken> {
    sealed.iter().filter_map(|sealed| sealed.layer.token())
}

/// Returns the key of a branch's record.
pub fn key(repository: &RepositoryId, name: &BranchName) -> Bytes {
    key_of(repository, name.as_str())
}

/// Returns the key for a branch of this name, which need not be valid.
pub fn key_of(repository: &RepositoryId, name: &str) -> Bytes {
    key::key(Table::Branch, &[repository.as_bytes(), name.as_bytes()])
}

/// Returns the key range of a repository's branches whose names begin with `prefix`.
pub fn range(repository: &RepositoryId, prefix: &str) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Branch, &[repository.as_bytes(), prefix.as_bytes()]))
}

/// Parses the branch's name from the key of its record.
pub fn parse_key(repository: &RepositoryId, key: &[u8]) -> Result<BranchName> {
    let name =
        key::rest(key, Table::Branch, repository.as_bytes()).and_then(|name| std::str::from_utf8(name).ok());
    BranchName::new(name.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))?)
}
