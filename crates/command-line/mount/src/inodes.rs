//! The inodes that the kernel knows. Each version of a file has its own, so what the kernel keeps of it stays right. A
//! directory has one for all commits.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use braid_types::CommitId;
use tokio::sync::Notify;

use crate::listing::{Item, Page};
use crate::read_ahead::Runs;

pub(crate) const ROOT: u64 = 1;
/// What an inode takes in the table, besides its item.
const ENTRY_BYTES: u64 = 256;

#[derive(Clone)]
pub(crate) struct Inode {
    pub(crate) item: Item,
    /// The last commit in which it was found.
    pub(crate) commit: CommitId,
    /// The page that lists it, while that is kept. It can be of an earlier commit.
    pub(crate) page: Weak<Page>,
}

/// Inodes by number.
pub(crate) struct Inodes {
    known: HashMap<u64, Known>,
    bytes: u64,
    budget: Arc<InodeBudget>,
}

/// The memory of the inodes of all mounts. Only the kernel can free an inode, so this just tells when it is time to ask it to.
pub(crate) struct InodeBudget {
    max_bytes: u64,
    bytes: AtomicU64,
    mounts: AtomicU64,
    exceeded: Notify,
}

impl InodeBudget {
    pub(crate) fn new(max_bytes: u64) -> Self {
        Self { max_bytes, bytes: AtomicU64::new(0), mounts: AtomicU64::new(0), exceeded: Notify::new() }
    }

    /// Waits until an inode is added beyond the budget.
    pub(crate) async fn wait_until_exceeded(&self) {
        self.exceeded.notified().await;
    }

    fn charge(&self, bytes: u64) {
        if self.bytes.fetch_add(bytes, Ordering::Relaxed) + bytes > self.max_bytes {
            self.exceeded.notify_waiters();
        }
    }
}

fn weigh(inode: &Inode) -> u64 {
    ENTRY_BYTES + inode.item.bytes() as u64
}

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
    pub(crate) fn new(root: Inode, budget: Arc<InodeBudget>) -> Self {
        budget.mounts.fetch_add(1, Ordering::Relaxed);
        Self { known: [(ROOT, Known::new(root))].into(), bytes: 0, budget }
    }

    /// Returns whether they take more than an equal share of the budget. If that is exceeded, those of some mount do.
    pub(crate) fn is_above_share(&self) -> bool {
        self.bytes > self.budget.max_bytes / self.budget.mounts.load(Ordering::Relaxed)
    }

    pub(crate) fn get(&self, number: u64) -> Option<Inode> {
        self.known.get(&number).map(|known| known.inode.clone())
    }

    /// Notes a read of a file, and returns the blocks to fetch ahead.
    pub(crate) fn note_read(&mut self, number: u64, read: &Range<u64>) -> Range<u64> {
        match self.known.get_mut(&number) {
            Some(Known { inode: Inode { item: Item::File(object), .. }, runs, .. }) => {
                runs.after(read, object.entry.size)
            }
            _ => 0..0,
        }
    }

    /// Counts one more reference, and returns the number.
    pub(crate) fn add(&mut self, inode: Inode) -> u64 {
        let mut number = number(&inode.item);
        while self.known.get(&number).is_some_and(|known| known.inode.item != inode.item) {
            number += 1;
        }
        let Known { inode: known, references, .. } = self.known.entry(number).or_insert_with(|| {
            self.bytes += weigh(&inode);
            self.budget.charge(weigh(&inode));
            Known::new(inode.clone())
        });
        let page = if inode.page.strong_count() > 0 { inode.page } else { Weak::clone(&known.page) };
        (*known, *references) = (Inode { page, ..inode }, *references + 1);
        number
    }

    pub(crate) fn forget(&mut self, number: u64, count: u64) {
        let Some(Known { references, .. }) = self.known.get_mut(&number).filter(|_| number != ROOT) else {
            return;
        };
        *references = references.saturating_sub(count);
        if *references == 0
            && let Some(Known { inode, .. }) = self.known.remove(&number)
        {
            self.bytes -= weigh(&inode);
            self.budget.bytes.fetch_sub(weigh(&inode), Ordering::Relaxed);
            if self.known.len() < self.known.capacity() / 8 {
                self.known.shrink_to_fit();
            }
        }
    }
}

impl Drop for Inodes {
    fn drop(&mut self) {
        self.budget.bytes.fetch_sub(self.bytes, Ordering::Relaxed);
        self.budget.mounts.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Inode {
    pub(crate) fn new(item: Item, commit: CommitId, page: Option<&Arc<Page>>) -> Self {
        Self { item, commit, page: page.map(Arc::downgrade).unwrap_or_default() }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;
    use crate::listing::tests::object;

    fn inode(object: braid_client::Object) -> Inode {
        Inode::new(Item::File(Arc::new(object)), CommitId::from_bytes([0; 32]), None)
    }

    #[test]
    fn beyond_the_budget_only_a_mount_above_its_share_has_to_drop_inodes() {
        let budget = Arc::new(InodeBudget::new(10 * weigh(&inode(object("a", 0)))));
        let [mut large, mut small] =
            [(); 2].map(|()| Inodes::new(inode(object("root", 0)), Arc::clone(&budget)));
        let mut exceeded = Box::pin(budget.wait_until_exceeded());
        assert!(exceeded.as_mut().now_or_never().is_none());
        let numbers: Vec<_> = (0..10).map(|generation| large.add(inode(object("a", generation)))).collect();
        assert!(exceeded.as_mut().now_or_never().is_none());
        small.add(inode(object("a", 0)));
        assert!(exceeded.now_or_never().is_some());
        assert_eq!((large.is_above_share(), small.is_above_share()), (true, false));
        numbers.into_iter().for_each(|number| large.forget(number, 1));
        drop(small);
        assert_eq!(budget.bytes.load(Ordering::Relaxed), 0);
    }

    #[test]
    fn different_versions_never_share_an_inode_and_each_lives_while_it_is_referenced() {
        let mut inodes = Inodes::new(inode(object("root", 0)), Arc::new(InodeBudget::new(1 << 20)));
        let mut same_hash = object("a", 1);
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
