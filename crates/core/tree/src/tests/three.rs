//! Three maps that model the sides of a merge.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;

use super::support::*;
use crate::{Conflict, Merge, Side, Strategy as MergeStrategy, TreeFormat};

/// Three maps.
pub(crate) struct Three {
    pub(crate) base: Model,
    pub(crate) dest: Model,
    pub(crate) source: Model,
}

impl Three {
    pub(crate) fn keys(&self) -> BTreeSet<Bytes> {
        [&self.base, &self.dest, &self.source].into_iter().flat_map(|model| model.keys().cloned()).collect()
    }

    /// Returns whether the source changed the path and the destination differs from the source.
    pub(crate) fn is_step(&self, key: &Bytes) -> bool {
        let [base, dest, source] = self.contents(key);
        source != base && source != dest
    }

    pub(crate) fn is_conflict(&self, key: &Bytes) -> bool {
        let [base, dest, _] = self.contents(key);
        self.is_step(key) && dest != base
    }

    fn contents(&self, key: &Bytes) -> [Option<u8>; 3] {
        [&self.base, &self.dest, &self.source].map(|model| model.get(key).map(|item| item.content))
    }

    pub(crate) fn conflict(&self, key: &Bytes) -> Conflict {
        let side = |model: &Model| model.get(key).map(|item| record(key, *item));
        let (base, dest, source) = (side(&self.base), side(&self.dest), side(&self.source));
        Conflict { key: key.clone(), base, dest, source }
    }

    /// Returns the merged map, or the conflicts.
    pub(crate) fn merged(
        &self,
        strategy: MergeStrategy,
        choices: &BTreeMap<Bytes, Side>,
    ) -> Result<Model, Vec<Conflict>> {
        let (mut result, mut conflicts) = (self.dest.clone(), Vec::new());
        for key in self.keys().into_iter().filter(|key| self.is_step(key)) {
            let by_strategy = match strategy {
                MergeStrategy::Refuse => None,
                MergeStrategy::SourceWins => Some(Side::Source),
                MergeStrategy::DestWins => Some(Side::Dest),
            };
            let winner = match self.is_conflict(&key) {
                true => choices.get(&key).copied().or(by_strategy),
                false => Some(Side::Source),
            };
            match (winner, self.source.get(&key)) {
                (None, _) => conflicts.push(self.conflict(&key)),
                (Some(Side::Dest), _) => {}
                (Some(Side::Source), Some(item)) => drop(result.insert(key, *item)),
                (Some(Side::Source), None) => drop(result.remove(&key)),
            }
        }
        for (key, item) in &self.source {
            if !self.is_step(key) && self.dest.get(key) == self.base.get(key) {
                result.insert(key.clone(), *item);
            }
        }
        if conflicts.is_empty() { Ok(result) } else { Err(conflicts) }
    }

    pub(crate) fn stored(&self, stored: &Stored, format: &TreeFormat) -> Merge {
        let tree = |model| stored.build(format, model);
        let (base, dest, source) = (tree(&self.base), tree(&self.dest), tree(&self.source));
        Merge { base, dest, source, ..Merge::default() }
    }
}

/// Generates sides that change single paths, and sides that also add, rewrite and delete directories of many ranges.
pub(crate) fn threes() -> impl Strategy<Value = Three> {
    prop_oneof![with_scattered_changes(), with_directories()]
}

fn with_scattered_changes() -> impl Strategy<Value = Three> {
    (models(), edits(), edits(), edits()).prop_map(|(base, both, ours, theirs)| {
        let dest = applied(&applied(&base, &both), &ours);
        let source = applied(&applied(&base, &both), &theirs);
        Three { base, dest, source }
    })
}

/// Generates few scattered paths, whose ranges span the directories that only other trees have.
pub(crate) fn with_directories() -> impl Strategy<Value = Three> {
    let few = || {
        let inside = (0_usize..3, 0_u32..90).prop_map(|(directory, number)| in_directory(directory, number));
        btree_map(prop_oneof![3 => keys(), 1 => inside], prop::option::weighted(0.8, items()), 0..4)
    };
    // Each tree has one of three versions of a directory, or none.
    let versions = [0_usize..6, 0_usize..6, 0_usize..6];
    let directories = vec((versions, 10_u32..90), 1..=3);
    (btree_map(keys(), items(), 0..20), directories, few(), few()).prop_map(
        |(around, directories, ours, theirs)| {
            let [base, dest, source] = [0, 1, 2].map(|tree| {
                let mut model = around.clone();
                for (directory, (versions, count)) in directories.iter().enumerate() {
                    let (numbers, content) = match versions[tree] {
                        0 => ((0..*count).step_by(1), 0),
                        1 => ((0..*count).step_by(2), 1),
                        2 => ((*count / 2..*count).step_by(1), 0),
                        _ => continue,
                    };
                    model.extend(
                        numbers.map(|number| (in_directory(directory, number), Item { content, place: 0 })),
                    );
                }
                model
            });
            Three { base, dest: applied(&dest, &ours), source: applied(&source, &theirs) }
        },
    )
}

fn in_directory(directory: usize, number: u32) -> Bytes {
    format!("{}/{number:02}", ["050", "051", "ab"][directory]).into()
}

impl std::fmt::Debug for Three {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries([&self.base, &self.dest, &self.source]).finish()
    }
}
