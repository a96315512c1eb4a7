//! Cached access to the trees of one storage namespace.

use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_objects::{ObjectError, ObjectStore, StorageUri, Stores};
use braid_tree::{
    DataBlock, Fetch, FileId, KeptChanges, Known, Metarange, Passes, RangeDescriptor, RangeStore, Table,
    TableIndex, TreeError, open_range, range_blocks, verify_range,
};
use braid_types::{MetarangeId, RangeId};
use bytes::Bytes;

use crate::fast_copy::{CopyState, FastCopy};
use crate::fetched_ranges::Reserved;
use crate::key::FileKey;
use crate::memory::{KeptFile, RangeMemory};
use crate::source::{SoundRead, Source, off_the_runtime, read_block};
use crate::workers::Workers;

/// The changes of at least this many folds fit their cache.
const KEPT_FOLDS: u64 = 4;

/// Stores trees in an object store, each file under its [key](FileId::key), and caches what is read or written in memory.
///
/// Files are immutable, so cached data is valid forever. Data from the object store is verified before it is
/// served or cached, and corrupt data is not cached:
///
/// * A metarange is verified as a whole against its name, which is its hash.
/// * A range is verified by the checksums of each block read, of its index and of the metadata that locates
///   the index. Each block's first and last key is checked against the index. The range is not hashed, which
///   would take longer than all the rest of the read. Tree readers compare its count and bounds with the
///   metarange. So if a store returns *another* intact range with the same count and bounds, only
///   [`Check`](braid_tree::Check) detects it.
///
/// If a range's whole file is in memory, block reads are served from it too. From the second read of a whole range on, its
/// blocks are kept decoded: that is a third of the work of a diff.
///
/// Data that appears corrupt is read a second time before it is rejected.
#[derive(Debug, Clone)]
pub struct RangeCache {
    pub(crate) memory: Arc<RangeMemory>,
    /// The number of the storage namespace.
    namespace: u32,
    pub(crate) source: Source,
}

impl RangeCache {
    /// Creates a cache over `objects`, the store of the named storage namespace. Reads run as tasks on the
    /// caller's runtime.
    pub fn new(
        memory: Arc<RangeMemory>,
        namespace: impl Into<Arc<str>>,
        objects: Arc<dyn ObjectStore>,
    ) -> Self {
        let namespace = memory.number(namespace.into());
        Self { memory, namespace, source: Source::new(objects) }
    }

    /// Opens the trees of a storage namespace, with their fast copy from `stores`. Sends no request.
    ///
    /// # Errors
    /// [`ObjectError::Unsupported`] if `stores` cannot access the namespace.
    pub fn open(
        memory: &Arc<RangeMemory>,
        stores: &dyn Stores,
        namespace: &StorageUri,
        copies: &Arc<CopyState>,
    ) -> Result<Self, ObjectError> {
        let name: Arc<str> = namespace.to_string().trim_end_matches('/').into();
        let trees = Self::new(Arc::clone(memory), Arc::clone(&name), stores.open(namespace)?);
        Ok(match stores.fast_copy(namespace) {
            Some((copy, _)) => trees.with_fast_copy(FastCopy::new(name, copy, Arc::clone(copies))),
            None => trees,
        })
    }

    /// Reads through `workers`, which cache the trees under `namespace`, in the form `s3://bucket/prefix`.
    #[must_use]
    pub fn with_workers(self, namespace: impl Into<Arc<str>>, workers: Arc<Workers>) -> Self {
        Self { source: self.source.with_workers(namespace.into(), workers), ..self }
    }

    /// Puts a fast copy in front of the object store.
    #[must_use]
    pub fn with_fast_copy(self, copy: FastCopy) -> Self {
        Self { source: self.source.with_copy(copy), ..self }
    }

    /// Returns a handle whose writes complete once a file is in the fast copy. Such files must be [made
    /// durable](Self::make_durable) later.
    #[must_use]
    pub fn answered_by_copy(&self) -> Self {
        Self { source: self.source.answered_by_copy(), ..self.clone() }
    }

