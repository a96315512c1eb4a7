//! Blocks on the local disk: a ring in one file without a name. It never exceeds its size, and nothing is left after a crash.
//!
//! The checksums of their pages stay in memory. A block with a damaged page is forgotten, so that it is fetched again.

use std::collections::{HashMap, VecDeque};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

use bytes::Bytes;
use parking_lot::Mutex;
use xxhash_rust::xxh3::xxh3_64;

use crate::resources::MountId;

/// The least room that a block takes.
const LEAST_BYTES: u64 = 16 << 10;
/// The size of the parts of a block that have a checksum each, so that a small read need not check all of the block.
const PAGE_BYTES: usize = 64 << 10;
/// What a block takes of the memory, besides its checksums.
const ENTRY_BYTES: u64 = 192;

/// Names the data of a block, as one mount has fetched it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct BlockKey {
    pub(crate) mount: MountId,
    pub(crate) hash: [u8; 16],
}

/// Any thread may read, but only one may write and discard.
pub(crate) struct DiskCache {
    file: File,
    capacity: u64,
    max_index_bytes: u64,
    /// It is not held while the file is read or written. A block leaves it before it is overwritten, so a read that still finds
    /// its block there at its end has read that block.
    ring: Mutex<Ring>,
}

/// Positions only grow. Modulo the capacity, they are offsets in the file.
#[derive(Default)]
struct Ring {
    end: u64,
    blocks: HashMap<BlockKey, Block>,
    /// The keys, positions and weights in memory of all blocks that were written and not overwritten, the oldest first.
    order: VecDeque<(BlockKey, u64, u64)>,
    /// The sum of those weights.
    index_bytes: u64,
}

#[derive(Clone)]
struct Block {
    position: u64,
    length: usize,
    checksums: Box<[u64]>,
}

impl Ring {
    fn holds(&self, key: &BlockKey, position: u64) -> bool {
        self.blocks.get(key).is_some_and(|block| block.position == position)
    }

    /// Forgets a block, unless it has been written again elsewhere.
    fn forget(&mut self, key: &BlockKey, position: u64) {
        if self.holds(key, position) {
            self.blocks.remove(key);
        }
    }
}

fn measure_room(length: usize) -> u64 {
    (length as u64).next_multiple_of(4096).max(LEAST_BYTES)
}

impl DiskCache {
    /// Creates a cache of `capacity` bytes, which holds fewer blocks than fit if they would take more than `max_index_bytes` of memory.
    pub(crate) fn create(folder: &Path, capacity: u64, max_index_bytes: u64) -> io::Result<Self> {
        std::fs::create_dir_all(folder)?;
        Ok(Self { file: tempfile::tempfile_in(folder)?, capacity, max_index_bytes, ring: Mutex::default() })
    }

    /// Returns its size, and how much of that has not been used yet.
    pub(crate) fn space(&self) -> (u64, u64) {
        (self.capacity, self.capacity.saturating_sub(self.ring.lock().end))
    }

    pub(crate) fn has(&self, key: &BlockKey) -> bool {
        self.ring.lock().blocks.contains_key(key)
    }

    /// Returns a range of a block, which must lie within it.
    pub(crate) fn read(&self, key: &BlockKey, range: Range<u64>) -> Option<Bytes> {
        let block = self.ring.lock().blocks.get(key)?.clone();
        let (start, end) = (range.start as usize, range.end as usize);
        let (position, first) = (block.position, start - start % PAGE_BYTES);
        let mut pages = vec![0; end.next_multiple_of(PAGE_BYTES).min(block.length) - first];
        let checksums = &block.checksums[first / PAGE_BYTES..];
        let is_whole = self.file.read_exact_at(&mut pages, position % self.capacity + first as u64).is_ok()
            && pages.chunks(PAGE_BYTES).zip(checksums).all(|(page, checksum)| xxh3_64(page) == *checksum);
        if !self.ring.lock().holds(key, position) {
            return None;
        }
        if !is_whole {
            tracing::warn!("a block of the cache is damaged, so it is fetched again: check the disk");
            self.ring.lock().forget(key, position);
            return None;
        }
        Some(Bytes::from(pages).slice(start - first..end - first))
    }

    /// Adds a block in place of the oldest ones.
    pub(crate) fn write(&self, key: BlockKey, data: &[u8]) -> io::Result<()> {
        let room = measure_room(data.len());
        if room > self.capacity || self.has(&key) {
            return Ok(());
        }
        let checksums: Box<[u64]> = data.chunks(PAGE_BYTES).map(xxh3_64).collect();
        let position = self.make_room(key, room, ENTRY_BYTES + size_of_val(&*checksums) as u64);
        self.file.write_all_at(data, position % self.capacity)?;
        self.ring.lock().blocks.insert(key, Block { position, length: data.len(), checksums });
        Ok(())
    }

