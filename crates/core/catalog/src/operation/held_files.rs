//! A range store that reads the files which are held in memory before those that are stored.

use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{
    DataBlock, Fetch, FileId, KeptChanges, Known, Metarange, Passes, RangeDescriptor, RangeStore, Table,
    TableIndex, TreeError, open_range, range_blocks,
};
use braid_types::{MetarangeId, RangeId};
use bytes::Bytes;

/// A file of a tree in memory.
#[derive(Clone)]
pub(super) enum TreeFile {
    Range(RangeId, Bytes),
    Metarange(MetarangeId, Bytes, Arc<Metarange>),
}

/// Decides which files are held, and when they are stored.
#[boxed]
pub(super) trait HeldFiles: Send + Sync {
    /// Returns the store of all other files.
    fn stored(&self) -> &dyn RangeStore;

    /// Returns a file, if it is held.
    fn held(&self, id: FileId) -> Result<Option<TreeFile>, TreeError>;

    /// Takes a file that is written. From then on it must be held or stored.
    async fn put(&self, file: TreeFile) -> Result<(), TreeError>;
}

struct Overlay(Arc<dyn HeldFiles>);

/// Returns the range store that reads and writes through `files`.
pub(super) fn overlay(files: Arc<dyn HeldFiles>) -> Arc<dyn RangeStore> {
    Arc::new(Overlay(files))
}

impl TreeFile {
    pub(super) fn id(&self) -> FileId {
        match self {
            Self::Range(id, _) => (*id).into(),
            Self::Metarange(id, ..) => (*id).into(),
        }
    }

    pub(super) fn memory_bytes(&self) -> u64 {
        match self {
            Self::Range(_, bytes) => bytes.len() as u64,
            Self::Metarange(_, bytes, decoded) => (bytes.len() + decoded.memory_bytes()) as u64,
        }
    }

    pub(super) async fn write(self, store: &dyn RangeStore) -> Result<(), TreeError> {
        match self {
            Self::Range(id, bytes) => store.put_range(&id, bytes).await,
            Self::Metarange(id, bytes, decoded) => store.put_metarange(&id, bytes, decoded).await,
        }
    }
}

#[boxed]
impl RangeStore for Overlay {
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError> {
        match self.0.held((*id).into())? {
            Some(TreeFile::Range(_, bytes)) => open_range(id, bytes),
            _ => self.0.stored().range(id).await,
        }
    }

    async fn index(&self, id: &RangeId) -> Result<Arc<TableIndex>, TreeError> {
        match self.0.held((*id).into())? {
            Some(TreeFile::Range(_, bytes)) => Ok(Arc::new(open_range(id, bytes)?.index().clone())),
            _ => self.0.stored().index(id).await,
        }
    }

    async fn blocks(
        &self,
        id: &RangeId,
        index: &Arc<TableIndex>,
        blocks: Range<usize>,
    ) -> Result<Vec<DataBlock>, TreeError> {
        match self.0.held((*id).into())? {
            Some(TreeFile::Range(_, bytes)) => range_blocks(id, &open_range(id, bytes)?, blocks),
            _ => self.0.stored().blocks(id, index, blocks).await,
        }
    }

    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        match self.0.held((*id).into())? {
            Some(TreeFile::Metarange(_, _, decoded)) => Ok(decoded),
            _ => self.0.stored().metarange(id).await,
        }
    }

    async fn prefetch(&self, id: &RangeId) -> Result<(), TreeError> {
        match self.0.held((*id).into())? {
            Some(_) => Ok(()),
            None => self.0.stored().prefetch(id).await,
        }
    }

    fn fetch_ahead(&self, range: &RangeDescriptor, passes: Passes) -> Fetch {
        match self.0.held(range.id.into()) {
            Ok(None) => self.0.stored().fetch_ahead(range, passes),
            Ok(Some(_)) | Err(_) => Fetch::Needless,
        }
    }

    fn most_kept_bytes(&self) -> u64 {
        self.0.stored().most_kept_bytes()
    }

    fn keep_changes(&self, trees: [MetarangeId; 2], changes: KeptChanges) {
        self.0.stored().keep_changes(trees, changes);
    }

    fn kept_changes(&self, trees: [MetarangeId; 2]) -> Option<Arc<KeptChanges>> {
        self.0.stored().kept_changes(trees)
    }

    /// The store might ask a worker, which cannot read the files that are held here.
    async fn known(&self, tree: &MetarangeId, _: &[u8]) -> Result<Known, TreeError> {
        self.metarange(tree).await.map(Known::Tree)
    }

    async fn file(&self, file: FileId) -> Result<Bytes, TreeError> {
        self.0.stored().file(file).await
    }

    async fn put_range(&self, id: &RangeId, file: Bytes) -> Result<(), TreeError> {
        self.0.put(TreeFile::Range(*id, file)).await
    }

    async fn put_metarange(
        &self,
        id: &MetarangeId,
        file: Bytes,
        decoded: Arc<Metarange>,
    ) -> Result<(), TreeError> {
        self.0.put(TreeFile::Metarange(*id, file, decoded)).await
    }
}
