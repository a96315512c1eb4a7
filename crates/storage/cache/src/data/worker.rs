//! The port to a worker's data cache, for nodes and other workers.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use braid_boxed::boxed;
use braid_types::Error;
use bytes::Bytes;
use futures::stream::BoxStream;

use super::object::DataObject;
use super::tombstone_pages::TombstonePages;

/// The content of a block.
#[derive(Debug, Clone)]
pub struct Block {
    /// The bytes.
    pub content: Bytes,
    /// Whether they are certainly of the version that was asked for.
    pub may_keep: bool,
}

/// Blocks in their order. Nothing follows an error.
pub type Blocks = BoxStream<'static, Result<Block, Error>>;

/// The result of loading blocks into a cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WarmedBlocks {
    /// The bytes that were not there before.
    pub fetched_bytes: u64,
    /// Whether all of the blocks are there now.
    pub are_kept: bool,
}

/// A connection to a worker that caches data. The worker answers from its disk or the object store, and asks no other worker.
#[boxed]
pub trait DataWorker: fmt::Debug + Send + Sync + 'static {
    /// Streams blocks of an object, by their numbers.
    async fn read(&self, object: &DataObject, blocks: Range<u64>) -> Result<Blocks, Error>;

    /// Loads blocks of an object into the cache.
    async fn warm(&self, object: &DataObject, blocks: Range<u64>) -> Result<WarmedBlocks, Error>;
}

/// The way to all workers whose disks may hold data, also those that get no readers.
#[boxed]
pub trait Purger: fmt::Debug + Send + Sync + 'static {
    /// Has each worker delete the erased data. Returns by name whether each has confirmed it.
    async fn purge(&self, erased: &TombstonePages) -> BTreeMap<String, bool>;
}
