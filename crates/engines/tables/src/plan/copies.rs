//! Files that both sides have got without the merge base: by a cherry-pick, by a squash whose source is not known, or by adding the
//! same object. If one side has removed such a file since, that is in neither difference, and only its history tells.

use std::collections::{BTreeSet, HashMap, HashSet};

use braid_types::Result;

use super::{
    Describe, Divergence, FileChanges, FileId, Operation, OperationKind, Partitions, Plan, add_to, added,
};
use crate::error::conflict;

/// Returns the files that a side's own operations name more often than those of the base.
fn named_since_base(side: &Divergence) -> HashSet<&str> {
    let mut counts = HashMap::<&str, i64>::new();
    for (operations, sign) in [(&side.own, 1), (&side.of_base, -1)] {
        for file in operations.iter().flat_map(Operation::files) {
            *counts.entry(file).or_default() += sign;
        }
    }
    counts.into_iter().filter(|(_, count)| *count > 0).map(|(file, _)| file).collect()
}

/// Returns the sum of the operations that led to some files; `None` if they do not tell.
fn making_of<'a>(mut wanted: Vec<&'a FileId>, operations: &'a [Operation]) -> Option<FileChanges> {
    let mut writers = HashMap::<_, Vec<_>>::new();
    for (index, operation) in operations.iter().enumerate() {
        for file in &operation.added {
            writers.entry(file).or_default().push(index);
        }
    }
    if !wanted.iter().all(|file| writers.contains_key(file)) {
        return None;
    }
    let mut sum = FileChanges::new();
    let mut seen_files = HashSet::new();
    let mut seen_operations = HashSet::new();
    while let Some(file) = wanted.pop() {
        let index = match writers.get(file).map(Vec::as_slice) {
            None => continue,
            Some([index]) => *index,
            Some(_) => return None,
        };
        let operation = &operations[index];
        if operation.kind == OperationKind::Append {
            add_to(&mut sum, seen_files.insert(file).then_some(file), 1);
        } else if seen_operations.insert(index) {
            add_to(&mut sum, &operation.added, 1);
            add_to(&mut sum, &operation.removed, -1);
            wanted.extend(&operation.removed);
        }
    }
    Some(sum)
}

