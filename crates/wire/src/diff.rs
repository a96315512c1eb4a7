//! Differences, path by path or rolled up into directories.

use braid_types::{
    BranchName, Code, DiffMode, Error, ObjectPath, PathPrefix, PrefixChanges, RefExpression, RepositoryName,
};

use crate::field::{Field, conversions, enumeration, in_field, message, record, unknown_value};
use crate::object::Object;
use crate::page::page;
use crate::proto;

record! {
    /// Returns the differences between two refs.
    Diff = DiffRequest {
        /// The repository.
        repository: RepositoryName,
        /// The old side.
        left: RefExpression,
        /// The new side.
        right: RefExpression,
        /// The diff mode.
        mode: DiffMode,
        /// Only paths with this prefix.
        prefix: PathPrefix,
        /// The delimiter at which paths are rolled up into common prefixes.
        delimiter: Option<String>,
        /// Only items after this one.
        after: Option<PathPrefix>,
    };
}

/// Returns a page of the differences between two refs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListDiff {
    /// The repository.
    pub repository: RepositoryName,
    /// The old side.
    pub left: RefExpression,
    /// The new side.
    pub right: RefExpression,
    /// The diff mode.
    pub mode: DiffMode,
    /// Only paths with this prefix.
    pub prefix: PathPrefix,
    /// The delimiter at which paths are rolled up into common prefixes.
    pub delimiter: Option<String>,
    /// Only items after this one.
    pub after: Option<PathPrefix>,
    /// Maximum number of items on the page.
    pub page_size: Option<u32>,
    /// The token from the previous page; `None` for the first page.
    pub page_token: Option<String>,
}

record! {
    /// Returns a branch's uncommitted changes.
    DiffBranch = DiffBranchRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// Only paths with this prefix.
        prefix: PathPrefix,
        /// The delimiter at which paths are rolled up into common prefixes.
        delimiter: Option<String>,
        /// Only items after this one.
        after: Option<PathPrefix>,
    };
}

/// The kind of a difference.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum DiffKind {
    /// Only the right side has it.
    Added,
    /// Only the left side has it.
    Removed,
    /// Both sides have it, with different content.
    Changed,
}

record! {
    /// A path that differs.
    DiffEntry = DiffEntry {
        /// The path.
        path: ObjectPath,
        /// The kind of difference.
        kind: DiffKind,
        /// The object on the left side.
        left: Option<Object> as optional,
        /// The object on the right side.
        right: Option<Object> as optional,
        /// In a three-dot diff, whether the two sides changed the path differently, so that a merge would
        /// conflict.
        conflict: bool,
    };
}

/// One item of a diff. Without a delimiter all are paths.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "nearly all of the items there are, are paths")]
pub enum DiffItem {
    /// A path.
    Entry(DiffEntry),
    /// Paths with a common prefix.
    CommonPrefix(PrefixChanges),
}

message!(
    ListDiff =
        ListDiffRequest { repository, left, right, mode, prefix, delimiter, after, page_size, page_token }
);
message!(PrefixChanges = PrefixChanges { prefix, added, removed, changed, conflicts });
conversions!(DiffItem = DiffItem);
page!(DiffItem = ListDiffResponse.items);
enumeration!(DiffKind = DiffKind { Added => Added, Removed => Removed, Changed => Changed });

impl Field for DiffMode {
    type Wire = i32;

    fn read(wire: i32) -> Result<Self, Error> {
        match proto::DiffMode::try_from(wire) {
            Ok(proto::DiffMode::TwoDot) => Ok(Self::TwoDot),
            Ok(proto::DiffMode::ThreeDot | proto::DiffMode::Unspecified) => Ok(Self::ThreeDot),
            Err(_) => Err(unknown_value(wire)),
        }
    }

    fn write(self) -> i32 {
        match self {
            Self::TwoDot => proto::DiffMode::TwoDot.into(),
            Self::ThreeDot => proto::DiffMode::ThreeDot.into(),
        }
    }
}

impl Field for DiffItem {
    type Wire = proto::DiffItem;

    fn read(wire: proto::DiffItem) -> Result<Self, Error> {
        use proto::diff_item::Item;
        match wire.item {
            Some(Item::Entry(entry)) => in_field("entry", Field::read(entry)).map(Self::Entry),
            Some(Item::CommonPrefix(changes)) => {
                in_field("common_prefix", Field::read(changes)).map(Self::CommonPrefix)
            }
            None => Err(Error::new(
                Code::InvalidArgument,
                "item",
                "item: one of 'entry' and 'common_prefix' must be given",
            )),
        }
    }

    fn write(self) -> proto::DiffItem {
        use proto::diff_item::Item;
        let item = match self {
            Self::Entry(entry) => Item::Entry(entry.write()),
            Self::CommonPrefix(changes) => Item::CommonPrefix(changes.write()),
        };
        proto::DiffItem { item: Some(item) }
    }
}
