//! The parts of an update that any process can compute.
//!
//! A task writes files under new names, and changes nothing else. They count only if its outcome reaches the collection, which takes
//! one outcome for each task. So a task may be lost, repeated or late.

mod compute;
mod count_shard;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_files::FileStore;
use braid_types::{Code, Error, Random, Result};
use bytes::Bytes;
use prost::Message;

pub(crate) use self::compute::{ChangeBuffer, Computer};
use crate::object_rows::ObjectRow;
use crate::run::{LedgerFiles, Run};
use crate::tree_reader::TreeReader;

/// Other processes on the same stores.
#[boxed]
pub trait Workers: Send + Sync {
    /// Returns how many tasks they should have at once; 0 if there are none.
    fn slots(&self) -> usize;

    /// Has one of them call [`Sources::compute`]. `None` if that failed.
    async fn compute(&self, task: Bytes) -> Option<Bytes>;
}

/// The stored objects that may belong to the repository.
#[boxed]
pub trait Listing: Send + Sync {
    /// Returns the next objects whose addresses begin with `prefix`.
    async fn page(&self, prefix: &str, after: Option<&str>) -> Result<ListedPage>;
}

/// A page of a [`Listing`].
pub struct ListedPage {
    /// The address and the size of each object.
    pub objects: Vec<(String, u64)>,
    /// The address after which the next page begins; `None` at the end.
    pub next: Option<String>,
}

/// What an update reads of a repository.
#[derive(Clone, Copy)]
pub struct Sources<'a> {
    /// Its trees.
    pub reader: &'a TreeReader,
    /// Its uploads.
    pub listing: &'a dyn Listing,
}

impl Sources<'_> {
    /// Computes a task for another process. `store` is the ledger's folder.
    ///
    /// # Errors
    /// [`Code::UnsupportedFormat`] if this version does not know the task.
    #[boxed]
    pub async fn compute(
        &self,
        task: Bytes,
        store: Arc<dyn FileStore>,
        random: &dyn Random,
        buffer_rows: usize,
    ) -> Result<Bytes> {
        let Ok(Task { stem, places, now, work: Some(work) }) = Task::decode(task) else {
            let message = "a task of garbage collection was planned by another version of Braid";
            return Err(Error::new(Code::UnsupportedFormat, "task", message));
        };
        let files = LedgerFiles::new(store, &stem, random, buffer_rows);
        let computer = Computer { sources: *self, files, places: places.into(), now };
        Ok(Outcome { is_complete: true, ..computer.compute(&work).await? }.encode_to_vec().into())
    }
}

#[derive(Message)]
pub(crate) struct Task {
    #[prost(string, tag = "1")]
    pub(crate) stem: String,
    #[prost(string, repeated, tag = "2")]
    pub(crate) places: Vec<String>,
    #[prost(int64, tag = "3")]
    pub(crate) now: i64,
    #[prost(oneof = "Work", tags = "4, 5, 6, 7")]
    pub(crate) work: Option<Work>,
}

/// Work whose meaning changes needs a new tag, so that other versions refuse it.
#[derive(Clone, prost::Oneof)]
pub(crate) enum Work {
    #[prost(message, tag = "4")]
    Read(ReadRanges),
    #[prost(message, tag = "5")]
    List(ListUploads),
    /// Sums runs of changes into one.
    #[prost(message, tag = "6")]
    Merge(ShardRuns),
    #[prost(message, tag = "7")]
    Count(CountShard),
}

/// Turns changes of ranges into changes of their objects.
#[derive(Clone, Message)]
pub(crate) struct ReadRanges {
    #[prost(message, repeated, tag = "1")]
    pub(crate) ranges: Vec<RangeChange>,
}

#[derive(Clone, Message)]
pub(crate) struct RangeChange {
    #[prost(bytes = "vec", tag = "1")]
    pub(crate) id: Vec<u8>,
    /// 1 if it became live, -1 if it died, and 0 if it is condemned again.
    #[prost(sint64, tag = "2")]
    pub(crate) references: i64,
    /// The generation and id of the last commit that had it; empty if none is known.
    #[prost(bytes = "vec", tag = "3")]
    pub(crate) commit: Vec<u8>,
}

/// Turns about one buffer of listed objects into changes of 0.
#[derive(Clone, Message)]
pub(crate) struct ListUploads {
    #[prost(string, tag = "1")]
    pub(crate) prefix: String,
    #[prost(string, optional, tag = "2")]
    pub(crate) after: Option<String>,
}

/// Changes of the objects of a shard.
#[derive(Clone, Message)]
pub(crate) struct ShardRuns {
    #[prost(uint32, tag = "1")]
    pub(crate) shard: u32,
    #[prost(message, repeated, tag = "2")]
    pub(crate) runs: Vec<Run>,
}

/// Applies all changes of a shard to its counts.
#[derive(Clone, Message)]
pub(crate) struct CountShard {
    #[prost(message, required, tag = "1")]
    pub(crate) changes: ShardRuns,
    /// Further changes, in key order.
    #[prost(message, repeated, tag = "2")]
    pub(crate) rows: Vec<ObjectRow>,
    #[prost(message, repeated, tag = "3")]
    pub(crate) counts: Vec<Run>,
    #[prost(message, optional, tag = "4")]
    pub(crate) unreferenced: Option<Run>,
}

#[derive(Message)]
pub(crate) struct Outcome {
    #[prost(message, repeated, tag = "1")]
    pub(crate) changes: Vec<ShardRuns>,
    /// The size of each range that was read; 0 if it is missing.
    #[prost(uint64, repeated, tag = "2")]
    pub(crate) sizes: Vec<u64>,
    /// What is left of a listing.
    #[prost(message, optional, tag = "3")]
    pub(crate) rest: Option<ListUploads>,
    /// The new counts of a shard.
    #[prost(message, repeated, tag = "4")]
    pub(crate) counts: Vec<Run>,
    /// The changes of its unreferenced rows. A row with a reference leaves them.
    #[prost(message, optional, tag = "5")]
    pub(crate) unreferenced: Option<Run>,
    /// Encoded last, because a response that was cut short may be a valid message that lacks references.
    #[prost(bool, tag = "15")]
    pub(crate) is_complete: bool,
}
