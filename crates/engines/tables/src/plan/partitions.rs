//! Whether files can have the same rows, as their partitions tell.

use std::collections::HashSet;

use super::{Describe, FileId};

/// The partition of a file. Only those of one spec can be told apart.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Partition {
    pub(crate) spec: i64,
    /// Equal values have equal text.
    pub(crate) values: String,
}

/// The partitions of some files.
pub(crate) struct Partitions {
    all: HashSet<Partition>,
    specs: HashSet<i64>,
}

impl Partition {
    /// Overlaps every partition.
    pub(crate) const UNKNOWN: Self = Self { spec: -1, values: String::new() };

    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.spec != other.spec || self.values == other.values
    }
}

impl Partitions {
    pub(crate) fn of<'a>(ids: impl IntoIterator<Item = &'a FileId>, files: &dyn Describe) -> Self {
        let all: HashSet<_> = ids.into_iter().map(|file| files.partition(file)).collect();
        Self { specs: all.iter().map(|partition| partition.spec).collect(), all }
    }

    pub(crate) fn overlaps(&self, partition: &Partition) -> bool {
        self.all.contains(partition) || self.specs.iter().any(|spec| *spec != partition.spec)
    }
}
