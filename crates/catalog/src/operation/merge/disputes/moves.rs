//! Finding the files that one side of a merge moved while the other changed them.
//!
//! Merged path by path, such a file would come back at its new path although the other side deleted it. So the new path is disputed.
//! A file that the other side added to a moved directory stays where it is, because jobs that write there rely on that.
//!
//! A moved file keeps its address, so commits need not record moves. A search first asks whether the *mover* lacks anything that the
//! other side changed, which it can tell from the ranges that the merge reads anyway. Only then does it look for the new paths.

mod targets;

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Diff, Difference, PathProbe, Pool, RangeStore, Side, TreeId, key_after};
use braid_types::Result;
use bytes::Bytes;

use self::targets::Origin;
use super::erased_data::ErasedRecords;
use crate::context::merge_memory::MergeMemory;
use crate::operation::merge::scan::changed_ranges::{
    ChangedRanges, Span, directories_of, end_of, joined, meets,
};

/// Number of paths that are looked for together, and of removed files that are. Both bound memory.
const PROBED_PATHS: usize = 1 << 14;
const SOUGHT_FILES: usize = 1 << 18;
/// The memory that following one removed file takes, beyond its old and its new path.
const SOUGHT_FILE_BYTES: usize = 512;
/// Maximum number of directories whose new names are looked for at once.
const SOUGHT_DIRECTORIES: usize = 1_000;

/// A move of a file that the other side changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Move {
    pub(crate) from: Bytes,
    pub(crate) mover: Side,
    /// Whether the other side has nothing at `from`.
    pub(crate) is_removed: bool,
}

/// A file that one side added to a directory which the other side moved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeftBehind {
    /// The file. The directory may have more of them.
    pub path: String,
    /// The directory in which it stays.
    pub directory: String,
    /// Where the directory's other files are now. Empty for the top of the repository.
    pub moved_to: String,
}

/// What moves mean for a merge.
#[derive(Debug, Default)]
pub(crate) struct Moves {
    /// By their new paths.
    pub(crate) disputed: BTreeMap<Bytes, Move>,
    pub(crate) left_behind: Vec<LeftBehind>,
}

/// The search for the moves of one side, which is given the changes of the other.
pub(crate) struct MoveSearch {
    ranges: Arc<dyn RangeStore>,
    pool: Pool,
    /// The base, the destination and the source.
    trees: [TreeId; 3],
    changed: Arc<ChangedRanges>,
    memory: Arc<MergeMemory>,
    erased: ErasedRecords,
    mover: Side,
    /// Where the mover has changes.
    spans: Vec<Span>,
    /// The files that the other side changed, and the directories to which it added one, until the mover is asked for them.
    files: Vec<Origin>,
    directories: BTreeMap<Bytes, Bytes>,
    /// Those that the mover lacks. A directory may have no added file, if it is around a removed one.
    removed: Vec<Origin>,
    emptied: BTreeMap<Bytes, Option<Bytes>>,
    /// Whether the other side has removed a file where the mover has changes.
    has_met_removal: bool,
    found: Moves,
}

fn other(side: Side) -> Side {
    match side {
        Side::Source => Side::Dest,
        Side::Dest => Side::Source,
    }
}

impl MoveSearch {
    /// Begins a search that is to be given the source's changes, at least those where the destination has some too.
    pub(crate) fn new(
        ranges: &Arc<dyn RangeStore>,
        pool: &Pool,
        trees: [TreeId; 3],
        changed: &Arc<ChangedRanges>,
        memory: &Arc<MergeMemory>,
        erased: ErasedRecords,
    ) -> Self {
        Self {
            ranges: Arc::clone(ranges),
            pool: pool.clone(),
            trees,
            changed: Arc::clone(changed),
            memory: Arc::clone(memory),
            erased,
            mover: Side::Dest,
            spans: joined(changed.of(Side::Dest).concat()),
            files: Vec::new(),
            directories: BTreeMap::new(),
            removed: Vec::new(),
            emptied: BTreeMap::new(),
            has_met_removal: false,
            found: Moves::default(),
        }
    }

    /// Returns the changes of the other side. They have relocations if one of those may have replaced erased data.
    pub(crate) fn changes(&self) -> Diff {
        let diff = if self.erased.is_empty() { Diff::new } else { Diff::with_relocations };
        diff(Arc::clone(&self.ranges), &self.pool, self.trees[0], self.tree(other(self.mover)))
    }

