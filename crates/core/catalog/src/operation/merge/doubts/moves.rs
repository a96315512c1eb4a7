//! Finding the files that one side of a merge moved while the other changed them.
//!
//! Merged path by path, such a file would come back at its new path although the other side deleted it. So the new path is in doubt.
//! A file that the other side added to a moved directory stays where it is, because jobs that write there rely on that.
//!
//! A moved file keeps its address, so commits need not record moves. A search first asks whether the *mover* lacks anything that the
//! other side changed, which it can tell from the ranges that the merge reads anyway. Only then does it look for the new paths.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Cursor, Difference, PathProbe, Record, Side, Span, TreeCursor, TreeId, Wanted};
use braid_types::partition::{Rewrite, is_data_file, parent_of};
use braid_types::{Result, inline};
use bytes::Bytes;

use super::Doubts;
use crate::operation::merge::doubts::Doubt;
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
    /// The files and directories that the mover lacks. A directory may have no added file, if it is around a removed one.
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

// Where the files and directories that a side lacks have gone.

/// Number of a directory's first files that are followed to find its new name.
const SAMPLES: u64 = 16;

/// A file of the base.
#[derive(Debug, Clone)]
struct Origin {
    path: Bytes,
    /// A hash of what a move leaves as it is.
    data: u64,
    /// Whether the side that did not move it has nothing at its path.
    is_removed: bool,
}

/// The new path of a file.
#[derive(Debug, Clone)]
struct Target {
    path: Bytes,
    /// Whether the base has nothing there.
    is_new: bool,
}

impl Origin {
    /// Returns `None` for what cannot be followed: markers of directories, empty inline files, and disputed paths.
    fn of(site: MergeSite<'_>, record: &Record, is_removed: bool) -> Option<Self> {
        Some(Self { data: data_of(site, record)?, path: Bytes::copy_from_slice(&record.key), is_removed })
    }

    /// Orders by data, and then so that paths with the same ending are neighbours.
    fn compare(&self, data: u64, path: &[u8]) -> Ordering {
        self.data.cmp(&data).then_with(|| self.path.iter().rev().cmp(path.iter().rev()))
    }
}

/// Merge bases may have equal content at different addresses, and a virtual base has only one of those. So it goes by content.
fn data_of(site: MergeSite<'_>, record: &Record) -> Option<u64> {
    let entry = record.entry_view().ok().filter(|_| !record.key.ends_with(b"/"))?;
    // The address of an inline file is its data, and empty files are alike without being related.
    if entry.size == 0 && inline::data(entry.address).is_some() {
        return None;
    }
    let mut hasher = DefaultHasher::new();
    (if site.has_virtual_base && entry.size > 0 { "" } else { entry.address }, entry.checksum)
        .hash(&mut hasher);
    Some(hasher.finish())
}

fn common_ending(left: &[u8], right: &[u8]) -> usize {
    left.iter().rev().zip(right.iter().rev()).take_while(|(left, right)| left == right).count()
}

/// Returns the new name of a directory, if most of its samples went there and kept their places in it. One file proves little,
/// because jobs copy a schema or a marker from one directory to the next.
fn new_name(
    directory: &Bytes,
    samples: &BTreeSet<Bytes>,
    targets: &BTreeMap<Bytes, Target>,
) -> Option<Bytes> {
    let name_by = |from: &Bytes| {
        let to = &targets.get(from)?.path;
        let name = to.strip_suffix(&from[directory.len()..])?;
        (name.is_empty() || name.ends_with(b"/")).then(|| to.slice(..name.len()))
    };
    let own = samples.range(directory.clone()..end_of(directory)).take(SAMPLES as usize);
    let names: Vec<_> = own.map(name_by).collect();
    let has_majority =
        |name: &&Option<Bytes>| 2 * names.iter().filter(|other| other == name).count() > names.len();
    names.iter().find(has_majority)?.clone()
}

/// Returns the path that the innermost moved directory around a file gives it.
fn path_in_moved(path: &Bytes, moved: &BTreeMap<Bytes, Bytes>) -> Option<Bytes> {
    let mut around = directories_of(path).rev();
    around.find_map(|directory| Some([moved.get(&directory)?, &path[directory.len()..]].concat().into()))
}

fn text(path: &[u8]) -> String {
    String::from_utf8_lossy(path).into_owned()
}

