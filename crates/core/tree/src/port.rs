//! The storage interface for ranges and metaranges.

use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_sstable::{DataBlock, Table, TableIndex};
use braid_types::{MetarangeId, RangeId};
use bytes::Bytes;

use crate::range_file::range_blocks;
use crate::{
    Fetch, FileId, KeptChanges, Metarange, MetarangeKind, Passes, RangeDescriptor, TreeError, Value,
};

/// Identifies a tree by its metarange. `None` is the empty tree, which is never stored.
pub type TreeId = Option<MetarangeId>;

/// A store of immutable tree files, addressed by content hash.
///
/// Every implementation guarantees the following:
///
/// 1. Damaged or truncated bytes are never served, but reported as [`TreeError::Corrupt`]. A metarange is
///    verified against the hash that is its name ([`Metarange::decode`]), and a range by the checksum of each
///    block that is read. Readers compare an intact range with its descriptor in the metarange to check that
///    it is the right one. Only [`Check`](crate::Check) and [`verify_range`](crate::verify_range) hash its
///    records, which takes as long as the rest of reading it.
/// 2. A missing file is reported as [`TreeError::Missing`].
/// 3. A put returns once the file is durable. A put of an existing file succeeds.
#[boxed]
pub trait RangeStore: Send + Sync {
    /// Opens a whole range with one read of its file. For callers that need most of it.
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError>;

    /// Opens a range's index, with one read of the end of its file.
    async fn index(&self, id: &RangeId) -> Result<Arc<TableIndex>, TreeError> {
        Ok(Arc::new(self.range(id).await?.index().clone()))
    }

    /// Reads these blocks of a range whose index is loaded. One read covers the span from the first to the
    /// last block that is not in memory.
    async fn blocks(
        &self,
        id: &RangeId,
        index: &Arc<TableIndex>,
        blocks: Range<usize>,
    ) -> Result<Vec<DataBlock>, TreeError> {
        debug_assert!(blocks.end <= index.blocks(), "the index has these blocks");
        range_blocks(id, &self.range(id).await?, blocks)
    }

    /// Opens a flat metarange, a root or a page.
    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError>;

    /// Loads a range for later reads, if the store has a cache.
    async fn prefetch(&self, id: &RangeId) -> Result<(), TreeError> {
        self.range(id).await.map(drop)
    }

    /// Begins to read a whole range that is needed soon, if the store has memory for it. The read goes on by itself. Later reads
    /// of the range or of its parts join it, and report its error.
    fn fetch_ahead(&self, range: &RangeDescriptor, passes: Passes) -> Fetch {
        let _ = (range, passes);
        Fetch::Refused
    }

    /// Returns the size in bytes of the largest changes that it [keeps](Self::keep_changes).
    fn most_kept_bytes(&self) -> u64 {
        0
    }

    /// Offers the changes that lead from the first tree to the second. A store with a cache may keep them for a while.
    fn keep_changes(&self, trees: [MetarangeId; 2], changes: KeptChanges) {
        let _ = (trees, changes);
    }

    /// Returns the changes that lead from the first tree to the second, if it has kept them.
    fn kept_changes(&self, trees: [MetarangeId; 2]) -> Option<Arc<KeptChanges>> {
        let _ = trees;
        None
    }

    /// Opens a tree's metarange for a path lookup, or returns the path's value directly if that is faster.
    async fn known(&self, tree: &MetarangeId, key: &[u8]) -> Result<Known, TreeError> {
        let _ = key;
        self.metarange(tree).await.map(Known::Tree)
    }

    /// Returns the unverified bytes of a file from durable storage, bypassing memory. For verification.
    async fn file(&self, file: FileId) -> Result<Bytes, TreeError>;

    /// Writes a range.
    async fn put_range(&self, id: &RangeId, file: Bytes) -> Result<(), TreeError>;

    /// Writes a metarange file, whose content is `decoded`.
    async fn put_metarange(
        &self,
        id: &MetarangeId,
        file: Bytes,
        decoded: Arc<Metarange>,
    ) -> Result<(), TreeError>;
}

/// The information available about a path in a tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Known {
    /// The metarange in which to look the path up.
    Tree(Arc<Metarange>),
    /// The path's value, if it exists.
    Value(Option<Value>),
}

/// Opens the top of a tree: its flat metarange or its root. That of the empty tree has no ranges.
#[boxed]
pub async fn open_tree(store: &dyn RangeStore, tree: TreeId) -> Result<Arc<Metarange>, TreeError> {
    match tree {
        Some(id) if !MetarangeKind::of(&id).is_tree() => {
            Err(TreeError::corrupt(id, "it is named as a tree, but is only a part of one"))
        }
        Some(id) => store.metarange(&id).await,
        None => Ok(Arc::new(Metarange::default())),
    }
}
