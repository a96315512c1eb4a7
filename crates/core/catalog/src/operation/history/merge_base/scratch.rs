//! The files of trees that exist only while one merge or diff runs, such as a virtual base.
//!
//! They are held in memory, within a limit and the memory budget. Beyond that they go to the repository's storage, where nothing refers
//! to them. No commit may use a file that is only held here, so a merge reads through [`Scratch::reader`], which writes to the storage.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_resources::memory_budget::{Reservation, budget};
use braid_tree::{FileId, RangeStore, TreeError, TreeId};
use braid_types::{Code, Error};
use parking_lot::Mutex;

use crate::operation::held_files::{HeldFiles, TreeFile, overlay};

/// Temporary trees over the trees of a repository. Clones share them.
#[derive(Clone)]
pub struct Scratch {
    stored: Arc<dyn RangeStore>,
    held: Arc<Mutex<ScratchFiles>>,
    most_bytes: u64,
    /// Whether files may go to the storage.
    may_spill: bool,
}

#[derive(Default)]
struct ScratchFiles {
    files: HashMap<FileId, TreeFile>,
    bytes: u64,
    reservation: Option<Reservation>,
    /// Whether files go to the storage from now on.
    is_full: bool,
}

/// The reader or the writer of temporary trees.
struct ScratchStore {
    scratch: Scratch,
    /// Whether it holds what is written to it.
    is_holding: bool,
}

impl ScratchFiles {
    /// Holds a file, if there is room.
    fn add(&mut self, file: &TreeFile, most_bytes: u64) -> bool {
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
    pub fn reader(&self) -> Arc<dyn RangeStore> {
        match self.is_unused() {
            true => Arc::clone(&self.stored),
            false => overlay(Arc::new(ScratchStore { scratch: self.clone(), is_holding: false })),
        }
    }

    /// Returns the store that writes temporary trees.
    pub(crate) fn writer(&self) -> Arc<dyn RangeStore> {
        overlay(Arc::new(ScratchStore { scratch: self.clone(), is_holding: true }))
    }

    /// Frees the files that none of these trees has.
    pub(super) fn keep_only(&self, trees: &[TreeId]) {
        let mut held = self.held.lock();
        let mut waiting: Vec<FileId> = trees.iter().flatten().map(|tree| (*tree).into()).collect();
        let mut used = HashSet::new();
        while let Some(id) = waiting.pop() {
            if let Some(file) = held.files.get(&id)
                && used.insert(id)
                && let TreeFile::Metarange(_, _, decoded) = file
            {
                waiting.extend(decoded.files().map(|(child, _)| child));
            }
        }
        held.files.retain(|id, _| used.contains(id));
        held.bytes = held.files.values().map(TreeFile::memory_bytes).sum();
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

#[boxed]
impl HeldFiles for ScratchStore {
    fn stored(&self) -> &dyn RangeStore {
        &*self.scratch.stored
    }

    fn held(&self, id: FileId) -> Result<Option<TreeFile>, TreeError> {
        Ok(self.scratch.held.lock().files.get(&id).cloned())
    }

    async fn put(&self, file: TreeFile) -> Result<(), TreeError> {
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
