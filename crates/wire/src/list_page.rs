//! Pages of listings and diffs for callers in the server's process, which need them neither copied nor encoded.

use std::fmt::Debug;
use std::ops::Range;

use braid_types::{Error, ObjectPath, PathPrefix};

use crate::{DiffItem, DiffKind, EncodedListItem, ListItemView};

/// Consecutive items of a listing that are read in place.
pub trait ListItems: Debug + Send + Sync {
    /// Returns the number of items.
    fn count(&self) -> usize;

    /// Calls `visit` with the items at these positions, in order. They must end at [`count`](Self::count) or before.
    ///
    /// # Errors
    /// If an item is malformed.
    fn visit(&self, positions: Range<usize>, visit: &mut dyn FnMut(&ListItemView<'_>)) -> Result<(), Error>;
}

/// A page of a listing that has as many items as were asked for, unless it is the last.
#[derive(Debug)]
pub struct ListPage {
    /// The items.
    pub items: Box<dyn ListItems>,
    /// Whether more follow.
    pub has_more: bool,
}

/// A [`DiffItem`] without its objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DiffSummary {
    /// A path that differs.
    Entry {
        /// The path.
        path: ObjectPath,
        /// The kind of difference.
        kind: DiffKind,
        /// As [`DiffEntry::conflict`](crate::DiffEntry::conflict).
        conflict: bool,
        /// The size of the right object, or else of the left one.
        size: Option<u64>,
    },
    /// A prefix that differing paths share.
    CommonPrefix(PathPrefix),
}

impl ListPage {
    /// Returns the name to continue after, if more items follow.
    ///
    /// # Errors
    /// If the last item is malformed.
    pub fn next_after(&self) -> Result<Option<String>, Error> {
        let (count, mut last) = (self.items.count(), None);
        if self.has_more {
            self.items
                .visit(count.saturating_sub(1)..count, &mut |item| last = Some(item.name().to_owned()))?;
        }
        Ok(last)
    }
}

impl From<&DiffItem> for DiffSummary {
    fn from(item: &DiffItem) -> Self {
        match item {
            DiffItem::Entry(entry) => Self::Entry {
                path: entry.path.clone(),
                kind: entry.kind,
                conflict: entry.conflict,
                size: entry.right.as_ref().or(entry.left.as_ref()).map(|object| object.entry.size),
            },
            DiffItem::CommonPrefix(changes) => Self::CommonPrefix(changes.prefix.clone()),
        }
    }
}

impl ListItems for Vec<EncodedListItem> {
    fn count(&self) -> usize {
        self.len()
    }

    fn visit(&self, positions: Range<usize>, visit: &mut dyn FnMut(&ListItemView<'_>)) -> Result<(), Error> {
        self[positions].iter().try_for_each(|item| item.view().map(|view| visit(&view)))
    }
}
