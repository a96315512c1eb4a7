//! Three maps that model the sides of a merge.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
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

pub(crate) fn threes() -> impl Strategy<Value = Three> {
    (models(), edits(), edits(), edits()).prop_map(|(base, both, ours, theirs)| {
        let dest = applied(&applied(&base, &both), &ours);
        let source = applied(&applied(&base, &both), &theirs);
        Three { base, dest, source }
    })
}

impl std::fmt::Debug for Three {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries([&self.base, &self.dest, &self.source]).finish()
    }
}
