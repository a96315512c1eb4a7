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
use parking_lot::RwLock;
use xxhash_rust::xxh3::xxh3_64;

/// The least room that a block takes, which bounds the memory for their positions.
const LEAST_BYTES: u64 = 16 << 10;
/// The size of the parts of a block that have a checksum each, so that a small read need not check all of the block.
const PAGE_BYTES: usize = 64 << 10;

/// Names the data of a block.
pub(crate) type Key = [u8; 16];

pub(crate) struct DiskCache {
    file: File,
    capacity: u64,
    /// Held while the file is read or written, so that no block is overwritten during a read.
    ring: RwLock<Ring>,
}

/// Positions only grow. Modulo the capacity, they are offsets in the file.
#[derive(Default)]
struct Ring {
    end: u64,
    blocks: HashMap<Key, Block>,
    /// The keys and positions of all blocks that were written and not overwritten, the oldest first.
    order: VecDeque<(Key, u64)>,
}

struct Block {
    position: u64,
    length: usize,
    checksums: Box<[u64]>,
}

impl Ring {
    /// Forgets a block, unless it has been written again elsewhere.
    fn forget(&mut self, key: &Key, position: u64) {
        if self.blocks.get(key).is_some_and(|block| block.position == position) {
            self.blocks.remove(key);
        }
    }
}

impl DiskCache {
    pub(crate) fn create(folder: &Path, capacity: u64) -> io::Result<Self> {
        std::fs::create_dir_all(folder)?;
        Ok(Self { file: tempfile::tempfile_in(folder)?, capacity, ring: RwLock::default() })
    }

    /// Returns its size, and how much of that has not been used yet.
    pub(crate) fn space(&self) -> (u64, u64) {
        (self.capacity, self.capacity.saturating_sub(self.ring.read().end))
    }

    /// Returns whether it has a block. It says no instead of waiting for a write.
    pub(crate) fn has(&self, key: &Key) -> bool {
        self.ring.try_read().is_some_and(|ring| ring.blocks.contains_key(key))
    }

    /// Returns a range of a block, which must lie within it.
    pub(crate) fn read(&self, key: &Key, range: Range<u64>) -> Option<Bytes> {
        let ring = self.ring.read();
        let (block, start, end) = (ring.blocks.get(key)?, range.start as usize, range.end as usize);
        let (position, first) = (block.position, start - start % PAGE_BYTES);
        let mut pages = vec![0; end.next_multiple_of(PAGE_BYTES).min(block.length) - first];
        let checksums = &block.checksums[first / PAGE_BYTES..];
        if self.file.read_exact_at(&mut pages, position % self.capacity + first as u64).is_ok()
            && pages.chunks(PAGE_BYTES).zip(checksums).all(|(page, checksum)| xxh3_64(page) == *checksum)
        {
            return Some(Bytes::from(pages).slice(start - first..end - first));
        }
        drop(ring);
        tracing::warn!("a block of the cache is damaged, so it is fetched again: check the disk");
        self.ring.write().forget(key, position);
        None
    }

    /// Adds a block in place of the oldest ones.
    pub(crate) fn write(&self, key: Key, data: &[u8]) -> io::Result<()> {
        let checksums = data.chunks(PAGE_BYTES).map(xxh3_64).collect();
        let (mut guard, room) =
            (self.ring.write(), (data.len() as u64).next_multiple_of(4096).max(LEAST_BYTES));
        let ring = &mut *guard;
        if room > self.capacity || ring.blocks.contains_key(&key) {
            return Ok(());
        }
        let fits = ring.end % self.capacity + room <= self.capacity;
        let start = if fits { ring.end } else { ring.end.next_multiple_of(self.capacity) };
        ring.end = start + room;
        while let Some((oldest, position)) =
            ring.order.pop_front_if(|(_, position)| *position + self.capacity < ring.end)
        {
            ring.forget(&oldest, position);
        }
        self.file.write_all_at(data, start % self.capacity)?;
        ring.blocks.insert(key, Block { position: start, length: data.len(), checksums });
        ring.order.push_back((key, start));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_damaged_block_is_forgotten_and_can_be_written_again() {
        let (cache, key) = (DiskCache::create(&std::env::temp_dir(), 500_000).unwrap(), [1; 16]);
        let data: Vec<u8> = (0..200_000_u32).map(|index| (index % 251) as u8).collect();
        cache.write(key, &data).unwrap();
        cache.file.write_all_at(b"damage", 199_000).unwrap();
        assert_eq!(cache.read(&key, 70_000..140_000).unwrap(), data[70_000..140_000]);
        assert_eq!((cache.read(&key, 199_001..199_002), cache.has(&key)), (None, false));
        cache.write(key, &data).unwrap();
        // This overwrites the damaged copy, and leaves the new one.
        cache.write([2; 16], &data).unwrap();
        assert_eq!(cache.read(&key, 0..200_000).unwrap(), data);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]
        #[test]
        fn a_block_is_read_as_it_was_written_or_not_at_all(capacity in 0_u64..200_000, sizes in prop::collection::vec(1_u64..70_000, 1..30)) {
            let cache = DiskCache::create(&std::env::temp_dir(), capacity).unwrap();
            for (newest, size) in sizes.iter().enumerate() {
                cache.write([newest as u8; 16], &vec![newest as u8; *size as usize]).unwrap();
                prop_assert!(cache.has(&[newest as u8; 16]) || size + LEAST_BYTES > capacity);
                for (index, size) in sizes.iter().enumerate().take(newest + 1) {
                    let read = cache.read(&[index as u8; 16], 0..*size);
                    prop_assert!(read.is_none_or(|data| data == vec![index as u8; *size as usize]));
                }
            }
            prop_assert!(cache.file.metadata().unwrap().len() <= capacity);
        }
    }
}
