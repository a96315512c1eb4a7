//! Compactions that give way to changes of rows. A table has the same rows without them, as long as their inputs still exist.

use std::collections::{BTreeSet, HashSet};

use super::{FileId, Plan};

impl<'a> Plan<'a> {
    /// Undoes the destination's compactions of files whose rows the source changes, and the later compactions of their outputs.
    pub(super) fn undo_blocking_compactions(&mut self) {
        let removed = self.carried.files.iter().filter(|(file, count)| **count < 0 && !self.has(file));
        let mut needed: HashSet<FileId> = removed.map(|(file, _)| file.clone()).collect();
        for (index, _) in self.kept.compactions.iter().filter(|(_, count)| **count > 0) {
            let compaction = &self.history.compactions[*index];
            if compaction.inputs.iter().any(|file| needed.contains(*file)) {
                needed.extend(compaction.outputs.iter().copied().cloned());
                self.undone.push(*index);
            }
        }
        self.carried.compactions.extend(self.undone.iter().map(|index| (*index, -1)));
    }

    /// Returns the destination's earlier files that come back for that, if only until a later step.
    pub(crate) fn restored_files(&self) -> BTreeSet<&'a FileId> {
        self.undone.iter().flat_map(|index| &self.history.compactions[*index].inputs).copied().collect()
    }

    /// Leaves out the source's compactions that write one of these files, and the later compactions of their outputs.
    pub(crate) fn leave_out_compactions(&mut self, unwanted: &HashSet<FileId>) {
        let mut unwritten = HashSet::new();
        self.carried.compactions.retain(|index, count| {
            let compaction = &self.history.compactions[*index];
            let is_left_out = *count > 0
                && (compaction.outputs.iter().any(|file| unwanted.contains(*file))
                    || compaction.inputs.iter().any(|file| unwritten.contains(file)));
            if is_left_out {
                unwritten.extend(compaction.outputs.iter().copied());
            }
            !is_left_out
        });
        self.sum_up();
    }

    /// Keeps the base's compactions that the source lacks, unless the source changes their files. It lacks those that an earlier
    /// merge into it has left out.
    pub(crate) fn keep_compactions_of_base(&mut self) {
        let is_of_base = |index: &usize, count: i32| count < 0 && !self.undone.contains(index);
        let mut of_base = HashSet::new();
        let mut changed: HashSet<_> = self.carried.files.keys().collect();
        for (index, count) in &self.carried.compactions {
            let files = self.history.compactions[*index].files();
            if is_of_base(index, *count) { of_base.extend(files) } else { changed.extend(files) }
        }
        if of_base.is_disjoint(&changed) {
            self.carried.compactions.retain(|index, count| !is_of_base(index, *count));
            self.sum_up();
        }
    }
}