#[boxed]
impl MoveSearch<'_> {
    /// Follows the removed files and the emptied directories that were found so far.
    async fn find_targets(&mut self) -> Result<()> {
        let removed = std::mem::take(&mut self.removed);
        let mut emptied = std::mem::take(&mut self.emptied);
        if removed.is_empty() && emptied.is_empty() {
            return Ok(());
        }
        self.admit_whole_diffs().await?;
        let around: BTreeSet<_> = removed.iter().flat_map(|file| directories_of(&file.path)).collect();
        let lacking = self.select(self.trees.of(self.mover), around.into_iter().collect(), false).await?;
        for directory in lacking.into_iter().take(SOUGHT_DIRECTORIES) {
            emptied.entry(directory).or_insert(None);
        }
        let mut sought = self.samples(&emptied).await?;
        let samples = sought.iter().map(|file| file.path.clone()).collect();
        sought.extend(removed.iter().cloned());
        let targets = self.targets(sought, &emptied).await?;
        let named = |directory: &Bytes| Some((directory.clone(), new_name(directory, &samples, &targets)?));
        let moved: BTreeMap<_, _> = emptied.keys().filter_map(named).collect();
        for (directory, moved_to) in &moved {
            let is_outermost =
                directories_of(directory).rev().skip(1).all(|outer| !moved.contains_key(&outer));
            if let Some(added) = emptied[directory].as_ref().filter(|_| is_outermost) {
                let file =
                    LeftBehind { path: text(added), directory: text(directory), moved_to: text(moved_to) };
                self.found.left_behind.push(file);
            }
        }
        let path_bytes = removed.iter().map(|file| file.path.len()).sum::<usize>() / removed.len().max(1);
        let known = self.found.doubts.len();
        self.note_doubts(removed, &targets, &moved).await?;
        // Each has an old and a new path.
        self.site.memory.keep(2 * (self.found.doubts.len() - known), path_bytes)
    }

    /// Returns the first files that the base has in each directory.
    async fn samples(&mut self, directories: &BTreeMap<Bytes, Option<Bytes>>) -> Result<Vec<Origin>> {
        let mut cursor = TreeCursor::new(Arc::clone(self.site.ranges), self.trees.base);
        let mut samples = Vec::new();
        for directory in directories.keys() {
            cursor.expect(Wanted { end: Some(end_of(directory)), most: Some(SAMPLES), ..Wanted::default() });
            cursor.seek(directory).await?;
            for _ in 0..SAMPLES {
                let Some(record) = cursor.next().await?.filter(|record| record.key.starts_with(directory))
                else {
                    break;
                };
                samples.extend(Origin::of(self.site, &record, false));
            }
        }
        Ok(samples)
    }

    /// Returns the new paths of files, by their old ones. Among several with a file's data, the one that ends most like it counts.
    async fn targets(
        &mut self,
        mut sought: Vec<Origin>,
        emptied: &BTreeMap<Bytes, Option<Bytes>>,
    ) -> Result<BTreeMap<Bytes, Target>> {
        sought.sort_by(|left, right| left.compare(right.data, &right.path));
        sought.dedup_by(|left, right| left.path == right.path);
        let mut targets = BTreeMap::<Bytes, Target>::new();
        let mut diff = self.site.diff(self.trees.base, self.trees.of(self.mover));
        while let Some(change) = diff.next().await? {
            let Some(new) = &change.right else {
                if let Some(directory) =
                    directories_of(&change.key).find(|around| emptied.contains_key(around))
                {
                    diff.seek(&end_of(directory));
                }
                continue;
            };
            let old_data = change.left.as_ref().and_then(|old| data_of(self.site, old));
            let Some(data) = data_of(self.site, new).filter(|data| Some(*data) != old_data) else { continue };
            let place = sought.partition_point(|file| file.compare(data, &change.key).is_lt());
            let neighbours = &sought[place.saturating_sub(1)..sought.len().min(place + 1)];
            for file in neighbours.iter().filter(|file| file.data == data) {
                let best = targets.get(&file.path).map(|best| common_ending(&file.path, &best.path));
                if best < Some(common_ending(&file.path, &change.key)) {
                    let path = Bytes::copy_from_slice(&change.key);
                    targets.insert(file.path.clone(), Target { path, is_new: change.left.is_none() });
                }
            }
        }
        Ok(targets)
    }

    /// Notes the new paths of the removed files. One that the mover has rewritten since is known by the move of its directory.
    async fn note_doubts(
        &mut self,
        removed: Vec<Origin>,
        targets: &BTreeMap<Bytes, Target>,
        moved: &BTreeMap<Bytes, Bytes>,
    ) -> Result<()> {
        let mut at_new_paths = BTreeMap::new();
        for Origin { path, is_removed, .. } in removed {
            let inferred = || Some(Target { path: path_in_moved(&path, moved)?, is_new: true });
            let Some(target) = targets.get(&path).cloned().or_else(inferred) else { continue };
            let moves = if target.is_new { &mut at_new_paths } else { &mut self.found.doubts };
            moves.insert(target.path, Doubt::Move { from: path, mover: self.mover, is_removed });
        }
        let paths =
            self.select(self.trees.of(self.mover), at_new_paths.keys().cloned().collect(), true).await?;
        let paths = self.select(self.trees.base, paths, false).await?;
        // Where the other side has a file too, comparing the two is enough.
        for path in self.select(self.trees.of(self.mover.other()), paths, false).await? {
            self.found.doubts.extend(at_new_paths.remove_entry(&path));
        }
        Ok(())
    }
}
