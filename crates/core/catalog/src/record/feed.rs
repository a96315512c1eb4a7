//! The change feed of a repository: `e | repository id | kind | name | 00 | number`.

use braid_events::Batch;
use braid_files::Part;
use braid_kv::KeyRange;
use braid_types::{RepositoryId, Result};
use bytes::Bytes;
use prost::Message;

use super::fate::row_kinds;
use super::key::{self, Table};
use super::moved_change::ChangeLogPosition;
use super::ref_change::CommittedPaths;
use super::value::{self, Row};
use crate::model::creator::Creator;

row_kinds! {
    /// A kind of row. Kinds without a name use an empty one; kinds without a number use 0.
    #[derive(Debug, Clone, Copy)]
    pub enum FeedKey {
        /// The offset after its last event → [`Batch`].
        Batch = b'b' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// Name → [`ConsumerRecord`].
        Consumer = b'c' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// Webhook and number → [`DeadLetterRecord`].
        DeadLetter = b'd' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// [`FeedHead`].
        Head = b'h' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// The [`SegmentRecord`] whose file is being written.
        Intent = b'i' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// Branch and offset → [`LayerEnd`].
        LayerEnd = b'l' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// The offset after its last event → [`SegmentRecord`].
        Segment = b's' => { deletion: Removed, restore: Omitted, dump: Omitted },
    }
}

impl FeedKey {
    /// Returns the key of the row of this kind with this name and number.
    pub fn key(self, repository: &RepositoryId, name: &str, number: u64) -> Bytes {
        key::key(
            Table::Feed,
            &[repository.as_bytes(), &[self as u8], name.as_bytes(), &[0], &number.to_be_bytes()],
        )
    }

    /// Returns the key range of a name's rows after `number`.
    pub fn after(self, repository: &RepositoryId, name: &str, number: u64) -> KeyRange {
        KeyRange::new(self.key(repository, name, number + 1), self.key(repository, name, u64::MAX))
    }

    /// Returns the key range of a repository's rows of this kind.
    pub fn range(self, repository: &RepositoryId) -> KeyRange {
        KeyRange::prefix(&key::key(Table::Feed, &[repository.as_bytes(), &[self as u8]]))
    }
}

/// The end of a feed, and the positions in the queues from which it grows.
#[derive(Clone, PartialEq, Message)]
pub struct FeedHead {
    /// The offset of the next event.
    #[prost(uint64, tag = "1")]
    pub end: u64,
    /// Number of ref changes in the feed.
    #[prost(uint64, tag = "2")]
    pub ref_changes: u64,
    /// No change with an earlier stamp is queued, or ever will be.
    #[prost(uint64, tag = "3")]
    pub floor: u64,
    /// One epoch for each restore and each later lineage of the store, the oldest first.
    #[prost(message, repeated, tag = "4")]
    pub epochs: Vec<Epoch>,
    /// Whether the next event must tell readers of a restore.
    #[prost(bool, tag = "5")]
    pub owes_restore_event: bool,
    /// The [lineage](braid_kv::Kv::lineage) of the store in which the last epoch is valid.
    #[prost(fixed32, tag = "6")]
    pub lineage: u32,
    /// The lanes whose change logs the feed reads directly.
    #[prost(message, repeated, tag = "7")]
    pub watched: Vec<WatchedLane>,
}

/// A lane of a staging token whose [change log](crate::record::path_change) is a queue of the feed.
#[derive(Clone, PartialEq, Message)]
pub struct WatchedLane {
    /// The bytes of the staging token.
    #[prost(bytes = "vec", tag = "1")]
    pub token: Vec<u8>,
    /// The number of the lane, which fits 16 bits.
    #[prost(uint32, tag = "2")]
    pub lane: u32,
    /// The number of its first change that is not in the feed.
    #[prost(uint64, tag = "3")]
    pub next: u64,
    /// The stamp of the change before that.
    #[prost(fixed64, tag = "4")]
    pub stamp: u64,
    /// The time of that change, in Unix seconds.
    #[prost(int64, tag = "5")]
    pub seconds: i64,
}

impl WatchedLane {
    /// Returns the position of its first change that is not in the feed.
    pub fn position(&self) -> Result<ChangeLogPosition> {
        let lane =
            self.lane.try_into().map_err(|_| value::corrupt(FeedHead::WHAT, "a lane is out of range"))?;
        Ok(ChangeLogPosition { token: value::token(&self.token, FeedHead::WHAT)?, lane, number: self.next })
    }
}

