//! The diff of two trees.

use std::cmp::Ordering;
use std::sync::Arc;

use bytes::Bytes;

use crate::intervals::Interval;
use crate::record::same_content;
use crate::run::{Bounds, Recorder, Run, skip_equal, skip_equal_records};
use crate::scan::{Look, LookAtChanges, Scan};
use crate::value::data;
use crate::{EntryView, Pool, RangeStore, Record, TreeError, TreeId, key_after, prefix_end};

/// The kind of a difference, seen from left to right.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum DifferenceKind {
    /// Only the right side has it.
    Added,
    /// Only the left side has it.
    Removed,
    /// Both have it, with different content, or at another address if the diff includes relocations.
    Changed,
}

impl DifferenceKind {
    /// Returns the kind of difference, given which sides have the path.
    pub(crate) fn of(left: bool, right: bool) -> Self {
        match (left, right) {
            (false, _) => Self::Added,
            (_, false) => Self::Removed,
            _ => Self::Changed,
        }
    }
}

/// A path that differs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    /// The path's raw bytes.
    pub key: Bytes,
    /// The kind of difference.
    pub kind: DifferenceKind,
    /// In a merge diff, whether the two sides changed the path differently.
    pub conflict: bool,
    /// Its record on the left.
    pub left: Option<Record>,
    /// Its record on the right.
    pub right: Option<Record>,
}

impl Difference {
    /// Compares the two sides of one path by their content.
    pub fn between(left: Option<Record>, right: Option<Record>) -> Option<Self> {
        if same_content(left.as_ref(), right.as_ref()) {
            return None;
        }
        let kind = DifferenceKind::of(left.is_some(), right.is_some());
        let key = left.as_ref().or(right.as_ref())?.key.clone();
        Some(Self { key, kind, conflict: false, left, right })
    }

    /// Returns whether this is a relocation: equal content at another address.
    pub fn is_relocation(&self) -> bool {
        same_content(self.left.as_ref(), self.right.as_ref())
    }
}

/// Iterates over the differences of two trees in key order. Ranges that both share are skipped by id.
///
/// Differences are computed ahead on the pool: first in one range of each tree, then in more, up to two units
/// per pool thread plus two. A unit is 4 MiB of records, or one range of each tree if that is more. This
/// bounds memory use. The ranges of later units are [fetched ahead](RangeStore::fetch_ahead).
///
/// Nothing is read if the store has [kept the changes](RangeStore::kept_changes) from `left` to `right`.
pub struct Diff {
    scan: Scan<2, Differences>,
    /// The lower bound of the requested differences.
    start: Bytes,
    is_empty: bool,
}

impl Diff {
    /// Creates a diff from `left` to `right`. Nothing is read yet.
    pub fn new(store: Arc<dyn RangeStore>, pool: &Pool, left: TreeId, right: TreeId) -> Self {
        Self::of(store, pool, [left, right], Differences::Content)
    }

    /// Creates a diff that also has the paths whose content is equal, but at another address.
    pub fn with_relocations(store: Arc<dyn RangeStore>, pool: &Pool, left: TreeId, right: TreeId) -> Self {
        Self::of(store, pool, [left, right], Differences::ContentOrAddress)
    }

    /// Creates a diff of only those paths. Ranges that one tree has where the other has none are not read.
    pub fn of_relocations(store: Arc<dyn RangeStore>, pool: &Pool, left: TreeId, right: TreeId) -> Self {
        Self::of(store, pool, [left, right], Differences::AddressOnly)
    }

    fn of(store: Arc<dyn RangeStore>, pool: &Pool, trees: [TreeId; 2], wanted: Differences) -> Self {
        Self {
            scan: Scan::of_two(store, pool, trees, wanted),
            start: Bytes::new(),
            is_empty: trees[0] == trees[1],
        }
    }

    #[cfg(test)]
    pub(crate) fn within(mut self, limits: crate::limits::Limits) -> Self {
        self.scan.set_limits(limits);
        self
    }

    /// Restricts the diff to paths with this prefix.
    #[must_use]
    pub fn under(self, prefix: &[u8]) -> Self {
        self.between(Bytes::copy_from_slice(prefix), prefix_end(prefix))
    }

    /// Restricts the diff to paths from `start` (inclusive) to `until` (exclusive).
    #[must_use]
    pub fn between(mut self, start: Bytes, until: Option<Bytes>) -> Self {
        let bounds = Bounds { until, ..self.scan.bounds().clone() };
        self.scan.restart(bounds);
        self.starting_at(start)
    }

    /// Restricts the diff to paths after `key`.
    #[must_use]
    pub fn after(self, key: &[u8]) -> Self {
        self.starting_at(key_after(key))
    }

