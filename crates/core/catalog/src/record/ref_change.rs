//! Change log of refs: `w | repository id | stamp | n` → one operation's change of one ref.
//!
//! The stamp (big endian) is the transaction's read timestamp, so two changes of one ref are ordered. `n` is
//! the change's index in its transaction (2 bytes, big endian) plus random bytes, which distinguish
//! transactions with the same stamp. A row is deleted when it is sequenced into the feed.

use std::collections::BTreeMap;

use braid_kv::{KeyRange, Timestamp};
use braid_types::{BranchName, CommitId, RepositoryId, Result, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::layer::{Layer, StoredLayer};
use super::value::{self, StoredTime};
use super::who;
use crate::model::path_set::PathSet;
use crate::model::request_context::RequestContext;

const WHAT: &str = "ref change record";

/// The kind of a ref change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum RefEvent {
    /// The repository was created.
    RepositoryCreated = 1,
    /// The repository was deleted.
    RepositoryDeleted = 2,
    /// A branch was created.
    BranchCreated = 3,
    /// The head moved: a commit, merge, revert or cherry-pick, or a hard reset.
    BranchMoved = 4,
    /// All uncommitted changes were dropped.
    BranchReset = 5,
    /// A branch was deleted.
    BranchDeleted = 6,
    /// A tag was created.
    TagCreated = 7,
    /// A tag was deleted.
    TagDeleted = 8,
    /// A structural layer was pushed: a directory move, a prefix deletion or a graft.
    BranchRestructured = 9,
    /// A setting of the repository changed.
    RepositoryChanged = 10,
    /// The attributes of a branch were edited.
    BranchAttributesChanged = 11,
    /// The attributes of a commit were edited.
    CommitAttributesChanged = 12,
}

impl RefEvent {
    /// Returns whether it creates, moves or deletes a branch or a tag.
    pub(crate) fn moves_ref(self) -> bool {
        matches!(
            self,
            Self::BranchCreated
                | Self::BranchMoved
                | Self::BranchDeleted
                | Self::TagCreated
                | Self::TagDeleted
        )
    }
}

/// The details of a ref change. A change of the whole repository carries the repository's name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefMove {
    /// What has happened.
    pub event: RefEvent,
    /// The name of the branch, the tag or the repository that it has happened to.
    pub name: String,
    /// The commit before.
    pub old: Option<CommitId>,
    /// The commit after.
    pub new: Option<CommitId>,
    /// The layer that was pushed, if any.
    pub layer: Option<Layer>,
    /// The number of that layer, or of the last one that a commit included.
    pub layer_number: Option<u64>,
    /// All attributes, if they changed.
    pub attributes: BTreeMap<String, String>,
    /// The ref that was merged, if the commit does not have it as a parent.
    pub squashed: Option<String>,
    /// Set, instead of `layer_number`, for a commit that left changes of its layers uncommitted.
    pub committed_paths: Option<CommittedPaths>,
}

/// What a commit of some paths included.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct CommittedPaths {
    /// The number of the last layer that it took changes from.
    #[prost(uint64, tag = "1")]
    pub layer: u64,
    /// Names of objects and directories. The empty name is everything.
    #[prost(string, repeated, tag = "2")]
    pub paths: Vec<String>,
    /// What it left out among those.
    #[prost(message, optional, tag = "3")]
    pub unwritable: Option<UnwritablePaths>,
}

/// The places with changes that a committer may not make.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct UnwritablePaths {
    #[prost(string, repeated, tag = "1")]
    pub(crate) prefixes: Vec<String>,
    #[prost(string, repeated, tag = "2")]
    pub(crate) objects: Vec<String>,
}

impl UnwritablePaths {
    /// Returns the set of these objects and of all paths under these prefixes.
    pub fn to_set(&self) -> PathSet {
        PathSet::exactly(&self.prefixes, &self.objects)
    }
}

/// One change of one ref.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefChange {
    /// The time of the change, by the process's clock.
    pub time: Time,
    /// The request that made the change.
    pub by: RequestContext,
    /// The ref, and what has happened to it.
    pub what: RefMove,
}

