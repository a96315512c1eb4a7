//! What the mounts of one process share: one budget of memory, and one cache on the disk.
//!
//! They share the room, and never the contents. A cache answers before the server is asked for permission, so every key has the
//! [`MountId`] of the mount that has fetched its value.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_resources::shares::{Capacity, Slot, Slots, Tenant};
use braid_types::Result;

use crate::block_cache::BlockCache;
use crate::budget::MemoryShares;
use crate::disk_cache::DiskCache;
use crate::inodes::InodeBudget;
use crate::listing::ListingCache;
use crate::mount::describe_local_failure;

/// Names a mount within its process. None is used twice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct MountId(pub(crate) u64);

/// The limits of all mounts of a process together.
#[derive(Debug, Clone)]
pub struct MountLimits {
    /// The memory of the process, in bytes.
    pub memory_bytes: u64,
    /// The folder for the cache on the disk.
    pub cache_folder: PathBuf,
    /// That cache's size, in bytes.
    pub cache_bytes: u64,
    /// The largest number of mounts that the process will have at once.
    pub max_mounts: u32,
}

/// The memory and the disk space that the mounts of a process share.
pub struct MountResources {
    pub(crate) transfers: TransferMemory,
    pub(crate) blocks: BlockCache,
    pub(crate) listings: ListingCache,
    pub(crate) inodes: Arc<InodeBudget>,
    mounts: AtomicU64,
}

impl MountResources {
    /// Creates empty caches.
    ///
    /// # Errors
    /// `invalid_argument` if the memory is too small for so many mounts, or the folder cannot be written.
    pub fn new(limits: &MountLimits) -> Result<Arc<Self>> {
        let shares = MemoryShares::divide(limits.memory_bytes, limits.max_mounts)?;
        let blocks = DiskCache::create(&limits.cache_folder, limits.cache_bytes, shares.disk_index)
            .and_then(|disk| BlockCache::start(shares.blocks, disk))
            .map_err(|error| describe_local_failure(&limits.cache_folder, "keep a cache in", &error))?;
        Ok(Arc::new(Self {
            transfers: TransferMemory::new(shares.transfers),
            blocks,
            listings: ListingCache::new(shares.listings),
            inodes: Arc::new(InodeBudget::new(shares.inodes)),
            mounts: AtomicU64::new(0),
        }))
    }

    pub(crate) fn issue_mount_id(&self) -> MountId {
        MountId(self.mounts.fetch_add(1, Ordering::Relaxed))
    }
}

/// The memory for transfers. A mount that holds little of it never waits for one that reads much.
pub(crate) struct TransferMemory {
    /// One slot is one KiB.
    slots: Slots,
    limit: usize,
}

impl TransferMemory {
    pub(crate) fn new(bytes: u64) -> Self {
        // `Slots` keeps a quarter more for those who hold little.
        let limit = count_slots(bytes / 5 * 4);
        Self { slots: Slots::new(Capacity::of_amounts(limit)), limit }
    }

    /// Waits for memory for a transfer that a program is waiting for.
    pub(crate) async fn reserve(&self, mount: MountId, bytes: u64) -> Slot {
        self.slots.take(as_tenant(mount), count_slots(bytes).min(self.limit)).await
    }

    /// Reserves memory for reading ahead, if that leaves half of it free.
    pub(crate) fn reserve_spare(&self, mount: MountId, bytes: u64) -> Option<Slot> {
        let count = count_slots(bytes);
        (self.slots.used() + count <= self.limit / 2).then(|| self.slots.try_take(as_tenant(mount), count))?
    }
}

fn count_slots(bytes: u64) -> usize {
    bytes.div_ceil(1 << 10) as usize
}

fn as_tenant(mount: MountId) -> Tenant {
    Tenant { user: mount.0, repository: None }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn transfers_stay_within_their_memory_and_a_busy_mount_leaves_room_for_another() {
        let (memory, busy, other) = (TransferMemory::new(10 << 20), MountId(1), MountId(2));
        let ahead: Vec<_> = std::iter::from_fn(|| memory.reserve_spare(busy, 1 << 20)).collect();
        let reserve_all =
            |mount| std::iter::from_fn(|| memory.reserve(mount, 1 << 20).now_or_never()).collect::<Vec<_>>();
        let (of_busy, of_other) = (reserve_all(busy), reserve_all(other));
        assert_eq!([ahead.len(), of_busy.len(), of_other.len()], [4, 4, 2]);
    }
}