    /// Persists a file that may exist only in memory or in the fast copy. Its content is verified against its
    /// name.
    ///
    /// # Errors
    /// [`TreeError::Missing`] if the file is not found anywhere.
    #[boxed]
    pub async fn make_durable(&self, file: FileId) -> Result<(), TreeError> {
        for is_last in [false, true] {
            let Some(content) = self.source.copied_unless_durable(file).await? else { return Ok(()) };
            match check_content(file, content.clone()).await {
                Ok(_) => return self.source.put_durable(file, content).await,
                Err(damaged) if is_last => return Err(damaged),
                Err(_) => {}
            }
        }
        unreachable!("the last attempt returns")
    }

    /// Checks that the object store or the fast copy has a file, whatever caches hold.
    ///
    /// # Errors
    /// [`ObjectError::NotFound`] if neither has it.
    #[boxed]
    pub async fn check_stored(&self, file: FileId) -> Result<(), ObjectError> {
        self.source.check(file).await
    }

    /// Deletes the files with these keys from the fast copy, if there is one.
    ///
    /// # Errors
    /// The first failure. Further files may be left then.
    #[boxed]
    pub async fn delete_copies(&self, keys: &[String]) -> Result<(), ObjectError> {
        let Some(copy) = self.source.fast_copy() else { return Ok(()) };
        copy.delete(keys).await
    }

    pub(crate) fn key(&self, id: &[u8; 32]) -> FileKey {
        FileKey { namespace: self.namespace, id: *id }
    }

    async fn kept_file(&self, id: &RangeId) -> Result<KeptFile, TreeError> {
        let key = self.key(id.as_bytes());
        match self.file_at_hand(&key).await? {
            Some(file) => {
                self.memory.files.counters.answered(1, false);
                Ok(file)
            }
            None => {
                self.source
                    .wait_for(Box::pin(self.memory.files.fill(key, self.clone().read_range(*id))))
                    .await
            }
        }
    }

    /// Returns a whole range if it is cached, or was fetched ahead.
    async fn file_at_hand(&self, key: &FileKey) -> Result<Option<KeptFile>, TreeError> {
        match self.memory.files.get(key) {
            None => self.memory.fetched.file(key, &self.source).await,
            cached => Ok(cached),
        }
    }

    async fn read_ahead(
        self,
        id: RangeId,
        passes: Passes,
        _memory: Arc<Reserved>,
    ) -> Result<KeptFile, TreeError> {
        self.read_range(id).await.inspect(|file| file.expect(passes))
    }

    async fn read_range(self, id: RangeId) -> Result<KeptFile, TreeError> {
        let mut read = SoundRead::new(&self.source, id.into());
        loop {
            let file = read.source().whole(id.into(), Some(&self.memory.files.counters)).await?;
            let file = KeptFile::new(file);
            if let Some(opened) = read.accept(file.table(&id)) {
                return opened.map(|_| file);
            }
        }
    }

    async fn read_metarange(self, id: MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        let mut read = SoundRead::new(&self.source, id.into());
        loop {
            let file = read.source().whole(id.into(), Some(&self.memory.metaranges.counters)).await?;
            let decoded = off_the_runtime(file.len(), move || Metarange::decode(&id, file).map(Arc::new));
            if let Some(metarange) = read.accept(decoded.await) {
                return metarange;
            }
        }
    }

    async fn read_index(self, id: RangeId) -> Result<Arc<TableIndex>, TreeError> {
        let mut read = SoundRead::new(&self.source, id.into());
        loop {
            let index = read.source().index(&id, &self.memory.indexes.counters).await;
            if let Some(index) = read.accept(index) {
                let (index, tail) = index?;
                self.keep_tail(&id, &index, &tail);
                return Ok(Arc::new(index));
            }
        }
    }

    /// Caches the blocks that were read with the index. A corrupt block is skipped; a reader that needs it
    /// detects the error itself.
    fn keep_tail(&self, id: &RangeId, index: &TableIndex, tail: &Bytes) {
        let start = index.file_len() - tail.len() as u64;
        let came = (0..index.blocks()).rev().take_while(|&block| index.handle(block).offset >= start);
        for block in came {
            if let Ok(decoded) = read_block(id, index, block, tail, start) {
                self.memory.blocks.insert(self.key(id.as_bytes()).block(block), decoded);
            }
        }
    }

