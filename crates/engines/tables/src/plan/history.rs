//! What the histories of a merge's sides tell about their files.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use serde_json::{Map, Value};

use super::{Describe, FileChanges, FileId, Partitions, add_to};

/// What an operation does to rows.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum OperationKind {
    /// It adds rows whatever the table has, or takes back files that were added so.
    #[default]
    Append,
    /// It moves rows to other files.
    Compaction,
    /// It deletes or changes rows, or adds some that depend on those that it saw.
    Overwrite,
}

/// A snapshot or a version.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Operation {
    pub(crate) kind: OperationKind,
    pub(crate) added: Vec<FileId>,
    pub(crate) removed: Vec<FileId>,
    /// What its writer noted beside it.
    pub(crate) properties: Map<String, Value>,
    /// The streaming applications that recorded their progress with it.
    pub(crate) applications: BTreeSet<String>,
    /// Whether a merge or a revert wrote it, or may have.
    pub(crate) is_merged: bool,
}

/// How one side differs from the base.
#[derive(Debug, Default)]
pub(crate) struct Divergence {
    pub(crate) files: FileChanges,
    /// The operations that only the side has, and those that only the base has: oldest first, and as far as they are known.
    pub(crate) own: Vec<Operation>,
    pub(crate) of_base: Vec<Operation>,
    /// Whether all deletes and overwrites among them are known.
    pub(crate) is_complete: bool,
}

/// Two sets of files with the same rows.
#[derive(Debug, Default)]
pub(super) struct Compaction<'a> {
    pub(super) inputs: BTreeSet<&'a FileId>,
    pub(super) outputs: BTreeSet<&'a FileId>,
    /// The length of the chain of compactions before it, and the number of its operation.
    pub(super) order: (usize, usize),
}

/// A difference in files, split into changes of rows and compactions.
#[derive(Default)]
pub(super) struct RowChanges {
    pub(super) files: FileChanges,
    /// Has 1 for the index of each compaction that is made, and -1 for each that is undone.
    pub(super) compactions: BTreeMap<usize, i32>,
}

#[derive(Default)]
pub(super) struct History<'a> {
    /// Each comes after those that wrote its inputs.
    pub(super) compactions: Vec<Compaction<'a>>,
    appended: HashSet<&'a str>,
    overwritten: HashSet<&'a str>,
    /// The files that an overwrite removed.
    deleted: HashSet<&'a str>,
}

impl Operation {
    pub(crate) fn files(&self) -> impl Iterator<Item = &FileId> {
        self.added.iter().chain(&self.removed)
    }
}

impl Divergence {
    /// Returns whether the operations tell how each file came or went.
    pub(crate) fn is_explained(&self, files: &dyn Describe) -> bool {
        let history = History::new(&[self], files);
        history.row_changes(&self.files).files.keys().all(|file| history.knows(file))
    }

    fn operations(&self) -> impl Iterator<Item = &Operation> {
        self.of_base.iter().chain(&self.own)
    }

    /// Returns the delete files that came or went other than by a compaction.
    fn changed_deletes(&self, files: &dyn Describe) -> Vec<&FileId> {
        let [own, of_base] = [&self.own, &self.of_base].map(|operations| {
            of_kind(operations, OperationKind::Overwrite).flat_map(Operation::files).collect::<HashSet<_>>()
        });
        let compacted: HashSet<_> =
            of_kind(self.operations(), OperationKind::Compaction).flat_map(Operation::files).collect();
        let others = self.files.keys().filter(|file| !compacted.contains(file));
        own.symmetric_difference(&of_base)
            .copied()
            .chain(others)
            .filter(|file| files.is_delete_file(file))
            .collect()
    }
}

fn of_kind<'a>(
    operations: impl IntoIterator<Item = &'a Operation>,
    kind: OperationKind,
) -> impl Iterator<Item = &'a Operation> {
    operations.into_iter().filter(move |operation| operation.kind == kind)
}

impl<'a> Compaction<'a> {
    /// Splits an operation by partition, unless it moves rows between them.
    fn split(operation: &'a Operation, files: &dyn Describe) -> Vec<Self> {
        let mut parts = BTreeMap::<_, Self>::new();
        for file in &operation.removed {
            parts.entry(files.partition(file)).or_default().inputs.insert(file);
        }
        for file in &operation.added {
            parts.entry(files.partition(file)).or_default().outputs.insert(file);
        }
        let specs: HashSet<_> = parts.keys().map(|partition| partition.spec).collect();
        if specs.len() == 1 && parts.values().all(|part| !part.inputs.is_empty()) {
            return parts.into_values().collect();
        }
        let (inputs, outputs) = (operation.removed.iter().collect(), operation.added.iter().collect());
        vec![Self { inputs, outputs, order: (0, 0) }]
    }

    pub(super) fn files(&self) -> impl Iterator<Item = &'a FileId> {
        self.inputs.iter().chain(&self.outputs).copied()
    }

    /// Adds it `count` times to some changes.
    pub(super) fn apply(&self, changes: &mut FileChanges, count: i32) {
        add_to(changes, self.outputs.iter().copied(), count);
        add_to(changes, self.inputs.iter().copied(), -count);
    }
}

