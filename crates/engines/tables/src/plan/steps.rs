//! The snapshots or versions in which a plan is carried out. Consumers skip compactions, so those get steps of their own.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use serde_json::Map;

use super::OperationKind::{Append, Compaction, Overwrite};
use super::{FileChanges, FileId, Operation, OperationKind, Plan, add_to};

/// Maximum number of steps for appends, and for compactions. More are joined.
const STEPS: usize = 100;

fn step(kind: OperationKind, changes: FileChanges) -> Option<Operation> {
    let mut step = Operation { kind, ..Operation::default() };
    let is_empty = changes.is_empty();
    for (file, count) in changes {
        if count > 0 { &mut step.added } else { &mut step.removed }.push(file);
    }
    (!is_empty).then_some(step)
}

impl Plan<'_> {
    /// Returns the files that one step would add and a later one remove. The source may have deleted them.
    pub(crate) fn passing_files(&self) -> BTreeSet<&FileId> {
        let compactions = self.carried.compactions.keys().map(|index| &self.history.compactions[*index]);
        let files = compactions.flat_map(super::history::Compaction::files);
        files.filter(|file| !self.result.contains_key(*file) && !self.has(file)).collect()
    }

    /// Returns steps that add none of the `missing` files. If new rows exist only in compacted files, these arrive as an overwrite.
    pub(crate) fn steps(&self, missing: &HashSet<&FileId>) -> Vec<Operation> {
        let apart = [false, true].into_iter().map(|is_joined| {
            let (undone, made) = (self.compactions(-1, is_joined), self.compactions(1, is_joined));
            undone
                .into_iter()
                .rev()
                .chain(self.row_steps(&self.carried.files))
                .chain(made)
                .collect::<Vec<_>>()
        });
        let steps = { apart }.find(|steps| steps.len() <= STEPS && self.can_follow(steps, missing));
        self.with_properties(steps.unwrap_or_else(|| self.row_steps(&self.result)))
    }

    /// Returns the compactions that are made (1) or undone (-1), oldest first.
    fn compactions(&self, count: i32, is_joined: bool) -> Vec<Operation> {
        let mut steps = BTreeMap::<_, FileChanges>::new();
        for (index, _) in self.carried.compactions.iter().filter(|(_, found)| **found == count) {
            let compaction = &self.history.compactions[*index];
            compaction.apply(steps.entry((!is_joined).then_some(compaction.order)).or_default(), count);
        }
        steps.into_values().filter_map(|changes| step(Compaction, changes)).collect()
    }

    fn row_steps(&self, changes: &FileChanges) -> Vec<Operation> {
        let is_append = |file: &FileId, count: &i32| {
            self.is_appended(file)
                && self.carried.files.get(file) == Some(count)
                && !self.with_deletes.contains(file)
        };
        let (appended, others): (FileChanges, FileChanges) =
            changes.clone().into_iter().partition(|(file, count)| *count > 0 && is_append(file, count));
        let kind = if others.iter().all(|(file, count)| is_append(file, count)) { Append } else { Overwrite };
        step(kind, others).into_iter().chain(step(Append, appended)).collect()
    }

    /// Returns whether each step removes only files that are there and adds only others, and whether they end in the result.
    fn can_follow(&self, steps: &[Operation], missing: &HashSet<&FileId>) -> bool {
        let mut done = FileChanges::new();
        for step in steps {
            let has = |file: &FileId| self.has(file) != done.contains_key(file);
            if !step.removed.iter().all(has)
                || step.added.iter().any(|file| has(file) || missing.contains(file))
            {
                return false;
            }
            add_to(&mut done, &step.added, 1);
            add_to(&mut done, &step.removed, -1);
        }
        done == self.result
    }

    /// Gives each step the properties of the source's operations on its files. Appends with different ones get separate steps.
    fn with_properties(&self, steps: Vec<Operation>) -> Vec<Operation> {
        let (own, mut adders, mut removers) = (&self.theirs.own, HashMap::new(), HashMap::new());
        for (index, operation) in own.iter().enumerate() {
            adders.extend(operation.added.iter().map(|file| (file, index)));
            removers.extend(operation.removed.iter().map(|file| (file, index)));
        }
        let mut steps: Vec<_> = steps.into_iter().flat_map(|step| split(step, own, &adders)).collect();
        let mut carried: BTreeSet<_> =
            self.carried.files.keys().filter_map(|file| adders.get(file)).collect();
        for step in &mut steps {
            let added = step.added.iter().filter_map(|file| adders.get(file));
            for index in added
                .chain(step.removed.iter().filter_map(|file| removers.get(file)))
                .collect::<BTreeSet<_>>()
            {
                step.properties.extend(own[*index].properties.clone());
                step.applications.extend(own[*index].applications.iter().cloned());
                carried.insert(index);
            }
        }
        // Loaders take their position from the last snapshot that has it, and the steps are not in the source's order.
        for (key, newest) in
            carried.into_iter().flat_map(|index| own[*index].properties.clone()).collect::<Map<_, _>>()
        {
            let last = steps.iter().rposition(|step| step.properties.contains_key(&key));
            if let Some(step) = steps.get_mut(last.unwrap_or(0)) {
                step.properties.insert(key, newest);
            }
        }
        steps
    }
}

fn split(mut step: Operation, own: &[Operation], adders: &HashMap<&FileId, usize>) -> Vec<Operation> {
    if step.kind != Append || !step.removed.is_empty() {
        return vec![step];
    }
    let notes = |file| adders.get(file).map(|index| (&own[*index].properties, &own[*index].applications));
    step.added.sort_by_cached_key(|file| adders.get(file).copied());
    let files: Vec<_> = step.added.iter().collect();
    let runs: Vec<_> = files.chunk_by(|left, right| notes(*left) == notes(*right)).collect();
    let (oldest, others) = runs.split_at(runs.len().saturating_sub(STEPS) + 1);
    let append = |files: &[&FileId]| Operation {
        added: files.iter().copied().cloned().collect(),
        ..Operation::default()
    };
    [&oldest.concat()[..]].iter().chain(others).map(|files| append(files)).collect()
}