#[derive(Clone, PartialEq, Message)]
struct StoredRefChange {
    #[prost(message, optional, tag = "1")]
    time: Option<StoredTime>,
    #[prost(message, optional, tag = "2")]
    by: Option<who::StoredWho>,
    #[prost(enumeration = "RefEvent", tag = "3")]
    event: i32,
    #[prost(string, tag = "4")]
    name: String,
    #[prost(bytes = "vec", tag = "5")]
    old: Vec<u8>,
    #[prost(bytes = "vec", tag = "6")]
    new: Vec<u8>,
    #[prost(message, optional, tag = "7")]
    layer: Option<StoredLayer>,
    #[prost(uint64, optional, tag = "8")]
    layer_number: Option<u64>,
    #[prost(btree_map = "string, string", tag = "9")]
    attributes: BTreeMap<String, String>,
    #[prost(string, optional, tag = "10")]
    squashed: Option<String>,
    #[prost(message, optional, tag = "11")]
    committed_paths: Option<CommittedPaths>,
}

impl RefMove {
    /// Describes a move of the ref `name` from `old` to `new`, without a layer or any other detail.
    pub fn new(
        event: RefEvent,
        name: impl Into<String>,
        old: Option<CommitId>,
        new: Option<CommitId>,
    ) -> Self {
        Self {
            event,
            name: name.into(),
            old,
            new,
            layer: None,
            layer_number: None,
            attributes: BTreeMap::new(),
            squashed: None,
            committed_paths: None,
        }
    }

    /// Describes a layer pushed onto a branch with this head.
    pub(crate) fn restructured(branch: &BranchName, head: CommitId, layer: Layer) -> Self {
        let what = Self::new(RefEvent::BranchRestructured, branch.as_str(), Some(head), Some(head));
        Self { layer: Some(layer), ..what }
    }
}

impl RefChange {
    pub(crate) fn encode(&self) -> Bytes {
        let commit = |id: Option<CommitId>| id.map(|id| id.as_bytes().to_vec()).unwrap_or_default();
        value::encode(&StoredRefChange {
            time: Some(self.time.into()),
            by: Some((&self.by).into()),
            event: self.what.event as i32,
            name: self.what.name.clone(),
            old: commit(self.what.old),
            new: commit(self.what.new),
            layer: self.what.layer.as_ref().map(StoredLayer::from),
            layer_number: self.what.layer_number,
            attributes: self.what.attributes.clone(),
            squashed: self.what.squashed.clone(),
            committed_paths: self.what.committed_paths.clone(),
        })
    }

    /// Decodes the value of a row. Fails if it is corrupt or has a newer format.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredRefChange = value::decode(bytes, WHAT)?;
        let event = RefEvent::try_from(stored.event);
        let commit = |bytes: &[u8]| match bytes {
            [] => Ok(None),
            bytes => value::commit_id(bytes, WHAT).map(Some),
        };
        Ok(Self {
            time: value::time(stored.time),
            by: who::read(stored.by, WHAT)?,
            what: RefMove {
                event: event.map_err(|_| value::corrupt(WHAT, "its event is not known"))?,
                name: stored.name,
                old: commit(&stored.old)?,
                new: commit(&stored.new)?,
                layer: stored.layer.map(|layer| layer.layer(WHAT)).transpose()?,
                layer_number: stored.layer_number,
                attributes: stored.attributes,
                squashed: stored.squashed,
                committed_paths: stored.committed_paths,
            },
        })
    }
}

pub(crate) fn key(repository: &RepositoryId, stamp: Timestamp, place: u16, random: [u8; 6]) -> Bytes {
    let (stamp, place) = (u64::from(stamp).to_be_bytes(), place.to_be_bytes());
    key::key(Table::RefChange, &[repository.as_bytes(), &stamp, &place, &random])
}

/// Returns the key range of a repository's ref changes, ordered by stamp.
pub fn range(repository: &RepositoryId) -> KeyRange {
    KeyRange::prefix(&key::key(Table::RefChange, &[repository.as_bytes()]))
}

/// Returns the key range of the changes with this stamp or a later one.
pub fn since(repository: &RepositoryId, stamp: Timestamp) -> KeyRange {
    KeyRange::new(key(repository, stamp, 0, [0; 6]), range(repository).end)
}

/// Parses the stamp from a key.
pub fn stamp(repository: &RepositoryId, key: &[u8]) -> Result<Timestamp> {
    let stamp = key::rest(key, Table::RefChange, repository.as_bytes()).and_then(<[u8]>::first_chunk);
    stamp
        .map(|stamp| u64::from_be_bytes(*stamp).into())
        .ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))
}
