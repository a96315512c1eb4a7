//! The files of trees that exist only while one merge or diff runs, such as a virtual base.
//!
//! They are held in memory, within a limit and the memory budget. Beyond that they go to the repository's storage, where nothing refers
//! to them. No commit may use a file that is only held here, so a merge reads through [`Scratch::reader`], which writes to the storage.

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_memory_budget::{Reservation, budget};
use braid_tree::{
    DataBlock, FileId, Metarange, RangeStore, Table, TableIndex, TreeError, TreeId, open_range, range_blocks,
};
use braid_types::{Code, Error, MetarangeId, RangeId};
use bytes::Bytes;
use parking_lot::Mutex;

/// Temporary trees over the trees of a repository. Clones share them.
#[derive(Clone)]
pub(crate) struct Scratch {
    stored: Arc<dyn RangeStore>,
    held: Arc<Mutex<Held>>,
    most_bytes: u64,
    /// Whether files may go to the storage.
    may_spill: bool,
}

#[derive(Default)]
struct Held {
    files: HashMap<FileId, File>,
    bytes: u64,
    reservation: Option<Reservation>,
    /// Whether files go to the storage from now on.
    is_full: bool,
}

#[derive(Clone)]
enum File {
    Range(RangeId, Bytes),
    Metarange(MetarangeId, Bytes, Arc<Metarange>),
}

/// Reads held files before stored ones.
struct ScratchStore {
    scratch: Scratch,
    /// Whether it holds what is written to it.
    is_holding: bool,
}

impl File {
    fn id(&self) -> FileId {
        match self {
            Self::Range(id, _) => (*id).into(),
            Self::Metarange(id, ..) => (*id).into(),
        }
    }

    fn memory_bytes(&self) -> u64 {
        match self {
            Self::Range(_, bytes) => bytes.len() as u64,
            Self::Metarange(_, bytes, decoded) => (bytes.len() + decoded.memory_bytes()) as u64,
        }
    }

    async fn write(self, store: &dyn RangeStore) -> Result<(), TreeError> {
        match self {
            Self::Range(id, bytes) => store.put_range(&id, bytes).await,
            Self::Metarange(id, bytes, decoded) => store.put_metarange(&id, bytes, decoded).await,
        }
    }
}

impl Held {
    /// Holds a file, if there is room.
    fn add(&mut self, file: &File, most_bytes: u64) -> bool {
        if self.files.contains_key(&file.id()) {
            return true;
        }
        let bytes = self.bytes + file.memory_bytes();
        self.is_full = self.is_full || bytes > most_bytes || !self.reserve(bytes);
        if !self.is_full {
            self.files.insert(file.id(), file.clone());
            self.bytes = bytes;
        }
        !self.is_full
    }

    fn reserve(&mut self, bytes: u64) -> bool {
        let pool = &budget().streams;
        match &mut self.reservation {
            Some(reservation) => pool.grow(reservation, bytes).is_ok(),
            None => {
                self.reservation = pool.try_reserve(bytes);
                self.reservation.is_some()
            }
        }
    }
}

impl Scratch {
    pub(crate) fn new(stored: Arc<dyn RangeStore>, most_bytes: u64, may_spill: bool) -> Self {
        Self { stored, held: Arc::default(), most_bytes, may_spill }
    }

    /// Returns whether it has never been written to. Only then can workers read every tree that this process can.
    pub(crate) fn is_unused(&self) -> bool {
        let held = self.held.lock();
        held.files.is_empty() && !held.is_full
    }

    /// Returns the store that reads the temporary trees that exist now, and writes for good.
    pub(crate) fn reader(&self) -> Arc<dyn RangeStore> {
        match self.is_unused() {
            true => Arc::clone(&self.stored),
            false => Arc::new(ScratchStore { scratch: self.clone(), is_holding: false }),
        }
    }

    /// Returns the store that writes temporary trees.
    pub(crate) fn writer(&self) -> Arc<dyn RangeStore> {
        Arc::new(ScratchStore { scratch: self.clone(), is_holding: true })
    }

