//! Differences aggregated by common prefix.

use bytes::Bytes;

use crate::list::{common_prefix, start};
use crate::{Difference, DifferenceKind, ListQuery};

/// The selection of differences, and the delimiter that rolls them up.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DirectoryQuery {
    /// Only paths with this prefix are included.
    pub prefix: Bytes,
    /// Paths with this delimiter after the prefix are grouped, up to and including its first occurrence. An
    /// empty delimiter is ignored.
    pub delimiter: Bytes,
    /// Only items (paths or common prefixes) after this one are included.
    pub after: Option<Bytes>,
}

/// One item of a diff by directories.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Changed {
    /// A path that differs.
    Path(Difference),
    /// Differing paths with a common prefix.
    CommonPrefix(PrefixChanges),
}

/// Counts of the differing paths under a prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PrefixChanges {
    /// The common prefix, which ends with the delimiter.
    pub prefix: Bytes,
    /// Paths that only the right side has.
    pub added: u64,
    /// Paths that only the left side has.
    pub removed: u64,
    /// Paths whose content differs.
    pub changed: u64,
    /// In a merge diff, the number of these paths that conflict.
    pub conflicts: u64,
}

impl Changed {
    /// Returns the item's name: the path or the common prefix.
    pub fn name(&self) -> &Bytes {
        match self {
            Self::Path(difference) => &difference.key,
            Self::CommonPrefix(changes) => &changes.prefix,
        }
    }
}

impl PrefixChanges {
    /// Creates counts of `paths` differences of one kind.
    pub fn of(prefix: Bytes, kind: DifferenceKind, paths: u64) -> Self {
        let mut changes = Self { prefix, added: 0, removed: 0, changed: 0, conflicts: 0 };
        changes.count(kind, paths);
        changes
    }

    /// Counts one more path.
    pub fn count_path(&mut self, kind: DifferenceKind, conflict: bool) {
        self.count(kind, 1);
        self.conflicts += u64::from(conflict);
    }

    /// Takes back the count of one path.
    pub fn discount_path(&mut self, kind: DifferenceKind, conflict: bool) {
        let count = match kind {
            DifferenceKind::Added => &mut self.added,
            DifferenceKind::Removed => &mut self.removed,
            DifferenceKind::Changed => &mut self.changed,
        };
        *count = count.saturating_sub(1);
        self.conflicts = self.conflicts.saturating_sub(u64::from(conflict));
    }

    /// Counts `paths` more differences of this kind.
    fn count(&mut self, kind: DifferenceKind, paths: u64) {
        match kind {
            DifferenceKind::Added => self.added += paths,
            DifferenceKind::Removed => self.removed += paths,
            DifferenceKind::Changed => self.changed += paths,
        }
    }

    fn add(&mut self, more: &Self) {
        self.added += more.added;
        self.removed += more.removed;
        self.changed += more.changed;
        self.conflicts += more.conflicts;
    }
}

impl DirectoryQuery {
    /// Returns the common prefix that a key is counted under, unless the key is an item of its own.
    pub fn common_prefix(&self, key: &Bytes) -> Option<Bytes> {
        common_prefix(key, &self.listing())
    }

    /// Returns the item that a difference is, or is part of.
    pub(crate) fn item(&self, difference: Difference) -> Changed {
        match self.common_prefix(&difference.key) {
            Some(prefix) => {
                let mut changes = PrefixChanges::of(prefix, difference.kind, 0);
                changes.count_path(difference.kind, difference.conflict);
                Changed::CommonPrefix(changes)
            }
            None => Changed::Path(difference),
        }
    }

    /// Returns the lowest key that may belong to an item; `None` if no key can.
    pub(crate) fn start(&self) -> Option<Bytes> {
        start(&self.listing())
    }

    fn listing(&self) -> ListQuery {
        let Self { prefix, delimiter, after } = self.clone();
        ListQuery { prefix, delimiter: Some(delimiter), after, limit: usize::MAX }
    }
}

/// Rolls up differences that come in key order.
#[derive(Debug)]
pub struct RollUp {
    query: DirectoryQuery,
    open: Option<PrefixChanges>,
}

impl RollUp {
    /// Creates a roll-up for differences under the query's prefix and past its `after`.
    pub fn new(query: &DirectoryQuery) -> Self {
        Self { query: query.clone(), open: None }
    }

    /// Returns the lowest key whose difference may belong to the first item; `None` if there can be no item.
    pub fn start(&self) -> Option<Bytes> {
        self.query.start()
    }

    /// Adds the next difference. Returns the items that are now complete, in order: a common prefix, then a
    /// path.
    pub fn add(&mut self, difference: Difference) -> [Option<Changed>; 2] {
        let item = self.query.item(difference);
        self.merge(item)
    }

    /// Returns the last item, if it is a common prefix.
    pub fn finish(&mut self) -> Option<Changed> {
        self.open.take().map(Changed::CommonPrefix)
    }

    /// Adds the next item, which may be part of a common prefix.
    pub fn merge(&mut self, item: Changed) -> [Option<Changed>; 2] {
        match (item, &mut self.open) {
            (Changed::Path(path), _) => [self.finish(), Some(Changed::Path(path))],
            (Changed::CommonPrefix(more), Some(open)) if open.prefix == more.prefix => {
                open.add(&more);
                [None, None]
            }
            (Changed::CommonPrefix(next), _) => {
                let done = self.finish();
                self.open = Some(next);
                [done, None]
            }
        }
    }

    /// Returns the common prefix that may still be incomplete.
    pub(crate) fn open(&self) -> Option<&Bytes> {
        self.open.as_ref().map(|open| &open.prefix)
    }
}