/// The events of a feed from one restore or fail-over to the next.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct Epoch {
    /// The first part of their positions.
    #[prost(fixed32, tag = "1")]
    pub feed: u32,
    /// The offset of the first event.
    #[prost(uint64, tag = "2")]
    pub start: u64,
}

/// A file in the storage namespace that has consecutive events of a feed.
#[derive(Clone, PartialEq, Message)]
pub struct SegmentRecord {
    /// The offset of its first event.
    #[prost(uint64, tag = "1")]
    pub first: u64,
    /// The offset after its last event.
    #[prost(uint64, tag = "2")]
    pub end: u64,
    /// Time of its newest event, in Unix seconds.
    #[prost(int64, tag = "3")]
    pub time: i64,
    /// The place of the file's footer, which a reader loads first.
    #[prost(message, required, tag = "4")]
    pub footer: Part,
}

/// Records that a branch's layers, up to a given one, were committed or dropped.
#[derive(Clone, PartialEq, Message)]
pub struct LayerEnd {
    /// The offset of the event that ended the layers.
    #[prost(uint64, tag = "1")]
    pub offset: u64,
    /// The number of the last layer that was ended; `u64::MAX` if all were dropped.
    #[prost(uint64, tag = "2")]
    pub layer: u64,
    /// Empty if they were dropped.
    #[prost(bytes = "vec", tag = "3")]
    pub commit: Vec<u8>,
    /// Set if only some paths were committed. `layer` is then 0, which ends no layer.
    #[prost(message, optional, tag = "4")]
    pub only: Option<CommittedPaths>,
}

/// A named reader of a feed, whose position the server keeps.
#[derive(Clone, PartialEq, Message)]
pub struct ConsumerRecord {
    /// Its name, which is unique in the repository.
    #[prost(string, tag = "1")]
    pub name: String,
    /// The position that it has stored, in the form that clients see.
    #[prost(string, tag = "2")]
    pub position: String,
    /// The user who created it; empty if release `c70d8e5` or an earlier one wrote the row.
    #[prost(string, tag = "3")]
    pub owner: String,
    /// Tells the user from others that had the name.
    #[prost(fixed64, optional, tag = "4")]
    pub owner_id: Option<u64>,
}

impl ConsumerRecord {
    /// Returns who created it.
    pub fn creator(&self) -> Creator<'_> {
        Creator { name: &self.owner, id: self.owner_id, time: None }
    }
}

/// An event that a webhook has given up delivering.
#[derive(Clone, PartialEq, Message)]
pub struct DeadLetterRecord {
    /// The number in its key, which orders the dead letters of its webhook.
    #[prost(uint64, tag = "1")]
    pub number: u64,
    /// The id of the event.
    #[prost(string, tag = "2")]
    pub id: String,
    /// When delivery was abandoned, in Unix seconds.
    #[prost(int64, tag = "3")]
    pub time: i64,
    /// The error of the last attempt.
    #[prost(string, optional, tag = "4")]
    pub error: Option<String>,
    /// The event as CloudEvents JSON.
    #[prost(string, tag = "5")]
    pub body: String,
}

impl Row for Batch {
    const WHAT: &str = "batch of events";

    /// Format 1 is not compressed.
    const FORMAT: u8 = 2;

    fn to_row(&self) -> Bytes {
        [&[Self::FORMAT][..], &value::compress(&self.encode_to_vec())].concat().into()
    }

    fn from_row(row: &[u8]) -> Result<Self> {
        match row.strip_prefix(&[Self::FORMAT]) {
            Some(compressed) => value::expand(compressed, Self::WHAT),
            None => value::decode_up_to(Self::FORMAT, row, Self::WHAT),
        }
    }
}

/// Returns the size of a stored [`Batch`], uncompressed.
pub fn batch_size(row: &[u8]) -> Result<usize> {
    row.strip_prefix(&[Batch::FORMAT])
        .map_or(Ok(row.len()), |compressed| value::expanded_size(compressed, Batch::WHAT))
}

impl Row for FeedHead {
    const WHAT: &str = "head of a feed";
}

impl Row for SegmentRecord {
    const WHAT: &str = "record of a segment";
}

impl Row for LayerEnd {
    const WHAT: &str = "end of a layer";
}

impl Row for ConsumerRecord {
    const WHAT: &str = "record of a consumer";
}

impl Row for DeadLetterRecord {
    const WHAT: &str = "dead letter";
}