    /// Reads one or more blocks in one request and caches them.
    async fn read_blocks(
        self,
        id: RangeId,
        index: Arc<TableIndex>,
        blocks: Range<usize>,
    ) -> Result<Vec<DataBlock>, TreeError> {
        let cache = &self.memory.blocks;
        let mut read = SoundRead::new(&self.source, id.into());
        let read = loop {
            let found = read.source().blocks(&id, &index, blocks.clone(), &cache.counters).await;
            if let Some(found) = read.accept(found) {
                break found?;
            }
        };
        self.keep_blocks(&id, blocks, &read);
        Ok(read)
    }

    fn keep_blocks(&self, id: &RangeId, blocks: Range<usize>, decoded: &[DataBlock]) {
        let key = self.key(id.as_bytes());
        blocks
            .zip(decoded)
            .for_each(|(block, decoded)| self.memory.blocks.insert(key.block(block), decoded.clone()));
    }

    /// Calls [`read_blocks`](Self::read_blocks), or joins an in-flight read of the same blocks.
    async fn join_blocks(
        &self,
        id: &RangeId,
        index: &Arc<TableIndex>,
        blocks: Range<usize>,
    ) -> Result<Vec<DataBlock>, TreeError> {
        let key = self.key(id.as_bytes());
        let flight = (key.block(blocks.start), key.block(blocks.end).block);
        let read = self.clone().read_blocks(*id, Arc::clone(index), blocks.clone());
        let (read, is_new) = self.memory.runs.start(flight, read);
        let read = self.source.wait_for(read).await?;
        self.memory.blocks.counters.answered(read.len(), is_new);
        Ok(read)
    }

    /// Decodes blocks of a file in memory, and caches them.
    fn blocks_of_file(
        &self,
        id: &RangeId,
        file: &KeptFile,
        blocks: Range<usize>,
    ) -> Result<Vec<DataBlock>, TreeError> {
        let decoded = range_blocks(id, &file.table(id)?, blocks.clone())?;
        self.memory.blocks.counters.answered(decoded.len(), false);
        self.keep_blocks(id, blocks, &decoded);
        Ok(decoded)
    }
}

#[boxed]
impl RangeStore for RangeCache {
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError> {
        let (key, file) = (self.key(id.as_bytes()), self.kept_file(id).await?);
        if !file.note_read() || self.memory.options().decoded_bytes == 0 {
            return file.table(id);
        }
        self.memory.decoded.get_or_compute(key, || Ok(file.table(id)?.keeping_blocks()))
    }

    async fn index(&self, id: &RangeId) -> Result<Arc<TableIndex>, TreeError> {
        let key = self.key(id.as_bytes());
        let cache = &self.memory.indexes;
        if let Some(index) = cache.hit(&key) {
            return Ok(index);
        }
        let Some(file) = self.file_at_hand(&key).await? else {
            return self.source.wait_for(Box::pin(cache.fill(key, self.clone().read_index(*id)))).await;
        };
        let index = Arc::new(file.table(id)?.index().clone());
        cache.insert(key, Arc::clone(&index));
        cache.counters.answered(1, false);
        Ok(index)
    }

