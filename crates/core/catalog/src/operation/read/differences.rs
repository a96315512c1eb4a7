//! Differences one by one, as paths or rolled up into directories.

use std::sync::Arc;

use braid_kv::Snapshot;
use braid_policy::{Coverage, PathFilter, PathScan};
use braid_tree::{Difference, DifferenceKind, DirectoryDiff, DirectoryQuery, Record};
use braid_types::{ObjectPath, PathPrefix, PrefixChanges, Result};
use bytes::Bytes;

use super::staged_diff::StagedDiff;
use crate::operation::parts::diff::DiffTrees;
use crate::view::{Object, Stack, View};

/// Filter and grouping of a diff.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DiffQuery {
    /// Only paths that begin with it.
    pub prefix: PathPrefix,
    /// Paths that contain it after the prefix are grouped into one common prefix; empty for none.
    pub delimiter: String,
    /// Only items after it: a path or a common prefix; empty for all.
    pub after: String,
}

/// One item of a diff.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "most are paths; a box would cost each an allocation")]
pub enum DiffCursorItem {
    /// A path that differs.
    Path(DifferingPath),
    /// Differing paths that share a prefix.
    CommonPrefix(PrefixChanges),
}

/// One path that differs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DifferingPath {
    /// The path.
    pub path: ObjectPath,
    /// The kind of difference, from left to right.
    pub kind: DifferenceKind,
    /// Whether a merge of the right side into the left one would conflict here. Only set by a three-dot diff.
    pub conflict: bool,
    /// The object on the left side.
    pub left: Option<Object>,
    /// The object on the right side.
    pub right: Option<Object>,
}

/// One item of a diff, without its objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ChangeSummary {
    /// A path that differs.
    Path {
        /// The path.
        path: ObjectPath,
        /// As [`DifferingPath::kind`].
        kind: DifferenceKind,
        /// As [`DifferingPath::conflict`].
        conflict: bool,
        /// The size of the right object, or else of the left one.
        size: Option<u64>,
    },
    /// A prefix that differing paths share.
    CommonPrefix(PathPrefix),
}

/// One item of a diff, with its entries as they are stored.
#[derive(Debug, Clone)]
pub enum StoredChange {
    /// A path that differs.
    Path(Difference),
    /// Differing paths that share a prefix.
    CommonPrefix(PrefixChanges),
}

/// A form in which the items of a diff are returned.
pub(super) trait DiffItem: Sized {
    fn of(changed: braid_tree::Changed, namespace: &Arc<str>) -> Result<Self>;

    fn name(&self) -> &str;
}

/// A cursor over all differences, in order.
pub struct Differences {
    /// For a three-dot diff from its beginning: the warnings of the merge, the reasons of its conflicts, and why it is empty although
    /// its sides differ.
    pub warnings: Vec<String>,
    /// The next item, or the end, if that has been looked at.
    pub(crate) peeked: Peeked,
    pub(crate) source: Source,
    pub(crate) namespace: Arc<str>,
    pub(crate) compared: Compared,
    pub(crate) visible: PathFilter,
    pub(crate) scan: PathScan,
}

#[derive(Default)]
pub(crate) enum Peeked {
    #[default]
    Nothing,
    Item(Box<braid_tree::Changed>),
    End,
}

/// What a diff compares.
#[derive(Clone)]
pub(crate) struct Compared {
    pub(crate) trees: DiffTrees,
    pub(crate) right: Stack,
    pub(crate) snapshot: Arc<dyn Snapshot>,
}

impl Compared {
    pub(crate) fn source(&self, query: &DirectoryQuery) -> Source {
        if self.right.is_plain_tree() {
            return Source::Trees(Box::new(self.trees.diff(query)));
        }
        let view = View::new(self.right.clone(), Arc::clone(&self.trees.ranges));
        Source::Staged(Box::new(StagedDiff::new(self.trees.clone(), view, &self.snapshot, query)))
    }
}

impl Source {
    async fn next(&mut self) -> Result<Option<braid_tree::Changed>> {
        Ok(match self {
            Self::Trees(diff) => diff.next().await?,
            Self::Staged(diff) => diff.next().await?,
        })
    }
}

pub(crate) enum Source {
    Trees(Box<DirectoryDiff>),
    Staged(Box<StagedDiff>),
}

impl Differences {
    /// Returns the next item. Do not call again after an error.
    pub async fn next(&mut self) -> Result<Option<DiffCursorItem>> {
        self.next_as().await
    }

    /// As [`next`](Self::next), for a caller that needs no copies of the entries.
    pub async fn next_stored(&mut self) -> Result<Option<StoredChange>> {
        Ok(match self.next_visible().await? {
            Some(braid_tree::Changed::Path(difference)) => Some(StoredChange::Path(difference)),
            Some(braid_tree::Changed::CommonPrefix(changes)) => {
                Some(StoredChange::CommonPrefix(counts(&changes)?))
            }
            None => None,
        })
    }

