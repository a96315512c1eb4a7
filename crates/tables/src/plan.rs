//! Which files a merge adds to a table and removes from it, in any format.
//!
//! Each side is compared with the merge base as a set of files. Compactions are then taken out of those differences, so that the
//! same rows have the same file names on both sides, even after a squash or a cherry-pick. What remains is *appended* if a side's
//! history says so, and otherwise counts as *overwritten*. Missing history can therefore cause a conflict, but no wrong rows.

mod history;
mod partitions;
mod steps;

#[cfg(test)]
mod tests;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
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

/// What a format knows about the files of a merge.
pub(crate) trait Describe: Sync {
    fn partition(&self, file: &str) -> Partition;

    /// Returns whether it deletes rows of other files.
    fn is_delete_file(&self, file: &str) -> bool;
}

/// How a table is merged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MergeOptions {
    /// Whether both sides may have changed it.
    pub may_combine: bool,
    /// Whether the merge undoes changes, as a revert does. Files that the source lacks were then not vacuumed.
    pub is_undoing: bool,
}

/// The changes of the source that the destination lacks.
pub(crate) struct Plan<'a> {
    ours: &'a Divergence,
    theirs: &'a Divergence,
    history: History<'a>,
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
    pub(crate) fn new(ours: &'a Divergence, theirs: &'a Divergence, files: &dyn Describe) -> Result<Self> {
        let history = History::new(&[ours, theirs], files);
        let (mut kept, mut carried) = (history.row_changes(&ours.files), history.row_changes(&theirs.files));
        let common = kept.take_common(&mut carried);
        let mut result = carried.files.clone();
        for (index, count) in &carried.compactions {
            history.compactions[*index].apply(&mut result, *count);
        }
        let plan = Self { ours, theirs, history, kept, carried, result };
        if !ours.files.is_empty() && !theirs.files.is_empty() {
            plan.check_overwrites(&common, files)?;
            plan.check_delete_files(files)?;
        }
        plan.check_deleted_rows()?;
        plan.check_withdrawn_rows()?;
        let is_possible = |file: &FileId, count| match plan.has(file) {
            true => count == -1,
            false => count == 1 && theirs.files.get(file) == Some(&1),
        };
        match plan.result.iter().find(|(file, count)| !is_possible(file, **count)) {
            Some((file, _)) => Err(conflict(format_args!(
                "the source removes or rewrites '{file}', which the destination has compacted or removed"
            ))),
            None => Ok(plan),
        }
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
        match self.ours.files.get(file) {
            Some(count) => *count > 0,
            None => self.theirs.files.get(file).is_some_and(|count| *count < 0),
        }
    }

    /// An overwrite depends on the rows that its partitions had, so the other side must have left those alone.
    fn check_overwrites(&self, common: &FileChanges, files: &dyn Describe) -> Result<()> {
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
            if let Some(file) = overwritten.find(|file| changed.overlaps(&files.partition(file))) {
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
        // If both also added the same files, it is one overwrite that was merged before.
        let shared = Partitions::of(added(common).filter(is_overwritten), files);
        let others = || self.kept.files.keys().chain(self.carried.files.keys());
        // Overwrites of a whole table, and updates that move rows, also write to other partitions.
        let may_have_moved = !self.kept.files.is_empty() && !self.carried.files.is_empty()
            || others().any(|file| is_overwritten(&file));
        let changed = LazyCell::new(|| Partitions::of(others(), files));
        let is_disputed = |file: &&FileId| {
            let partition = files.partition(file);
            !shared.overlaps(&partition) && (may_have_moved || changed.overlaps(&partition))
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

    /// A file that came and went in the source is not in its difference, but a cherry-pick may have brought it to the destination.
    fn check_withdrawn_rows(&self) -> Result<()> {
        let deleted = self.history.deleted_by(&self.theirs.own);
        let deleted_before = self.history.deleted_by(&self.theirs.of_base);
        let is_withdrawn = |file: &&FileId| deleted.contains(&***file) && !deleted_before.contains(&***file);
        match added(&self.kept.files).find(is_withdrawn) {
            Some(file) => Err(conflict(format_args!(
                "the source has deleted the rows of '{file}', which the destination has got by another way"
            ))),
            None => Ok(()),
        }
    }

    /// After a cherry-pick, the source still offers rows that the destination may have deleted since.
    fn check_deleted_rows(&self) -> Result<()> {
        let (ours, before) =
            (self.history.deleted_by(&self.ours.own), self.history.deleted_by(&self.ours.of_base));
        // If the destination has the files back that an overwrite replaced, it has reverted that overwrite.
        let is_undone = |write: &&Operation| {
            write.kind == OperationKind::Overwrite
                && !write.removed.is_empty()
                && write.removed.iter().all(|file| self.has(file))
        };
        let repeated: BTreeSet<_> =
            self.theirs.own.iter().filter(is_undone).flat_map(|write| &write.added).collect();
        let is_deleted = |file: &&FileId| {
            !repeated.contains(file) && ours.contains(&***file) && !before.contains(&***file)
        };
        match added(&self.carried.files).find(is_deleted) {
            Some(file) => {
                Err(conflict(format_args!("the destination has had '{file}', and deleted its rows")))
            }
            None => Ok(()),
        }
    }
}