    async fn blocks(
        &self,
        id: &RangeId,
        index: &Arc<TableIndex>,
        blocks: Range<usize>,
    ) -> Result<Vec<DataBlock>, TreeError> {
        let key = self.key(id.as_bytes());
        let cache = &self.memory.blocks;
        if blocks.len() == 1
            && let Some(block) = cache.hit(&key.block(blocks.start))
        {
            return Ok(vec![block]);
        }
        let mut found: Vec<_> = blocks.clone().map(|block| cache.get(&key.block(block))).collect();
        let Some(first) = found.iter().position(Option::is_none) else {
            cache.counters.answered(found.len(), false);
            return Ok(found.into_iter().flatten().collect());
        };
        let last = found.iter().rposition(Option::is_none).unwrap_or(first);
        let missing = blocks.start + first..blocks.start + last + 1;
        let read = match self.file_at_hand(&key).await? {
            Some(file) => self.blocks_of_file(id, &file, missing)?,
            None => Box::pin(self.join_blocks(id, index, missing)).await?,
        };
        cache.counters.answered(found.len() - read.len(), false);
        found.splice(first..=last, read.into_iter().map(Some));
        Ok(found.into_iter().flatten().collect())
    }

    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        let key = self.key(id.as_bytes());
        match self.memory.metaranges.hit(&key) {
            Some(metarange) => Ok(metarange),
            None => {
                self.source
                    .wait_for(Box::pin(self.memory.metaranges.fill(key, self.clone().read_metarange(*id))))
                    .await
            }
        }
    }

    async fn prefetch(&self, id: &RangeId) -> Result<(), TreeError> {
        match self.source.prefetch((*id).into()).await {
            true => Ok(()),
            false => self.kept_file(id).await.map(drop),
        }
    }

    fn fetch_ahead(&self, range: &RangeDescriptor, passes: Passes) -> Fetch {
        let key = self.key(range.id.as_bytes());
        let files = &self.memory.files;
        if let Some(file) = files.get(&key) {
            file.expect(passes);
            return Fetch::Needless;
        }
        let start = |reserved| {
            let (flight, is_new) = files.start(key, self.clone().read_ahead(range.id, passes, reserved));
            files.counters.answered(1, is_new);
            flight
        };
        self.memory.fetched.hold(key, range, start).map_or(Fetch::Refused, |held| Fetch::Begun(held))
    }

    fn most_kept_bytes(&self) -> u64 {
        self.memory.options().change_bytes / KEPT_FOLDS
    }

    fn keep_changes(&self, trees: [MetarangeId; 2], changes: KeptChanges) {
        self.memory.changes.insert(trees.map(|tree| self.key(tree.as_bytes())), Arc::new(changes));
    }

    fn kept_changes(&self, trees: [MetarangeId; 2]) -> Option<Arc<KeptChanges>> {
        let kept = self.memory.changes.get(&trees.map(|tree| self.key(tree.as_bytes())));
        self.memory.changes.counters.answered(1, kept.is_none());
        kept
    }

    /// A worker finds the path faster than this process can read the metarange, the range's index and the
    /// block. The metarange is still read, for later callers.
    async fn known(&self, tree: &MetarangeId, key: &[u8]) -> Result<Known, TreeError> {
        if let Some(metarange) = self.memory.metaranges.hit(&self.key(tree.as_bytes())) {
            return Ok(Known::Tree(metarange));
        }
        let Some(value) = self.source.find(*tree, key).await else {
            return self.metarange(tree).await.map(Known::Tree);
        };
        let (trees, tree) = (self.clone(), *tree);
        tokio::spawn(async move { trees.metarange(&tree).await.map(drop) });
        Ok(Known::Value(value))
    }

    async fn file(&self, file: FileId) -> Result<Bytes, TreeError> {
        match self.source.without_copy().whole(file, None).await {
            Err(missing @ TreeError::Missing { .. }) => self.source.copied(file).await?.ok_or(missing),
            other => other,
        }
    }

    async fn put_range(&self, id: &RangeId, file: Bytes) -> Result<(), TreeError> {
        self.source.write((*id).into(), file.clone(), &self.memory.files.counters).await?;
        self.memory.files.insert(self.key(id.as_bytes()), KeptFile::new(file));
        Ok(())
    }

    async fn put_metarange(
        &self,
        id: &MetarangeId,
        file: Bytes,
        metarange: Arc<Metarange>,
    ) -> Result<(), TreeError> {
        self.source.write((*id).into(), file, &self.memory.metaranges.counters).await?;
        self.memory.metaranges.insert(self.key(id.as_bytes()), metarange);
        Ok(())
    }
}

/// Verifies the content against the file's name. Returns the index if the file is a range.
pub(crate) async fn check_content(
    file: FileId,
    content: Bytes,
) -> Result<Option<Arc<TableIndex>>, TreeError> {
    let check = move |content| match file {
        FileId::Range(id) => {
            let table = open_range(&id, content)?;
            verify_range(&id, &table)?;
            Ok(Some(Arc::new(table.index().clone())))
        }
        FileId::Metarange(id) => Metarange::decode(&id, content).map(|_| None),
    };
    off_the_runtime(content.len(), move || check(content)).await
}