    /// Returns the storage namespace, against which relative addresses are resolved.
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    pub(super) async fn next_as<T: DiffItem>(&mut self) -> Result<Option<T>> {
        self.next_visible().await?.map(|changed| T::of(changed, &self.namespace)).transpose()
    }

    /// Returns whether there are no more items.
    pub(super) async fn is_at_end(&mut self) -> Result<bool> {
        self.peeked = self.next_visible().await?.map_or(Peeked::End, |next| Peeked::Item(Box::new(next)));
        Ok(matches!(self.peeked, Peeked::End))
    }

    async fn next_visible(&mut self) -> Result<Option<braid_tree::Changed>> {
        match std::mem::take(&mut self.peeked) {
            Peeked::Nothing => {}
            Peeked::Item(next) => return Ok(Some(*next)),
            Peeked::End => return Ok(None),
        }
        while let Some(changed) = self.source.next().await? {
            let visible = match &changed {
                braid_tree::Changed::Path(difference) => {
                    let key = &difference.key;
                    (ObjectPath::is_shown(key) && self.scan.test(key).is_member).then_some(changed)
                }
                braid_tree::Changed::CommonPrefix(changes) => {
                    match self.visible.coverage(common_prefix(&changes.prefix)?.as_str()) {
                        Coverage::All => Some(changed),
                        Coverage::Some => Box::pin(self.recount(changes.prefix.clone())).await?,
                        Coverage::None => None,
                    }
                }
            };
            if visible.is_some() {
                return Ok(visible);
            }
        }
        Ok(None)
    }

    /// Counts the visible differences under a common prefix; `None` if there are none.
    async fn recount(&mut self, prefix: Bytes) -> Result<Option<braid_tree::Changed>> {
        let mut paths =
            self.compared.source(&DirectoryQuery { prefix: prefix.clone(), ..DirectoryQuery::default() });
        let mut counts = braid_tree::PrefixChanges::of(prefix, DifferenceKind::Added, 0);
        let empty = counts.clone();
        while let Some(braid_tree::Changed::Path(difference)) = paths.next().await? {
            if self.scan.test(&difference.key).is_member {
                counts.count_path(difference.kind, difference.conflict);
            }
        }
        Ok((counts != empty).then_some(braid_tree::Changed::CommonPrefix(counts)))
    }
}

impl DiffCursorItem {
    /// Returns the item's name: the path or the common prefix.
    pub fn name(&self) -> &str {
        match self {
            Self::Path(side) => side.path.as_str(),
            Self::CommonPrefix(changes) => changes.prefix.as_str(),
        }
    }
}

impl DiffItem for DiffCursorItem {
    fn of(changed: braid_tree::Changed, namespace: &Arc<str>) -> Result<Self> {
        match changed {
            braid_tree::Changed::Path(difference) => side(&difference, namespace).map(Self::Path),
            braid_tree::Changed::CommonPrefix(changes) => counts(&changes).map(Self::CommonPrefix),
        }
    }

    fn name(&self) -> &str {
        self.name()
    }
}

impl DiffItem for ChangeSummary {
    fn of(changed: braid_tree::Changed, _: &Arc<str>) -> Result<Self> {
        Ok(match changed {
            braid_tree::Changed::Path(Difference { key, kind, conflict, left, right }) => Self::Path {
                path: ObjectPath::from_key(&key),
                kind,
                conflict,
                size: right.or(left).map(|record| record.entry_view().map(|entry| entry.size)).transpose()?,
            },
            braid_tree::Changed::CommonPrefix(changes) => Self::CommonPrefix(common_prefix(&changes.prefix)?),
        })
    }

    fn name(&self) -> &str {
        match self {
            Self::Path { path, .. } => path.as_str(),
            Self::CommonPrefix(prefix) => prefix.as_str(),
        }
    }
}

fn side(difference: &Difference, namespace: &Arc<str>) -> Result<DifferingPath> {
    let object = |record: &Option<Record>| {
        record.as_ref().map(|record| Object::from_record(record, namespace)).transpose()
    };
    Ok(DifferingPath {
        path: ObjectPath::from_key(&difference.key),
        kind: difference.kind,
        conflict: difference.conflict,
        left: object(&difference.left)?,
        right: object(&difference.right)?,
    })
}

fn counts(changes: &braid_tree::PrefixChanges) -> Result<PrefixChanges> {
    let braid_tree::PrefixChanges { added, removed, changed, conflicts, .. } = *changes;
    Ok(PrefixChanges { prefix: common_prefix(&changes.prefix)?, added, removed, changed, conflicts })
}

fn common_prefix(key: &[u8]) -> Result<PathPrefix> {
    PathPrefix::new(ObjectPath::text_of_key(key))
}
