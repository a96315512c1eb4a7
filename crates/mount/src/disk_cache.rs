//! Blocks on the local disk: a ring in one file without a name. It never exceeds its size, and nothing is left after a crash.

use std::collections::{HashMap, VecDeque};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

use bytes::Bytes;
use parking_lot::RwLock;

/// The least room that a block takes, which bounds the memory for their positions.
const LEAST_BYTES: u64 = 16 << 10;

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
    positions: HashMap<Key, u64>,
    /// The oldest first.
    order: VecDeque<Key>,
}

impl DiskCache {
    pub(crate) fn create(folder: &Path, capacity: u64) -> io::Result<Self> {
        std::fs::create_dir_all(folder)?;
        Ok(Self { file: tempfile::tempfile_in(folder)?, capacity, ring: RwLock::default() })
    }

    /// Returns whether it has a block. It says no instead of waiting for a write.
    pub(crate) fn has(&self, key: &Key) -> bool {
        self.ring.try_read().is_some_and(|ring| ring.positions.contains_key(key))
    }

    /// Returns a range of a block, which must lie within it.
    pub(crate) fn read(&self, key: &Key, range: Range<u64>) -> Option<Bytes> {
        let ring = self.ring.read();
        let offset = ring.positions.get(key)? % self.capacity + range.start;
        let mut data = vec![0; (range.end - range.start) as usize];
        self.file.read_exact_at(&mut data, offset).ok().map(|()| data.into())
    }

    /// Adds a block in place of the oldest ones.
    pub(crate) fn write(&self, key: Key, data: &[u8]) -> io::Result<()> {
        let (mut guard, room) =
            (self.ring.write(), (data.len() as u64).next_multiple_of(4096).max(LEAST_BYTES));
        let ring = &mut *guard;
        if room > self.capacity || ring.positions.contains_key(&key) {
            return Ok(());
        }
        let fits = ring.end % self.capacity + room <= self.capacity;
        let start = if fits { ring.end } else { ring.end.next_multiple_of(self.capacity) };
        ring.end = start + room;
        while let Some(oldest) =
            ring.order.pop_front_if(|oldest| ring.positions[oldest] + self.capacity < ring.end)
        {
            ring.positions.remove(&oldest);
        }
        self.file.write_all_at(data, start % self.capacity)?;
        ring.positions.insert(key, start);
        ring.order.push_back(key);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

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
