//! The ranges of a tree, in key order.

use braid_boxed::boxed;

use super::{PAGES_AT_ONCE, PageReader, Walk};
use crate::descriptor::Child;
use crate::{Bounds, RangeDescriptor, RangeStore, TreeError, TreeId, open_tree, prefix_end};

/// Iterates over the ranges of a tree that overlap some bounds. The more pages it has read, the further it reads ahead.
pub struct Ranges {
    walk: Walk,
    bounds: Bounds,
    reader: PageReader,
    /// Number of pages of level 0 that were entered.
    entered: usize,
}

impl Ranges {
    /// Opens the top of a tree.
    #[boxed]
    pub async fn open(store: &dyn RangeStore, tree: TreeId, bounds: Bounds) -> Result<Self, TreeError> {
        let walk = Walk::new(open_tree(store, tree).await?);
        Ok(Self { walk, bounds, reader: PageReader::default(), entered: 0 })
    }

    /// Returns the next range.
    #[boxed]
    pub async fn next(&mut self, store: &dyn RangeStore) -> Result<Option<RangeDescriptor>, TreeError> {
        let Self { walk, bounds, reader, entered } = self;
        loop {
            walk.pass_before(bounds.from.as_deref().unwrap_or_default());
            match walk.head().filter(|head| bounds.reach(head)).cloned() {
                None => return Ok(None),
                Some(Child::Range(range)) => {
                    walk.pass(1);
                    return Ok(Some(range));
                }
                Some(Child::Page(page)) => {
                    let ahead = || {
                        let next = walk.rest().iter().take(PAGES_AT_ONCE.min(*entered));
                        next.filter(|next| bounds.reach(next))
                            .filter_map(|next| Some(next.page()?.id))
                            .collect()
                    };
                    let opened = reader.open(store, &page, ahead).await?;
                    *entered += usize::from(!opened.has_pages());
                    walk.enter(opened);
                }
            }
        }
    }

    /// Returns whether the tree has no more ranges, also beyond the bounds.
    pub(crate) fn is_at_end(&self) -> bool {
        self.walk.head().is_none()
    }
}

/// Returns all ranges of a tree that overlap `bounds`.
#[boxed]
pub async fn ranges_within(
    store: &dyn RangeStore,
    tree: TreeId,
    bounds: Bounds,
) -> Result<Vec<RangeDescriptor>, TreeError> {
    let (mut ranges, mut all) = (Ranges::open(store, tree, bounds).await?, Vec::new());
    while let Some(range) = ranges.next(store).await? {
        all.push(range);
    }
    Ok(all)
}

impl Bounds {
    /// Returns the bounds of the keys with a prefix.
    pub fn under(prefix: &[u8]) -> Self {
        Self { from: Some(prefix.to_vec().into()), until: prefix_end(prefix) }
    }

    /// Returns whether a child starts before the end of the bounds.
    pub(crate) fn reach(&self, child: &Child) -> bool {
        self.until.as_ref().is_none_or(|until| child.min_key() < until)
    }

    /// Returns whether all keys of a child are within the bounds.
    pub(crate) fn enclose(&self, child: &Child) -> bool {
        self.from.as_ref().is_none_or(|from| from <= child.min_key())
            && self.until.as_ref().is_none_or(|until| child.max_key() < until)
    }
}
