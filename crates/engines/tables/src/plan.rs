//! Which files a merge adds to a table and removes from it, in any format.
//!
//! Each side is compared with the merge base as a set of files. Compactions are then taken out of those differences, so that the
//! same rows have the same file names on both sides, even after a squash or a cherry-pick. What remains is *appended* if a side's
//! history says so, and otherwise counts as *overwritten*. Missing history can therefore cause a conflict, but no wrong rows.

mod compactions;
mod copies;
mod history;
mod partitions;
mod steps;

#[cfg(test)]
mod tests;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use braid_types::Result;

pub(crate) use self::history::{Divergence, Operation, OperationKind};
use self::history::{History, RowChanges};
pub(crate) use self::partitions::{Partition, Partitions};
use crate::error::conflict;

/// Names the rows of a data file, or the deletes of a delete file. It begins with the file's path.
pub(crate) type FileId = Arc<str>;

/// Has 1 for each file that is added, and -1 for each that is removed.
pub(crate) type FileChanges = BTreeMap<FileId, i32>;

/// The memory that planning takes for each file, beside its id and what its format keeps of it.
pub(crate) const PLANNING_BYTES: usize = 200;

/// What a format knows about the files of a merge.
pub(crate) trait Describe: Sync {
    fn partition(&self, file: &str) -> Partition;

    /// Returns whether it deletes rows of other files.
    fn is_delete_file(&self, file: &str) -> bool;

    /// Returns those of some new files that a delete file among them may apply to.
    fn with_deletes<'f>(&self, _files: &[&'f FileId]) -> Vec<&'f FileId> {
        Vec::new()
    }

    /// Returns what is equal for all copies of one object, if it is such a copy.
    fn origin<'f>(&self, _file: &'f str) -> Option<&'f str> {
        None
    }
}

/// How a table is merged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MergeOptions {
    /// Whether both sides may have changed it.
    pub may_combine: bool,
    /// Whether the merge undoes changes, as a revert does. Files that the source lacks were then not vacuumed.
    pub is_undoing: bool,
    /// Whether the sides share changes that the base lacks, as they do after a cherry-pick; `None` if that is not known.
    pub shares_changes: Option<bool>,
}

/// Which changes of the other side an overwrite tolerates in its partitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Isolation {
    /// None.
    Serializable,
    /// Appends, which count as having come after it.
    WriteSerializable,
}

/// The changes of the source that the destination lacks.
pub(crate) struct Plan<'a> {
    ours: &'a Divergence,
    theirs: &'a Divergence,
    history: History<'a>,
    options: MergeOptions,
    /// How the files of the destination and of the source differ from the base, once that has the changes which they share.
    differences: [FileChanges; 2],
    /// Whether the base has got such changes.
    has_moved_base: bool,
    /// The indexes of the destination's compactions that are undone, because the source changes their inputs.
    undone: Vec<usize>,
    /// The source's new files of which it may have deleted rows again. They arrive together with those deletes.
    with_deletes: HashSet<FileId>,
    /// What only the destination did, and what only the source did.
    kept: RowChanges,
    carried: RowChanges,
    /// What happens to the destination's files in all.
    pub(crate) result: FileChanges,
}

impl MergeOptions {
    /// Refuses a table that both sides changed, unless combining was asked for.
    pub(crate) fn allow_combining(self) -> Result<()> {
        match self.may_combine {
            true => Ok(()),
            false => Err(conflict(
                "changes of both sides are combined only if the merge or the repository asks for it (--tables combine)",
            )),
        }
    }
}

/// Returns the value of the side that changed it; `None` if both did, in different ways.
pub(crate) fn three_way<T: PartialEq>([base, ours, theirs]: [T; 3]) -> Option<T> {
    if theirs == base || theirs == ours { Some(ours) } else { (ours == base).then_some(theirs) }
}

/// Merges maps key by key. `what` names their entries in an error.
pub(crate) fn merge_maps<T: PartialEq + Clone>(
    maps: [&BTreeMap<String, T>; 3],
    what: &str,
) -> Result<BTreeMap<String, T>> {
    let mut merged = BTreeMap::new();
    for key in maps.into_iter().flat_map(BTreeMap::keys).collect::<BTreeSet<_>>() {
        let value = three_way(maps.map(|map| map.get(key)))
            .ok_or_else(|| conflict(format_args!("both sides changed its {what} '{key}'")))?;
        merged.extend(value.map(|value| (key.clone(), value.clone())));
    }
    Ok(merged)
}

