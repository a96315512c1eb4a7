//! Blocks that have been fetched: the latest in memory, and more on the disk.
//!
//! A new block can be read from memory at once, while one thread writes it to the disk. Until then it keeps the reservation of its
//! transfer, so a slow disk holds up further transfers instead of filling the memory.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::ops::Range;
use std::sync::{Arc, mpsc};

use braid_resources::shares::Slot;
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;

use crate::disk_cache::{BlockKey, DiskCache};
use crate::resources::MountId;

/// Each read of the disk takes a thread and a buffer.
const MAX_DISK_READS: usize = 16;
/// What a block takes of the memory besides its data.
const ENTRY_BYTES: u64 = 256;

pub(crate) struct BlockCache {
    memory: Arc<Mutex<HashMap<BlockKey, Bytes>>>,
    pub(crate) disk: Arc<DiskCache>,
    disk_reads: Semaphore,
    changes: mpsc::Sender<CacheChange>,
}

enum CacheChange {
    Add(BlockKey, Bytes, Slot),
    Discard(MountId),
}

/// The one thread that changes the disk, and that removes blocks from the memory.
struct CacheWriter {
    memory: Arc<Mutex<HashMap<BlockKey, Bytes>>>,
    disk: Arc<DiskCache>,
    /// The blocks that are still in memory after their write, with their weights, the oldest first.
    kept: VecDeque<(BlockKey, u64)>,
    kept_bytes: u64,
    max_bytes: u64,
    has_warned: bool,
}

impl BlockCache {
    /// Starts the thread that writes to `disk`. It ends with this cache.
    pub(crate) fn start(memory_bytes: u64, disk: DiskCache) -> io::Result<Self> {
        let (memory, disk, (changes, received)) = (Arc::default(), Arc::new(disk), mpsc::channel());
        let mut writer = CacheWriter {
            memory: Arc::clone(&memory),
            disk: Arc::clone(&disk),
            kept: VecDeque::new(),
            kept_bytes: 0,
            max_bytes: memory_bytes,
            has_warned: false,
        };
        let apply_all = move || received.into_iter().for_each(|change| writer.apply(change));
        std::thread::Builder::new().name("cache-writer".to_owned()).spawn(apply_all)?;
        Ok(Self { memory, disk, disk_reads: Semaphore::new(MAX_DISK_READS), changes })
    }

    pub(crate) fn has(&self, key: &BlockKey) -> bool {
        self.memory.lock().contains_key(key) || self.disk.has(key)
    }

    pub(crate) fn find_in_memory(&self, key: &BlockKey) -> Option<Bytes> {
        self.memory.lock().get(key).cloned()
    }

    /// Returns a range of a block, which must lie within it.
    pub(crate) async fn read(&self, key: BlockKey, range: Range<u64>) -> Option<Bytes> {
        if let Some(data) = self.find_in_memory(&key) {
            return Some(data.slice(range.start as usize..range.end as usize));
        }
        if !self.disk.has(&key) {
            return None;
        }
        let (_turn, disk) = (self.disk_reads.acquire().await, Arc::clone(&self.disk));
        spawn_blocking(move || disk.read(&key, range)).await.ok()?
    }

    pub(crate) fn add(&self, key: BlockKey, data: Bytes, reservation: Slot) {
        self.memory.lock().insert(key, data.clone());
        self.changes.send(CacheChange::Add(key, data, reservation)).ok();
    }

    /// Removes the blocks of a mount that has ended.
    pub(crate) fn discard(&self, mount: MountId) {
        self.changes.send(CacheChange::Discard(mount)).ok();
    }
}

impl CacheWriter {
    fn apply(&mut self, change: CacheChange) {
        let applied = match change {
            CacheChange::Add(key, data, _reservation) => {
                let written = self.disk.write(key, &data);
                self.keep(key, ENTRY_BYTES + data.len() as u64);
                written
            }
            CacheChange::Discard(mount) => {
                self.memory.lock().retain(|key, _| key.mount != mount);
                self.disk.discard(mount)
            }
        };
        if let Err(error) = applied
            && !std::mem::replace(&mut self.has_warned, true)
        {
            tracing::warn!(%error, "the cache cannot be written, so data is fetched again");
        }
    }

    fn keep(&mut self, key: BlockKey, weight: u64) {
        self.kept.push_back((key, weight));
        self.kept_bytes += weight;
        while self.kept_bytes > self.max_bytes
            && let Some((oldest, weight)) = self.kept.pop_front()
        {
            self.kept_bytes -= weight;
            self.memory.lock().remove(&oldest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resources::TransferMemory;

    #[tokio::test]
    async fn memory_keeps_the_latest_blocks_and_no_mount_gets_those_of_another() {
        let disk = DiskCache::create(&std::env::temp_dir(), 1 << 20, 1 << 20).unwrap();
        let (cache, transfers) = (BlockCache::start(25_000, disk).unwrap(), TransferMemory::new(1 << 20));
        let key = |mount, number| BlockKey { mount: MountId(mount), hash: [number; 16] };
        // Each reservation takes all the memory, so it is granted once the block before it has been written.
        let wait_for_writer = || transfers.reserve(MountId(1), u64::MAX);
        for number in 0..5 {
            cache.add(key(1, number), vec![number; 10_000].into(), wait_for_writer().await);
        }
        drop(wait_for_writer().await);
        let in_memory = [0, 1, 2, 3, 4].map(|number| cache.find_in_memory(&key(1, number)).is_some());
        assert_eq!(in_memory, [false, false, false, true, true]);
        for number in 0..5 {
            assert_eq!(cache.read(key(1, number), 7..9).await.unwrap(), [number; 2][..]);
            assert_eq!(cache.read(key(2, number), 7..9).await, None);
        }
        cache.add(key(2, 0), vec![9].into(), wait_for_writer().await);
        cache.discard(MountId(1));
        cache.add(key(2, 1), vec![9].into(), wait_for_writer().await);
        drop(wait_for_writer().await);
        assert!(cache.has(&key(2, 0)) && (0..5).all(|number| !cache.has(&key(1, number))));
    }
}