    /// Forgets the oldest blocks until a new one fits, and returns its position.
    fn make_room(&self, key: BlockKey, room: u64, weight: u64) -> u64 {
        let ring = &mut *self.ring.lock();
        let fits = ring.end % self.capacity + room <= self.capacity;
        let start = if fits { ring.end } else { ring.end.next_multiple_of(self.capacity) };
        (ring.end, ring.index_bytes) = (start + room, ring.index_bytes + weight);
        while let Some((oldest, position, weight)) = ring.order.pop_front_if(|(_, position, _)| {
            *position + self.capacity < ring.end || ring.index_bytes > self.max_index_bytes
        }) {
            ring.forget(&oldest, position);
            ring.index_bytes -= weight;
        }
        ring.order.push_back((key, start, weight));
        start
    }

    /// Forgets the blocks of a mount, and gives their space back to the file system.
    pub(crate) fn discard(&self, mount: MountId) -> io::Result<()> {
        let discarded: Vec<_> = self.ring.lock().blocks.extract_if(|key, _| key.mount == mount).collect();
        discarded.into_iter().try_for_each(|(_, block)| self.punch_hole(&block))
    }

    #[cfg(target_os = "linux")]
    fn punch_hole(&self, block: &Block) -> io::Result<()> {
        use rustix::fs::{FallocateFlags, fallocate};
        let mode = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
        Ok(fallocate(&self.file, mode, block.position % self.capacity, measure_room(block.length))?)
    }

    #[cfg(not(target_os = "linux"))]
    fn punch_hole(&self, _: &Block) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn key_of(number: usize) -> BlockKey {
        BlockKey { mount: MountId(number as u64 % 2), hash: [number as u8; 16] }
    }

    #[test]
    fn many_small_blocks_take_no_more_memory_than_the_index_has() {
        let cache = DiskCache::create(&std::env::temp_dir(), 1 << 30, 3 * (ENTRY_BYTES + 8)).unwrap();
        (0..5).for_each(|number| cache.write(key_of(number), b"small").unwrap());
        assert_eq!(
            [0, 1, 2, 3, 4].map(|number| cache.has(&key_of(number))),
            [false, false, true, true, true]
        );
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn the_data_of_a_mount_that_has_ended_leaves_the_disk_and_that_of_others_stays() {
        let cache = DiskCache::create(&std::env::temp_dir(), 1 << 20, 1 << 20).unwrap();
        (1..5).for_each(|number| cache.write(key_of(number), &[number as u8; 20_000]).unwrap());
        cache.discard(MountId(1)).unwrap();
        let mut stored = vec![0; cache.file.metadata().unwrap().len() as usize];
        cache.file.read_exact_at(&mut stored, 0).unwrap();
        assert!(stored.iter().all(|byte| byte % 2 == 0));
        assert_eq!(
            [1, 2, 3, 4].map(|number| cache.read(&key_of(number), 0..20_000).is_some()),
            [false, true, false, true]
        );
    }

    #[test]
    fn a_read_beside_writes_gives_its_own_block_or_nothing() {
        let cache = DiskCache::create(&std::env::temp_dir(), 3 * LEAST_BYTES, 1 << 20).unwrap();
        std::thread::scope(|scope| {
            let writer = scope.spawn(|| {
                (0..2000).for_each(|turn| cache.write(key_of(turn % 8), &[turn as u8 % 8; 9000]).unwrap());
            });
            for number in (0..8).cycle().take_while(|_| !writer.is_finished()) {
                assert!(
                    cache.read(&key_of(number), 0..9000).is_none_or(|data| data == [number as u8; 9000][..])
                );
            }
        });
    }

    #[test]
    fn a_damaged_block_is_forgotten_and_can_be_written_again() {
        let (cache, key) = (DiskCache::create(&std::env::temp_dir(), 500_000, 1 << 20).unwrap(), key_of(1));
        let data: Vec<u8> = (0..200_000_u32).map(|index| (index % 251) as u8).collect();
        cache.write(key, &data).unwrap();
        cache.file.write_all_at(b"damage", 199_000).unwrap();
        assert_eq!(cache.read(&key, 70_000..140_000).unwrap(), data[70_000..140_000]);
        assert_eq!((cache.read(&key, 199_001..199_002), cache.has(&key)), (None, false));
        cache.write(key, &data).unwrap();
        // This overwrites the damaged copy, and leaves the new one.
        cache.write(key_of(2), &data).unwrap();
        assert_eq!(cache.read(&key, 0..200_000).unwrap(), data);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]
        #[test]
        fn a_block_is_read_as_it_was_written_or_not_at_all(capacity in 0_u64..200_000, sizes in prop::collection::vec(1_u64..70_000, 1..30)) {
            let cache = DiskCache::create(&std::env::temp_dir(), capacity, 1 << 20).unwrap();
            for (newest, size) in sizes.iter().enumerate() {
                cache.write(key_of(newest), &vec![newest as u8; *size as usize]).unwrap();
                prop_assert!(cache.has(&key_of(newest)) || size + LEAST_BYTES > capacity);
                for (index, size) in sizes.iter().enumerate().take(newest + 1) {
                    let read = cache.read(&key_of(index), 0..*size);
                    prop_assert!(read.is_none_or(|data| data == vec![index as u8; *size as usize]));
                }
            }
            prop_assert!(cache.file.metadata().unwrap().len() <= capacity);
        }
    }
}