impl<'a> Plan<'a> {
    /// Returns the files whose rows a side has deleted or overwritten since the base. `is_counted` chooses among its operations.
    fn deleted_since_base(
        &self,
        side: &'a Divergence,
        is_counted: fn(&&Operation) -> bool,
    ) -> HashSet<&'a str> {
        let before = self.history.deleted_by(&side.of_base);
        let mut deleted = self.history.deleted_by(side.own.iter().filter(is_counted));
        deleted.retain(|file| !before.contains(file));
        deleted
    }

    /// Returns the files that a side adds, and those that came and went in it while overwrites made these of them. The search ends
    /// at a file that the other side has had too.
    fn with_predecessors<'f>(
        &'f self,
        changes: &'f FileChanges,
        [side, other]: [&'f Divergence; 2],
    ) -> BTreeSet<&'f FileId> {
        let shared: HashSet<_> = other.own.iter().flat_map(Operation::files).collect();
        let is_in_base =
            |file: &FileId| self.differences.iter().any(|difference| difference.get(file) == Some(&-1));
        let mut found: BTreeSet<_> = added(changes).collect();
        for operation in side.own.iter().rev().filter(|operation| operation.kind != OperationKind::Append) {
            if operation.added.iter().any(|file| found.contains(file) && !shared.contains(file)) {
                found.extend(operation.removed.iter().filter(|file| !is_in_base(file)));
            }
        }
        found
    }

    /// Gives the base the files that the destination has picked, and whose rows a writer has since changed in the source. The source
    /// then removes them like any others. Returns whether there are such files.
    ///
    /// What a revert has removed does not count, because a change is often picked and then reverted in order to move it.
    pub(super) fn move_base(&mut self) -> bool {
        if self.options.shares_changes != Some(true) || !self.theirs.is_complete {
            return false;
        }
        let deleted = self.deleted_since_base(self.theirs, |operation| !operation.is_merged);
        let withdrawn = added(&self.kept.files).filter(|file| deleted.contains(&***file)).collect();
        let shared = making_of(withdrawn, &self.theirs.own).unwrap_or_default();
        let in_destination = self.history.row_changes(&self.differences[0]).files;
        let in_source = self.history.row_changes(&self.differences[1]).files;
        let is_shared = |(file, count): (&FileId, &i32)| {
            in_destination.get(file) == Some(count) && (*count > 0 || in_source.get(file) == Some(count))
        };
        if shared.is_empty() || !self.history.row_changes(&shared).files.iter().all(is_shared) {
            return false;
        }
        for difference in &mut self.differences {
            for (file, count) in &shared {
                add_to(difference, [file], -count);
            }
        }
        self.has_moved_base = true;
        true
    }

    /// Refuses a file of the destination that has come and gone in the source, or of which the source has deleted another copy.
    pub(super) fn check_withdrawn_rows(&self, files: &dyn Describe) -> Result<()> {
        if added(&self.kept.files).next().is_none() {
            return Ok(());
        }
        let mut gone = self.deleted_since_base(self.theirs, |_| true);
        let origins: HashSet<_> = gone.iter().filter_map(|file| files.origin(file)).collect();
        if self.options.shares_changes == Some(true) {
            let in_source = self.history.row_changes(&self.differences[1]).files;
            let is_gone =
                |file: &&str| !in_source.contains_key(*file) && self.differences[1].get(*file) != Some(&1);
            gone.extend(named_since_base(self.theirs).into_iter().filter(is_gone));
        }
        let is_withdrawn = |file: &&FileId| {
            gone.contains(&***file) || files.origin(file).is_some_and(|origin| origins.contains(origin))
        };
        match self
            .with_predecessors(&self.kept.files, [self.ours, self.theirs])
            .into_iter()
            .find(is_withdrawn)
        {
            Some(file) => Err(conflict(format_args!(
                "the source has deleted the rows of '{file}', which the destination has got by another way"
            ))),
            None => Ok(()),
        }
    }

    /// Refuses a file of the source whose rows the destination has had and deleted.
    pub(super) fn check_deleted_rows(&self, files: &dyn Describe) -> Result<()> {
        let deleted = self.deleted_since_base(self.ours, |_| true);
        if deleted.is_empty() {
            return Ok(());
        }
        let origins: HashSet<_> = deleted.iter().filter_map(|file| files.origin(file)).collect();
        // If the destination has the files back that an overwrite replaced, it has reverted that overwrite.
        let is_undone = |write: &&Operation| {
            write.kind == OperationKind::Overwrite
                && !write.removed.is_empty()
                && write.removed.iter().all(|file| self.has(file))
        };
        let repeated: BTreeSet<_> =
            self.theirs.own.iter().filter(is_undone).flat_map(|write| &write.added).collect();
        let is_deleted = |file: &&FileId| {
            let has_deleted_copy = files.origin(file).is_some_and(|origin| origins.contains(origin));
            !repeated.contains(file) && (deleted.contains(&***file) || has_deleted_copy)
        };
        match self
            .with_predecessors(&self.carried.files, [self.theirs, self.ours])
            .into_iter()
            .find(is_deleted)
        {
            Some(file) => {
                Err(conflict(format_args!("the destination has had '{file}', and deleted its rows")))
            }
            None => Ok(()),
        }
    }

    /// Refuses a side with a gap in its history, in which it may have deleted a shared file that the other side still has.
    pub(super) fn check_histories(&self) -> Result<()> {
        let sides = [("source", self.theirs, &self.kept), ("destination", self.ours, &self.carried)];
        for (name, side, other) in sides {
            if self.options.shares_changes == Some(true)
                && !side.is_complete
                && let Some(file) = added(&other.files).next()
            {
                return Err(conflict(format_args!(
                    "the sides share a cherry-pick or a squash, and the history of the {name} no longer shows whether it \
                     has deleted the rows of '{file}': check the diff, and merge with the metadata .braid.merge.expired=ignore"
                )));
            }
        }
        Ok(())
    }

    /// Refuses a file whose making is not known, in a partition in which files have come and gone on the other side. It may have their
    /// rows.
    pub(super) fn check_unknown_files(&self, files: &dyn Describe) -> Result<()> {
        if self.options.shares_changes != Some(true) {
            return Ok(());
        }
        let sides = [(self.ours, &self.kept, self.theirs), (self.theirs, &self.carried, self.ours)];
        for (side, changes, other) in sides {
            let by_writers = side.own.iter().filter(|operation| !operation.is_merged);
            let known: HashSet<_> = by_writers.flat_map(|operation| &operation.added).collect();
            let is_unknown = |file: &&FileId| !self.is_appended(file) && !known.contains(file);
            let named = named_since_base(other);
            let in_other = self.history.row_changes(&other.files).files;
            let removed = other.own.iter().filter(|operation| operation.kind != OperationKind::Compaction);
            let removed = removed.flat_map(|operation| &operation.removed);
            let is_gone = |file: &&FileId| {
                named.contains(&***file) && !in_other.contains_key(*file) && !other.files.contains_key(*file)
            };
            let gone = Partitions::of(removed.filter(is_gone), files);
            if let Some(file) =
                added(&changes.files).filter(is_unknown).find(|file| gone.overlaps(&files.partition(file)))
            {
                return Err(conflict(format_args!(
                    "the sides share a cherry-pick or a squash, and '{file}' may have rows that one of them has deleted"
                )));
            }
        }
        Ok(())
    }

    /// Keeps only the destination's copy of an object that both sides have added.
    pub(super) fn leave_out_second_copies(&mut self, files: &dyn Describe) {
        let origins: HashSet<_> = added(&self.kept.files).filter_map(|file| files.origin(file)).collect();
        let is_second = |file: &FileId| files.origin(file).is_some_and(|origin| origins.contains(origin));
        self.carried.files.retain(|file, count| *count < 0 || !is_second(file));
    }
}