    /// Takes the next of those [changes](Self::changes). They come in order.
    pub(crate) async fn add(&mut self, change: &Difference) -> Result<()> {
        if change.is_relocation() && !self.erased.is_restored(change.left.as_ref(), change.right.as_ref()) {
            return Ok(());
        }
        match &change.left {
            None => self.note_addition(&change.key),
            Some(old) if meets(&self.spans, &change.key, &change.key) => {
                self.has_met_removal |= change.right.is_none();
                self.files.extend(Origin::of(old, change.right.is_none()));
            }
            Some(_) => {}
        }
        if self.files.len() + self.directories.len() >= PROBED_PATHS {
            self.ask_mover().await?;
        }
        Ok(())
    }

    fn note_addition(&mut self, path: &Bytes) {
        if self.spans.is_empty() {
            return;
        }
        for directory in directories_of(path).rev() {
            if self.directories.contains_key(&directory) {
                break;
            }
            if meets(&self.spans, &directory, &end_of(&directory)) {
                self.directories.insert(directory, path.clone());
            }
        }
    }

    fn tree(&self, side: Side) -> TreeId {
        match side {
            Side::Dest => self.trees[1],
            Side::Source => self.trees[2],
        }
    }
}

#[boxed]
impl MoveSearch {
    /// Reads the other side's changes, for a caller that has no other use for them.
    pub(crate) async fn scan(&mut self) -> Result<()> {
        let side = other(self.mover);
        for (first, last) in joined(self.changed.of(side).concat()) {
            if meets(&self.spans, &first, &last) {
                let mut diff = self.changes().between(first, Some(key_after(&last)));
                while let Some(change) = diff.next().await? {
                    self.add(&change).await?;
                }
            }
        }
        Ok(())
    }

    /// Ends the search for the destination's moves, and adds those of the source.
    pub(crate) async fn finish(&mut self) -> Result<Moves> {
        self.finish_side().await?;
        self.mover = Side::Source;
        self.spans = joined(self.changed.of(Side::Source).concat());
        if self.has_met_removal {
            self.admit_whole_diffs().await?;
            self.scan().await?;
        }
        self.finish_side().await?;
        Ok(std::mem::take(&mut self.found))
    }

    /// Following a move reads all changes of a side, also where the other has none.
    async fn admit_whole_diffs(&mut self) -> Result<()> {
        // A large merge holds too much to wait again, and has most of that memory already.
        if self.memory.is_large() {
            return Ok(());
        }
        self.memory.admit(self.changed.count(), self.changed.all_bytes()).await
    }

    async fn finish_side(&mut self) -> Result<()> {
        // A file that is added after the last of a moved directory can begin a range that the mover has left alone.
        let changed = Arc::clone(&self.changed);
        for (first, last) in &changed.of(other(self.mover))[1] {
            if !meets(&self.spans, first, last) {
                self.note_addition(first);
                self.note_addition(last);
            }
        }
        self.ask_mover().await?;
        self.find_targets().await
    }

    /// Keeps those of the waiting files and directories that the base has and the mover lacks.
    async fn ask_mover(&mut self) -> Result<()> {
        let mover = self.tree(self.mover);
        let files = std::mem::take(&mut self.files);
        let paths: Vec<_> = files.iter().map(|file| file.path.clone()).collect();
        let has_files = PathProbe::new(&self.ranges, &self.pool, mover).has(&paths).await?;
        self.removed.extend(files.into_iter().zip(has_files).filter(|(_, has)| !has).map(|(file, _)| file));
        let directories = std::mem::take(&mut self.directories);
        let lacking = self.select(mover, directories.keys().cloned().collect(), false).await?;
        for directory in self.select(self.trees[0], lacking, true).await? {
            if self.emptied.len() < SOUGHT_DIRECTORIES {
                let added = directories[&directory].clone();
                self.emptied.entry(directory).or_insert(Some(added));
            }
        }
        let bytes: usize = self.removed.iter().map(|file| SOUGHT_FILE_BYTES + 2 * file.path.len()).sum();
        if self.removed.len() >= SOUGHT_FILES || bytes as u64 >= self.memory.batch_bytes() {
            self.find_targets().await?;
        }
        Ok(())
    }

    /// Returns those of the ascending paths that a tree has, or those that it lacks.
    async fn select(&mut self, tree: TreeId, paths: Vec<Bytes>, has: bool) -> Result<Vec<Bytes>> {
        let found = PathProbe::new(&self.ranges, &self.pool, tree).has(&paths).await?;
        Ok(paths.into_iter().zip(found).filter(|(_, found)| *found == has).map(|(path, _)| path).collect())
    }
}