    /// Moves, forwards or backwards, to the first requested difference at or after `key`.
    pub fn seek(&mut self, key: &[u8]) {
        let key = self.start.clone().max(Bytes::copy_from_slice(key));
        match self.scan.ready() {
            [first, .., last] if (&first.key..=&last.key).contains(&&key) => {
                while self.scan.ready().first().is_some_and(|found| found.key < key) {
                    self.scan.take_ready();
                }
            }
            _ => self.go_to(key),
        }
    }

    /// Returns the next difference. After an error, seek before calling again.
    pub async fn next(&mut self) -> Result<Option<Difference>, TreeError> {
        match self.is_empty {
            true => Ok(None),
            false => self.scan.next().await,
        }
    }

    fn starting_at(mut self, key: Bytes) -> Self {
        self.start = self.start.max(key);
        self.go_to(self.start.clone());
        self
    }

    fn go_to(&mut self, key: Bytes) {
        let bounds = Bounds { from: Some(key), ..self.scan.bounds().clone() };
        self.scan.restart(bounds);
    }
}

/// The differences to find.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Differences {
    Content,
    ContentOrAddress,
    AddressOnly,
}

impl Differences {
    /// Returns whether a path with these stored values is one of them.
    fn include(self, content_differs: bool, [left, right]: [Option<&[u8]>; 2]) -> bool {
        match content_differs {
            true => self != Self::AddressOnly,
            false => self != Self::Content && left != right && address(left) != address(right),
        }
    }
}

fn address(value: Option<&[u8]>) -> Option<&str> {
    Some(EntryView::parse(data(value?).ok()?).ok()?.address)
}

impl Look<2> for Differences {
    type Found = Difference;

    fn unread(&self, interval: &Interval<2>) -> Option<Vec<Difference>> {
        let is_one_sided = interval.ranges.iter().any(Vec::is_empty);
        (*self == Self::AddressOnly && is_one_sided).then(Vec::new)
    }

    fn look(&self, [left, right]: [Run; 2]) -> Result<Vec<Difference>, TreeError> {
        let (mut recorder, mut found) = (Recorder::default(), Vec::new());
        let differ = |left: &Run, right: &Run| {
            self.include(content_differs(left, right), [left.stored(), right.stored()])
        };
        compare(left, right, differ, |kind, left, right| {
            if kind == DifferenceKind::Changed || *self != Self::AddressOnly {
                found.push(recorder.difference(kind, left, right)?);
            }
            Ok(())
        })?;
        Ok(found)
    }
}

impl LookAtChanges for Differences {
    fn look_at(&self, change: Difference) -> Option<Difference> {
        let values = [&change.left, &change.right].map(|side| Some(&side.as_ref()?.value.as_bytes()[..]));
        self.include(!change.is_relocation(), values).then_some(change)
    }
}

impl Recorder {
    /// Returns the difference at the current position of two runs.
    pub(crate) fn difference(
        &mut self,
        kind: DifferenceKind,
        left: &Run,
        right: &Run,
    ) -> Result<Difference, TreeError> {
        let key = self.key(if kind == DifferenceKind::Added { right } else { left });
        let left = (kind != DifferenceKind::Added).then(|| self.record(&key, left)).transpose()?;
        let right = (kind != DifferenceKind::Removed).then(|| self.record(&key, right)).transpose()?;
        Ok(Difference { key, kind, conflict: false, left, right })
    }
}

// Record-by-record comparison of two runs.

/// Returns whether the current records of two runs have different content.
pub(crate) fn content_differs(left: &Run, right: &Run) -> bool {
    left.identity() != right.identity()
}

/// Calls `found` at each key that only one side has, or whose two records `differ`. During the call, each run
/// that has the key is positioned at its record. Blocks that are stored identically on both sides are not
/// decoded.
pub(crate) fn compare(
    mut left: Run,
    mut right: Run,
    differ: impl Fn(&Run, &Run) -> bool,
    mut found: impl FnMut(DifferenceKind, &Run, &Run) -> Result<(), TreeError>,
) -> Result<(), TreeError> {
    skip_equal(&mut left, &mut right)?;
    let (mut has_left, mut has_right) = (left.advance()?, right.advance()?);
    loop {
        let order = match (has_left, has_right) {
            (true, true) => left.key().cmp(&right.key()),
            (true, false) => Ordering::Less,
            (false, true) => Ordering::Greater,
            (false, false) => return Ok(()),
        };
        match order {
            Ordering::Less => found(DifferenceKind::Removed, &left, &right)?,
            Ordering::Greater => found(DifferenceKind::Added, &left, &right)?,
            Ordering::Equal => {
                if differ(&left, &right) {
                    found(DifferenceKind::Changed, &left, &right)?;
                }
                skip_equal_records(&mut left, &mut right)?;
                skip_equal(&mut left, &mut right)?;
            }
        }
        if order.is_le() {
            has_left = left.advance()?;
        }
        if order.is_ge() {
            has_right = right.advance()?;
        }
    }
}
