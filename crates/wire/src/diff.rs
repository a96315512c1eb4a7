//! The items of a diff: a path, or the paths under a common prefix.

use braid_types::{Code, Error, PrefixChanges};

use crate::field::{Field, conversions, in_field};
use crate::{DiffEntry, proto};

/// One item of a diff. Without a delimiter all are paths.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "nearly all of the items there are, are paths")]
pub enum DiffItem {
    /// A path.
    Entry(DiffEntry),
    /// Paths with a common prefix.
    CommonPrefix(PrefixChanges),
}

conversions!(DiffItem = DiffItem);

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