/// Adds `count` to each of these files.
pub(crate) fn add_to<'a>(changes: &mut FileChanges, files: impl IntoIterator<Item = &'a FileId>, count: i32) {
    for file in files {
        match changes.get(file).unwrap_or(&0).saturating_add(count) {
            0 => changes.remove(file),
            sum => changes.insert(Arc::clone(file), sum),
        };
    }
}

/// Returns the files that changes add.
pub(crate) fn added(changes: &FileChanges) -> impl Iterator<Item = &FileId> {
    changes.iter().filter(|(_, count)| **count > 0).map(|(file, _)| file)
}

impl<'a> Plan<'a> {
    /// Plans a merge from how the destination and the source differ from the base.
    pub(crate) fn new(
        [ours, theirs]: [&'a Divergence; 2],
        files: &dyn Describe,
        options: MergeOptions,
        isolation: Isolation,
    ) -> Result<Self> {
        let mut plan = Self {
            ours,
            theirs,
            history: History::new(&[ours, theirs], files),
            options,
            differences: [ours.files.clone(), theirs.files.clone()],
            has_moved_base: false,
            undone: Vec::new(),
            with_deletes: HashSet::new(),
            kept: RowChanges::default(),
            carried: RowChanges::default(),
            result: FileChanges::new(),
        };
        let mut common = plan.separate();
        if plan.move_base() {
            common = plan.separate();
        }
        if plan.differences.iter().all(|side| !side.is_empty()) {
            plan.check_overwrites(&common, files, isolation)?;
            plan.check_delete_files(files)?;
        }
        plan.check_deleted_rows(files)?;
        plan.check_withdrawn_rows(files)?;
        plan.check_histories()?;
        plan.check_unknown_files(files)?;
        if plan.combines_after_all() {
            options.allow_combining()?;
        }
        plan.leave_out_second_copies(files);
        let new_files: Vec<_> = added(&plan.carried.files).collect();
        plan.with_deletes = files.with_deletes(&new_files).into_iter().cloned().collect();
        plan.undo_blocking_compactions();
        plan.sum_up();
        let restored = plan.restored_files();
        let is_possible = |file: &FileId, count: i32| match plan.has(file) {
            true => count == -1,
            false => count == 1 && (plan.differences[1].get(file) == Some(&1) || restored.contains(file)),
        };
        match plan.result.iter().find(|(file, count)| !is_possible(file, **count)) {
            Some((file, _)) => Err(conflict(format_args!(
                "the source removes or rewrites '{file}', which the destination has compacted or removed"
            ))),
            None => Ok(plan),
        }
    }

    /// Finds what only one side did. Returns the changes of rows that both made.
    fn separate(&mut self) -> FileChanges {
        self.kept = self.history.row_changes(&self.differences[0]);
        self.carried = self.history.row_changes(&self.differences[1]);
        self.kept.take_common(&mut self.carried)
    }

    fn sum_up(&mut self) {
        self.result = self.carried.files.clone();
        for (index, count) in &self.carried.compactions {
            self.history.compactions[*index].apply(&mut self.result, *count);
        }
    }

    /// Returns whether it has no steps.
    pub(crate) fn is_empty(&self) -> bool {
        self.carried.files.is_empty() && self.carried.compactions.is_empty()
    }

    /// Returns whether both sides changed rows, although the source may have the files of the base again.
    pub(crate) fn combines_after_all(&self) -> bool {
        self.has_moved_base && !self.differences[0].is_empty()
    }

    /// Returns the files with rows that only the destination has added, and those that only the source has.
    pub(crate) fn new_rows(&self) -> [Vec<&FileId>; 2] {
        [&self.kept, &self.carried].map(|side| added(&side.files).collect())
    }

    /// Returns whether a file is known to have only rows that a writer appended.
    pub(crate) fn is_appended(&self, file: &str) -> bool {
        self.history.is_appended(file)
    }

    /// Returns whether the destination has a file. One that is in neither difference came and went on one side.
    fn has(&self, file: &str) -> bool {
        match self.differences[0].get(file) {
            Some(count) => *count > 0,
            None => self.differences[1].get(file).is_some_and(|count| *count < 0),
        }
    }

    /// An overwrite depends on the rows that its partitions had, so the other side must have left those alone.
    fn check_overwrites(
        &self,
        common: &FileChanges,
        files: &dyn Describe,
        isolation: Isolation,
    ) -> Result<()> {
        // Where the sides may share changes, an overwritten file can have the very rows that the other side appends.
        let tolerates_appends =
            isolation == Isolation::WriteSerializable && self.options.shares_changes == Some(false);
        let is_overwritten = |file: &&FileId| !self.is_appended(file);
        let removed_twice = || common.iter().filter(|(_, count)| **count < 0).map(|(file, _)| file);
        let sides =
            [("the source", &self.carried, &self.kept), ("the destination", &self.kept, &self.carried)];
        for (name, side, other) in sides {
            let mut overwritten = side.files.keys().filter(is_overwritten).peekable();
            if overwritten.peek().is_none() {
                continue;
            }
            let changed = Partitions::of(other.files.keys().chain(removed_twice()), files);
            let rewrites = other.files.iter().filter(|(file, count)| **count < 0 || !self.is_appended(file));
            let rewritten = Partitions::of(rewrites.map(|(file, _)| file).chain(removed_twice()), files);
            let is_disputed = |file: &&FileId| match tolerates_appends && self.history.knows(file) {
                true => rewritten.overlaps(&files.partition(file)),
                false => changed.overlaps(&files.partition(file)),
            };
            if let Some(file) = overwritten.find(is_disputed) {
                return Err(conflict(match self.history.knows(file) {
                    true => format!(
                        "{name} deleted or overwrote rows in a partition that the other side changed too ('{file}')"
                    ),
                    false => format!(
                        "both sides changed the partition of '{file}', and the history of {name} does not show \
                         that this file was only appended or compacted"
                    ),
                }));
            }
        }
        // If a writer removed it and both added the same files, it is one overwrite that was merged before. Otherwise, it may be a
        // compaction that was undone, and another file that one side added may have some of its rows.
        let by_writers =
            self.ours.own.iter().chain(&self.theirs.own).filter(|operation| !operation.is_merged);
        let deleted_by_writer = self.history.deleted_by(by_writers);
        let shared = Partitions::of(added(common).filter(is_overwritten), files);
        let others = || self.kept.files.keys().chain(self.carried.files.keys());
        // Overwrites of a whole table, and updates that move rows, also write to other partitions.
        let may_have_moved = !self.kept.files.is_empty() && !self.carried.files.is_empty()
            || others().any(|file| is_overwritten(&file));
        let changed = LazyCell::new(|| Partitions::of(others(), files));
        let is_disputed = |file: &&FileId| {
            let partition = files.partition(file);
            let is_one_overwrite = shared.overlaps(&partition) && deleted_by_writer.contains(&***file);
            !is_one_overwrite && (may_have_moved || changed.overlaps(&partition))
        };
        match removed_twice().filter(is_overwritten).find(is_disputed) {
            Some(file) => Err(conflict(format_args!("both sides deleted or overwrote rows of '{file}'"))),
            None => Ok(()),
        }
    }

    /// A compaction of delete files is right only for the data files that its partition had.
    fn check_delete_files(&self, files: &dyn Describe) -> Result<()> {
        let [ours, theirs] = [&self.kept, &self.carried].map(|side| -> Vec<_> {
            side.compactions.keys().flat_map(|index| self.history.compactions[*index].files()).collect()
        });
        for (side, other) in [(&ours, &theirs), (&theirs, &ours)] {
            let deletes =
                Partitions::of(side.iter().copied().filter(|file| files.is_delete_file(file)), files);
            if let Some(file) = other.iter().find(|file| deletes.overlaps(&files.partition(file))) {
                return Err(conflict(format_args!("both sides compacted the partition of '{file}'")));
            }
        }
        Ok(())
    }
}
