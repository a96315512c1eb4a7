//! Finding the files that one side of a merge moved while the other changed them.
//!
//! Merged path by path, such a file would come back at its new path although the other side deleted it. So the new path is in doubt.
//! A file that the other side added to a moved directory stays where it is, because jobs that write there rely on that.
//!
//! A moved file keeps its address, so commits need not record moves. A search first asks whether the *mover* lacks anything that the
//! other side changed, which it can tell from the ranges that the merge reads anyway. Only then does it look for the new paths.

mod targets;

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_tree::{Difference, PathProbe, Side, Span, TreeId};
use braid_types::Result;
use braid_types::partition::{Rewrite, is_data_file, parent_of};
use bytes::Bytes;

use self::targets::Origin;
use super::Doubts;
use crate::operation::merge::scan::changed_ranges::{Reading, directories_of, end_of, meets};
use crate::operation::merge::sides::MergeSite;
use crate::ports::table_merge::Trees;

/// Number of paths that are looked for together, and of removed files that are. Both bound memory.
const PROBED_PATHS: usize = 1 << 14;
const SOUGHT_FILES: usize = 1 << 18;
/// The memory that following one removed file takes, beyond its old and its new path.
const SOUGHT_FILE_BYTES: usize = 512;
/// Maximum number of directories whose new names are looked for at once.
const SOUGHT_DIRECTORIES: usize = 1_000;

/// A file that one side added to a directory which the other side moved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LeftBehind {
    /// The file. The directory may have more of them.
    pub(crate) path: String,
    /// The directory in which it stays.
    pub(crate) directory: String,
    /// Where the directory's other files are now. Empty for the top of the repository.
    pub(crate) moved_to: String,
}

/// What moves mean for a merge.
#[derive(Debug, Default)]
pub(crate) struct Moves {
    /// By their new paths.
    pub(super) doubts: Doubts,
    pub(super) left_behind: Vec<LeftBehind>,
    /// The directories from which both sides have removed the same data file.
    pub(super) removed_by_both: BTreeMap<String, Rewrite>,
}

/// The search for the moves of one side, which is given the changes of the other.
pub(crate) struct MoveSearch<'a> {
    site: MergeSite<'a>,
    trees: Trees,
    reading: &'a Reading,
    mover: Side,
    /// Where the mover has changes.
    spans: &'a [Span],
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

impl<'a> MoveSearch<'a> {
    /// Begins a search that is to be given the source's changes, at least those where the destination has some too.
    pub(crate) fn new(site: MergeSite<'a>, trees: Trees, reading: &'a Reading) -> Self {
        Self {
            site,
            trees,
            reading,
            mover: Side::Dest,
            spans: if site.is_base || reading.only_deletes { &[] } else { reading.changed.spans(Side::Dest) },
            files: Vec::new(),
            directories: BTreeMap::new(),
            removed: Vec::new(),
            emptied: BTreeMap::new(),
            has_met_removal: false,
            found: Moves::default(),
        }
    }

    /// Takes the next change of the other side. They come in order.
    pub(crate) async fn add(&mut self, change: &Difference) -> Result<()> {
        match &change.left {
            None => self.note_addition(&change.key),
            Some(old) if meets(self.spans, &change.key, &change.key) => {
                self.has_met_removal |= change.right.is_none();
                self.files.extend(Origin::of(self.site, old, change.right.is_none()));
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
            if meets(self.spans, &directory, &end_of(&directory)) {
                self.directories.insert(directory, path.clone());
            }
        }
    }

    fn probe(&self, tree: TreeId) -> PathProbe {
        PathProbe::new(self.site.ranges, &self.site.context.merge_pool, tree)
    }
}

#[boxed]
impl MoveSearch<'_> {
    /// Ends the search for the destination's moves, and adds those of the source.
    pub(crate) async fn finish(&mut self) -> Result<Moves> {
        self.finish_side().await?;
        let (site, reading) = (self.site, self.reading);
        (self.mover, self.spans) = (Side::Source, reading.changed.spans(Side::Source));
        if self.has_met_removal {
            self.admit_whole_diffs().await?;
            for (from, until) in reading.runs(Side::Dest) {
                let mut diff =
                    site.changes(self.trees.base, self.trees.destination).between(from, Some(until));
                while let Some(change) = site.erased().next_change(&mut diff).await? {
                    self.add(&change).await?;
                }
            }
        }
        self.finish_side().await?;
        Ok(std::mem::take(&mut self.found))
    }

    /// Following a move reads all changes of a side, also where the other has none.
    async fn admit_whole_diffs(&mut self) -> Result<()> {
        // A large merge holds too much to wait again, and has most of that memory already.
        if self.site.memory.is_large() {
            return Ok(());
        }
        let changed = &self.reading.changed;
        self.site.memory.admit(changed.count(), changed.all_bytes()).await
    }

    async fn finish_side(&mut self) -> Result<()> {
        // A file that is added after the last of a moved directory can begin a range that the mover has left alone.
        for (first, last) in &self.reading.changed.of_side(self.mover.other())[1] {
            if !meets(self.spans, first, last) {
                self.note_addition(first);
                self.note_addition(last);
            }
        }
        self.ask_mover().await?;
        self.find_targets().await
    }

    /// Keeps those of the waiting files and directories that the base has and the mover lacks.
    async fn ask_mover(&mut self) -> Result<()> {
        let mover = self.trees.of(self.mover);
        let files = std::mem::take(&mut self.files);
        let paths: Vec<_> = files.iter().map(|file| file.path.clone()).collect();
        let has_files = self.probe(mover).has(&paths).await?;
        for (file, _) in files.into_iter().zip(has_files).filter(|(_, has)| !has) {
            let (path, known) = (String::from_utf8_lossy(&file.path), &mut self.found.removed_by_both);
            if file.is_removed && is_data_file(&path) {
                self.site.memory.keep(usize::from(!known.contains_key(parent_of(&path))), path.len())?;
                known.entry(parent_of(&path).to_owned()).or_default().add_shared_removal(&path);
            }
            self.removed.push(file);
        }
        let directories = std::mem::take(&mut self.directories);
        let lacking = self.select(mover, directories.keys().cloned().collect(), false).await?;
        for directory in self.select(self.trees.base, lacking, true).await? {
            if self.emptied.len() < SOUGHT_DIRECTORIES {
                let added = directories[&directory].clone();
                self.emptied.entry(directory).or_insert(Some(added));
            }
        }
        let bytes: usize = self.removed.iter().map(|file| SOUGHT_FILE_BYTES + 2 * file.path.len()).sum();
        if self.removed.len() >= SOUGHT_FILES || bytes as u64 >= self.site.memory.batch_bytes() {
            self.find_targets().await?;
        }
        Ok(())
    }

    /// Returns those of the ascending paths that a tree has, or those that it lacks.
    async fn select(&mut self, tree: TreeId, paths: Vec<Bytes>, has: bool) -> Result<Vec<Bytes>> {
        let found = self.probe(tree).has(&paths).await?;
        Ok(paths.into_iter().zip(found).filter(|(_, found)| *found == has).map(|(path, _)| path).collect())
    }
}