    /// Frees the files that none of these trees has.
    pub(super) fn keep_only(&self, trees: &[TreeId]) {
        let mut held = self.held.lock();
        let mut waiting: Vec<FileId> = trees.iter().flatten().map(|tree| (*tree).into()).collect();
        let mut used = HashSet::new();
        while let Some(id) = waiting.pop() {
            if let Some(file) = held.files.get(&id)
                && used.insert(id)
                && let File::Metarange(_, _, decoded) = file
            {
                waiting.extend(decoded.files().map(|(child, _)| child));
            }
        }
        held.files.retain(|id, _| used.contains(id));
        held.bytes = held.files.values().map(File::memory_bytes).sum();
    }

    fn file(&self, id: FileId) -> Option<File> {
        self.held.lock().files.get(&id).cloned()
    }

    fn range(&self, id: &RangeId) -> Option<Result<Table, TreeError>> {
        let File::Range(_, bytes) = self.file((*id).into())? else { return None };
        Some(open_range(id, bytes))
    }

    /// Moves all held files to the storage, so that a stored file refers only to stored ones.
    async fn spill(&self) -> Result<(), TreeError> {
        if !self.may_spill {
            let message = format!(
                "the merge bases need more than {} MiB to be combined, and this repository cannot be written: compare the refs \
                 with two dots",
                self.most_bytes >> 20
            );
            return Err(Error::new(Code::LimitExceeded, "merge bases", message).into());
        }
        let files: Vec<_> = self.held.lock().files.values().cloned().collect();
        for file in files {
            let id = file.id();
            file.write(&*self.stored).await?;
            self.held.lock().files.remove(&id);
        }
        Ok(())
    }
}

impl ScratchStore {
    async fn put(&self, file: File) -> Result<(), TreeError> {
        if self.is_holding {
            let is_held = self.scratch.held.lock().add(&file, self.scratch.most_bytes);
            if is_held {
                return Ok(());
            }
            self.scratch.spill().await?;
        }
        file.write(&*self.scratch.stored).await
    }
}

#[boxed]
impl RangeStore for ScratchStore {
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError> {
        match self.scratch.range(id) {
            Some(table) => table,
            None => self.scratch.stored.range(id).await,
        }
    }

    async fn index(&self, id: &RangeId) -> Result<Arc<TableIndex>, TreeError> {
        match self.scratch.range(id) {
            Some(table) => Ok(Arc::new(table?.index().clone())),
            None => self.scratch.stored.index(id).await,
        }
    }

    async fn blocks(
        &self,
        id: &RangeId,
        index: &Arc<TableIndex>,
        blocks: Range<usize>,
    ) -> Result<Vec<DataBlock>, TreeError> {
        match self.scratch.range(id) {
            Some(table) => range_blocks(id, &table?, blocks),
            None => self.scratch.stored.blocks(id, index, blocks).await,
        }
    }

    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        match self.scratch.file((*id).into()) {
            Some(File::Metarange(_, _, decoded)) => Ok(decoded),
            _ => self.scratch.stored.metarange(id).await,
        }
    }

    async fn prefetch(&self, id: &RangeId) -> Result<(), TreeError> {
        match self.scratch.file((*id).into()) {
            Some(_) => Ok(()),
            None => self.scratch.stored.prefetch(id).await,
        }
    }

    async fn file(&self, file: FileId) -> Result<Bytes, TreeError> {
        self.scratch.stored.file(file).await
    }

    async fn put_range(&self, id: &RangeId, file: Bytes) -> Result<(), TreeError> {
        self.put(File::Range(*id, file)).await
    }

    async fn put_metarange(
        &self,
        id: &MetarangeId,
        file: Bytes,
        decoded: Arc<Metarange>,
    ) -> Result<(), TreeError> {
        self.put(File::Metarange(*id, file, decoded)).await
    }
}
