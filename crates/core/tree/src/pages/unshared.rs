//! The files that only one of two trees has.

use std::cmp::Ordering;

use braid_boxed::boxed;
use futures::future::{try_join, try_join_all};

use super::{KEPT_PAGES_AT_ONCE, open_page};
use crate::descriptor::Child;
use crate::{FileId, RangeDescriptor, RangeStore, TreeError, TreeId, open_tree};

/// Compares two trees level by level, from the top. Pages that both have are not read.
pub struct Unshared {
    sides: [Vec<Child>; 2],
}

impl Unshared {
    /// Opens and compares the tops of two trees.
    #[boxed]
    pub async fn open(store: &dyn RangeStore, left: TreeId, right: TreeId) -> Result<Self, TreeError> {
        let (left, right) = try_join(open_tree(store, left), open_tree(store, right)).await?;
        Ok(Self::of(left.children(), right.children()))
    }

    fn of(mut left: &[Child], mut right: &[Child]) -> Self {
        let mut sides = [Vec::new(), Vec::new()];
        while let (Some(one), Some(other)) = (left.first(), right.first()) {
            let is_shared = one.file() == other.file();
            let order = if is_shared { Ordering::Equal } else { one.min_key().cmp(other.min_key()) };
            if order.is_le() {
                sides[0].extend(left.split_off_first().filter(|_| !is_shared).cloned());
            }
            if order.is_ge() {
                sides[1].extend(right.split_off_first().filter(|_| !is_shared).cloned());
            }
        }
        sides[0].extend_from_slice(left);
        sides[1].extend_from_slice(right);
        Self { sides }
    }

    fn level(&self) -> u8 {
        self.sides.iter().filter_map(|side| side.first()).map(Child::level).max().unwrap_or(0)
    }

    /// Returns the files of the current level that only the left tree has. None of them has been read yet.
    pub fn left_files(&self) -> impl Iterator<Item = FileId> {
        let level = self.level();
        self.sides[0].iter().take_while(move |child| child.level() == level).map(Child::file)
    }

    /// Returns the number of descriptors that the next [descent](Self::descend) holds in memory.
    pub fn descriptors_below(&self) -> u64 {
        let below =
            self.sides.iter().flatten().map(|child| child.page().map_or(1, |page| page.children as u64));
        below.fold(0, u64::saturating_add)
    }

    /// Returns the ranges of the left tree and those of the right, once no pages are left.
    pub fn into_ranges(self) -> [Vec<RangeDescriptor>; 2] {
        self.sides.map(|side| side.iter().filter_map(Child::range).cloned().collect())
    }

    /// Goes down one level. Returns `false` if no pages are left.
    #[boxed]
    pub async fn descend(&mut self, store: &dyn RangeStore) -> Result<bool, TreeError> {
        let (level, [left, right]) = (self.level(), &self.sides);
        if level > 0 {
            let (left, right) = try_join(below(store, left, level), below(store, right, level)).await?;
            *self = Self::of(&left, &right);
        }
        Ok(level > 0)
    }
}

/// Replaces descriptors by the content of their pages, if they are of this level.
async fn below(store: &dyn RangeStore, children: &[Child], level: u8) -> Result<Vec<Child>, TreeError> {
    if children.first().is_none_or(|child| child.level() < level) {
        return Ok(children.to_vec());
    }
    let mut below = Vec::new();
    for pages in children.chunks(KEPT_PAGES_AT_ONCE) {
        let reads: Vec<_> = pages.iter().filter_map(Child::page).map(|page| open_page(store, page)).collect();
        try_join_all(reads).await?.iter().for_each(|page| below.extend_from_slice(page.children()));
    }
    Ok(below)
}

/// Returns the ranges that only `left` has, and those that only `right` has, in key order.
#[boxed]
pub async fn unshared_ranges(
    store: &dyn RangeStore,
    left: TreeId,
    right: TreeId,
) -> Result<[Vec<RangeDescriptor>; 2], TreeError> {
    let mut unshared = Unshared::open(store, left, right).await?;
    while unshared.descend(store).await? {}
    Ok(unshared.into_ranges())
}