/// Sorts compactions after those that wrote their inputs. Any that form a cycle are left out.
fn in_order(mut all: Vec<Compaction<'_>>) -> Vec<Compaction<'_>> {
    let mut writers = HashMap::new();
    for (index, compaction) in all.iter().enumerate() {
        writers.extend(compaction.outputs.iter().map(|file| (*file, index)));
    }
    let (mut waits, mut readers) = (vec![0; all.len()], vec![Vec::new(); all.len()]);
    for (index, compaction) in all.iter().enumerate() {
        for writer in compaction.inputs.iter().filter_map(|file| writers.get(file)) {
            waits[index] += 1;
            readers[*writer].push(index);
        }
    }
    let mut ready: Vec<_> = (0..all.len()).filter(|index| waits[*index] == 0).collect();
    let mut sorted = Vec::new();
    while let Some(index) = ready.pop() {
        let next = std::mem::take(&mut all[index]);
        for &reader in &readers[index] {
            all[reader].order.0 = all[reader].order.0.max(next.order.0 + 1);
            waits[reader] -= 1;
            ready.extend((waits[reader] == 0).then_some(reader));
        }
        sorted.push(next);
    }
    sorted.sort_by_key(|compaction| compaction.order);
    sorted
}

impl<'a> History<'a> {
    pub(super) fn new(sides: &[&'a Divergence], files: &dyn Describe) -> Self {
        let operations = || {
            let of_base = sides.iter().flat_map(|side| &side.of_base);
            of_base.chain(sides.iter().flat_map(|side| &side.own))
        };
        let named_by =
            |kind| of_kind(operations(), kind).flat_map(Operation::files).map(|file| &**file).collect();
        let mut history = Self {
            appended: named_by(OperationKind::Append),
            overwritten: named_by(OperationKind::Overwrite),
            ..Self::default()
        };
        // A compaction applies delete files, so its rows equal those of its inputs only under the same deletes.
        let deletes = Partitions::of(sides.iter().flat_map(|side| side.changed_deletes(files)), files);
        let (mut compactions, mut seen) = (Vec::new(), HashSet::new());
        for (number, operation) in of_kind(operations(), OperationKind::Compaction).enumerate() {
            for part in Compaction::split(operation, files) {
                // A merge repeats a compaction, and a revert turns it around.
                let is_new = seen.insert(BTreeSet::from([part.inputs.clone(), part.outputs.clone()]));
                if part.files().any(|file| deletes.overlaps(&files.partition(file))) {
                    history.overwritten.extend(part.files().map(|file| &**file));
                } else if is_new && !part.inputs.is_empty() {
                    compactions.push(Compaction { order: (0, number), ..part });
                }
            }
        }
        history.compactions = in_order(compactions);
        history.deleted = history.deleted_by(operations());
        history.overwritten.extend(&history.deleted);
        history
    }

    /// Returns the files that overwrites among these operations removed, and those from which they were compacted.
    pub(super) fn deleted_by(&self, operations: impl IntoIterator<Item = &'a Operation>) -> HashSet<&'a str> {
        let overwrites = of_kind(operations, OperationKind::Overwrite);
        let mut deleted: HashSet<_> =
            overwrites.flat_map(|operation| &operation.removed).map(|file| &**file).collect();
        for compaction in self.compactions.iter().rev() {
            if compaction.outputs.iter().any(|file| deleted.contains(&***file)) {
                deleted.extend(compaction.inputs.iter().map(|file| &***file));
            }
        }
        deleted
    }

    pub(super) fn is_appended(&self, file: &str) -> bool {
        self.appended.contains(file) && !self.overwritten.contains(file)
    }

    pub(super) fn knows(&self, file: &str) -> bool {
        self.appended.contains(file) || self.overwritten.contains(file)
    }

    /// Replaces the outputs of compactions with their inputs.
    pub(super) fn row_changes(&self, files: &FileChanges) -> RowChanges {
        let mut changes = RowChanges { files: files.clone(), compactions: BTreeMap::new() };
        for (index, compaction) in self.compactions.iter().enumerate().rev() {
            let all_have = |files: &BTreeSet<&FileId>, count| {
                files.iter().all(|file| changes.files.get(*file) == Some(&count))
            };
            let Compaction { inputs, outputs, .. } = compaction;
            // One without outputs has dropped files that no longer matter.
            let count = match outputs.is_empty() {
                true if all_have(inputs, -1) => 1,
                false if all_have(outputs, 1) => 1,
                false
                    if all_have(outputs, -1)
                        && !outputs.iter().all(|file| self.is_gone(file, inputs, &changes)) =>
                {
                    -1
                }
                _ => continue,
            };
            compaction.apply(&mut changes.files, -count);
            changes.compactions.insert(index, count);
        }
        changes
    }

    /// Returns whether a missing output was deleted, rather than replaced with its inputs.
    fn is_gone(&self, output: &str, inputs: &BTreeSet<&FileId>, changes: &RowChanges) -> bool {
        self.deleted.contains(output) && !inputs.iter().any(|file| changes.files.contains_key(*file))
    }
}

impl RowChanges {
    /// Takes from both what they have in common, and returns its files.
    pub(super) fn take_common(&mut self, other: &mut Self) -> FileChanges {
        take_common(&mut self.compactions, &mut other.compactions);
        take_common(&mut self.files, &mut other.files)
    }
}

fn take_common<K: Ord>(left: &mut BTreeMap<K, i32>, right: &mut BTreeMap<K, i32>) -> BTreeMap<K, i32> {
    let common: BTreeMap<_, _> = left.extract_if(.., |key, count| right.get(key) == Some(count)).collect();
    right.retain(|key, _| !common.contains_key(key));
    common
}
