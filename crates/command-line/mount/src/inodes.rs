//! The inodes that the kernel knows. Each version of a file has its own, so what the kernel keeps of it stays right. A
//! directory has one for all commits.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::sync::{Arc, Weak};

use braid_types::CommitId;

use crate::listing::{Item, Page};
use crate::read_ahead::Runs;

pub(crate) const ROOT: u64 = 1;

#[derive(Clone)]
pub(crate) struct Inode {
    pub(crate) item: Item,
    /// The last commit in which it was found.
    pub(crate) commit: CommitId,
    /// The page that lists it, while that is kept. It can be of an earlier commit.
    pub(crate) page: Weak<Page>,
}

/// Inodes by number.
pub(crate) struct Inodes(HashMap<u64, Known>);

struct Known {
    inode: Inode,
    /// The count of the kernel's references.
    references: u64,
    runs: Runs,
}

impl Known {
    fn new(inode: Inode) -> Self {
        Self { inode, references: 0, runs: Runs::default() }
    }
}

/// Returns the number that an item has unless another has it.
pub(crate) fn number(item: &Item) -> u64 {
    let mut hasher = DefaultHasher::new();
    item.path().hash(&mut hasher);
    if let Item::File(object) = item {
        object.generation.hash(&mut hasher);
    }
    (hasher.finish() >> 2).max(ROOT + 1)
}

impl Inodes {
    pub(crate) fn new(root: Inode) -> Self {
        Self([(ROOT, Known::new(root))].into())
    }

    pub(crate) fn get(&self, number: u64) -> Option<Inode> {
        self.0.get(&number).map(|known| known.inode.clone())
    }

    /// Notes a read of a file, and returns the blocks to fetch ahead.
    pub(crate) fn note_read(&mut self, number: u64, read: &Range<u64>) -> Range<u64> {
        match self.0.get_mut(&number) {
            Some(Known { inode: Inode { item: Item::File(object), .. }, runs, .. }) => {
                runs.after(read, object.entry.size)
            }
            _ => 0..0,
        }
    }

    /// Counts one more reference, and returns the number.
    pub(crate) fn add(&mut self, inode: Inode) -> u64 {
        let mut number = number(&inode.item);
        while self.0.get(&number).is_some_and(|known| known.inode.item != inode.item) {
            number += 1;
        }
        let Known { inode: known, references, .. } =
            self.0.entry(number).or_insert_with(|| Known::new(inode.clone()));
        let page = if inode.page.strong_count() > 0 { inode.page } else { Weak::clone(&known.page) };
        (*known, *references) = (Inode { page, ..inode }, *references + 1);
        number
    }

    pub(crate) fn forget(&mut self, number: u64, count: u64) {
        let Some(Known { references, .. }) = self.0.get_mut(&number).filter(|_| number != ROOT) else {
            return;
        };
        *references = references.saturating_sub(count);
        if *references == 0 {
            self.0.remove(&number);
        }
    }
}

impl Inode {
    pub(crate) fn new(item: Item, commit: CommitId, page: Option<&Arc<Page>>) -> Self {
        Self { item, commit, page: page.map(Arc::downgrade).unwrap_or_default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::listing::tests::object;

    #[test]
    fn different_versions_never_share_an_inode_and_each_lives_while_it_is_referenced() {
        let inode = |object| Inode::new(Item::File(Arc::new(object)), CommitId::from_bytes([0; 32]), None);
        let (mut inodes, mut same_hash) = (Inodes::new(inode(object("root", 0))), object("a", 1));
        same_hash.entry.size = 2;
        let [first, again, newer, colliding] = [object("a", 1), object("a", 1), object("a", 2), same_hash]
            .map(|object| inodes.add(inode(object)));
        assert!(first == again && first != newer && first != colliding);
        inodes.forget(first, 1);
        assert!(inodes.get(first).is_some());
        inodes.forget(first, 1);
        assert!(inodes.get(first).is_none());
    }
}
