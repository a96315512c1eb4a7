//! Branches: `b | repository id | name` → the branch.

use braid_kv::{Fence, KeyRange};
use braid_types::{BranchName, CommitId, Incarnation, MetarangeId, RepositoryId, Result, StagingToken};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::layer::{SealedLayer, StoredLayer};
use super::{staged, value};

const WHAT: &str = "branch record";
/// Record formats: one for branches with only staged layers, one for the rest. They are separate so that a
/// version that knows only staged layers rejects the second as unsupported.
const STAGED_ONLY: u8 = 1;
const STRUCTURAL: u8 = 2;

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
    /// Whether it is listed only on request.
    pub hidden: bool,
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
    #[prost(bool, tag = "16")]
    hidden: bool,
}

impl BranchRecord {
    /// Returns all staging tokens.
    pub(crate) fn tokens(&self) -> Vec<StagingToken> {
        std::iter::once(self.open.token).chain(sealed_tokens(&self.sealed)).collect()
    }

    /// Returns the trees of its grafts.
    pub(crate) fn grafts(&self) -> impl Iterator<Item = MetarangeId> {
        self.sealed.iter().filter_map(|sealed| sealed.layer.tree())
    }

    pub(crate) fn encode(&self) -> Bytes {
        let is_structural = self.sealed.iter().any(|sealed| sealed.layer.is_structural());
        let format = if is_structural { STRUCTURAL } else { STAGED_ONLY };
        let stored = StoredBranch {
            incarnation: self.incarnation.as_bytes().to_vec(),
            head: self.head.as_bytes().to_vec(),
            base: value::tree_bytes(self.base),
            sealed: self.sealed.iter().map(StoredLayer::from).collect(),
            open_token: self.open.token.as_bytes().to_vec(),
            open_lanes: u32::from(self.open.lanes),
            last_layer: self.last_layer,
            hidden: self.hidden,
        };
        value::encode_as(format, &stored)
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredBranch = value::decode_up_to(STRUCTURAL, bytes, WHAT)?;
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
            hidden: stored.hidden,
        })
    }
}

/// Returns the staging tokens of sealed layers.
pub(crate) fn sealed_tokens(sealed: &[SealedLayer]) -> impl Iterator<Item = StagingToken> {
    sealed.iter().filter_map(|sealed| sealed.layer.token())
}

pub(crate) fn key(repository: &RepositoryId, name: &BranchName) -> Bytes {
    key_of(repository, name.as_str())
}

/// Returns the key for a branch of this name, which need not be valid.
pub(crate) fn key_of(repository: &RepositoryId, name: &str) -> Bytes {
    key::key(Table::Branch, &[repository.as_bytes(), name.as_bytes()])
}

/// Returns the key range of a repository's branches whose names begin with `prefix`.
pub(crate) fn range(repository: &RepositoryId, prefix: &str) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Branch, &[repository.as_bytes(), prefix.as_bytes()]))
}

pub(crate) fn parse_key(repository: &RepositoryId, key: &[u8]) -> Result<BranchName> {
    let name =
        key::rest(key, Table::Branch, repository.as_bytes()).and_then(|name| std::str::from_utf8(name).ok());
    BranchName::new(name.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))?)
}
