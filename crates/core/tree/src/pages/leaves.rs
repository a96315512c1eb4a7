//! Finding the pages of level 0 by key.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::try_join_all;

use super::{KEPT_PAGES_AT_ONCE, open_page};
use crate::{Metarange, RangeDescriptor, RangeStore, TreeError};

/// A file that lists ranges, with its place in the tree. Each key belongs to one leaf: the first that does not end before the key,
/// or else the last.
#[derive(Debug, Clone)]
pub(crate) struct Leaf {
    pub(crate) file: Arc<Metarange>,
    /// The file that lists it.
    pub(crate) parent: Option<Arc<Metarange>>,
    /// Number of the tree's ranges before it.
    first: usize,
    /// The last key of the previous leaf.
    after: Option<Bytes>,
    /// Its last key; `None` for the last leaf.
    pub(crate) through: Option<Bytes>,
}

impl Leaf {
    /// Opens the leaves of ascending keys concurrently. If there are many, it opens only the first ones.
    pub(crate) async fn open(
        store: &dyn RangeStore,
        top: Arc<Metarange>,
        keys: &[Bytes],
    ) -> Result<Vec<Self>, TreeError> {
        let mut level = vec![Self { file: top, parent: None, first: 0, after: None, through: None }];
        while level.first().is_some_and(|parent| parent.file.has_pages()) {
            let mut reads = Vec::new();
            for parent in &level {
                reads.extend(parent.children_with(keys).into_iter().map(|index| parent.child(store, index)));
            }
            reads.truncate(KEPT_PAGES_AT_ONCE);
            level = try_join_all(reads).await?;
        }
        Ok(level)
    }

    /// Returns whether a key belongs to this leaf.
    pub(crate) fn has(&self, key: &[u8]) -> bool {
        self.after.as_ref().is_none_or(|after| after < key) && !self.ends_before(key)
    }

    fn ends_before(&self, key: &[u8]) -> bool {
        self.through.as_ref().is_some_and(|through| through < key)
    }

    fn children_with(&self, keys: &[Bytes]) -> Vec<usize> {
        let last = self.file.children().len() - 1;
        let mut indices: Vec<_> =
            keys.iter().filter(|key| self.has(key)).map(|key| self.file.position(key).min(last)).collect();
        indices.dedup();
        indices
    }

    async fn child(&self, store: &dyn RangeStore, index: usize) -> Result<Self, TreeError> {
        let (before, rest) = self.file.children().split_at(index);
        let page = rest[0].page().expect("the file lists pages");
        Ok(Self {
            file: open_page(store, page).await?,
            parent: Some(Arc::clone(&self.file)),
            first: self.first + before.iter().map(|child| child.totals().ranges).sum::<usize>(),
            after: before.last().map(|child| child.max_key().clone()).or_else(|| self.after.clone()),
            through: if rest.len() == 1 { self.through.clone() } else { Some(page.max_key.clone()) },
        })
    }
}

/// The ranges of a tree by their index in the whole tree, as far as their leaves are open.
pub(crate) struct Leaves {
    pub(crate) top: Arc<Metarange>,
    /// In key order.
    open: Vec<Leaf>,
}

impl Leaves {
    /// Opens the leaves of ascending keys.
    pub(crate) async fn open(
        store: &dyn RangeStore,
        top: &Arc<Metarange>,
        mut keys: &[Bytes],
    ) -> Result<Self, TreeError> {
        let mut leaves = Self { top: Arc::clone(top), open: Vec::new() };
        loop {
            leaves.add(Leaf::open(store, Arc::clone(top), keys).await?);
            let Some(missing) = keys.iter().position(|key| !leaves.has(key)) else { return Ok(leaves) };
            keys = &keys[missing..];
        }
    }

    pub(crate) fn add(&mut self, leaves: Vec<Leaf>) {
        for leaf in leaves {
            if let Err(index) = self.open.binary_search_by_key(&leaf.first, |open| open.first) {
                self.open.insert(index, leaf);
            }
        }
    }

    /// Returns whether the leaf of a key is open.
    pub(crate) fn has(&self, key: &[u8]) -> bool {
        self.leaf(key).is_some()
    }

    /// Returns the number of ranges in the tree.
    pub(crate) fn len(&self) -> usize {
        self.top.range_count()
    }

    /// Returns the index of the first range that does not end before a key, whose leaf must be open.
    pub(crate) fn position(&self, key: &[u8]) -> usize {
        let leaf = self.leaf(key).expect("the key's leaf was opened");
        leaf.first + leaf.file.position(key)
    }

    /// Returns a range, if its leaf is open.
    pub(crate) fn get(&self, index: usize) -> Option<&RangeDescriptor> {
        let leaf = self.open[..self.open.partition_point(|leaf| leaf.first <= index)].last()?;
        leaf.file.range(index - leaf.first)
    }

    fn leaf(&self, key: &[u8]) -> Option<&Leaf> {
        self.open.get(self.open.partition_point(|leaf| leaf.ends_before(key))).filter(|leaf| leaf.has(key))
    }
}

impl std::ops::Index<usize> for Leaves {
    type Output = RangeDescriptor;

    fn index(&self, index: usize) -> &RangeDescriptor {
        self.get(index).expect("the range's leaf was opened")
    }
}
