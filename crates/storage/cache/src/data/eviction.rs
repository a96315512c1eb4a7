//! Which blocks stay on the disk: a segmented LRU.
//!
//! A new block is on *probation*, and blocks are evicted only from there. One that is read again later is *protected*, so a scan
//! displaces only other blocks that were read once. Evicted blocks are remembered for a while, so that a new working set that
//! does not fit on probation is protected at its second pass.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use braid_types::Time;

use super::object::BlockId;

/// Reads within this time of the first count as one: a reader that seeks comes back to the same block.
const SAME_READ: Duration = Duration::from_secs(10);

/// The least that a block is charged. It bounds the memory of the index.
const LEAST_CHARGE: u64 = 64 << 10;

/// The file system's unit of allocation.
const PAGE_BYTES: u64 = 4096;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Segment {
    Probation,
    Protected,
    Evicted,
}

#[derive(Debug, Clone, Copy)]
struct Entry {
    segment: Segment,
    turn: u64,
    first_read: Option<Time>,
}

/// The blocks of a segment, least recently used first.
#[derive(Debug, Default)]
struct Queue {
    blocks: BTreeMap<u64, BlockId>,
    bytes: u64,
}

/// The index of the blocks on a disk.
#[derive(Debug)]
pub(super) struct Eviction {
    limit: u64,
    entries: HashMap<BlockId, Entry>,
    queues: [Queue; 3],
    turn: u64,
}

/// Returns the disk space of a block and its checksum.
fn charge(block: BlockId) -> u64 {
    (block.bytes.next_multiple_of(PAGE_BYTES) + PAGE_BYTES).max(LEAST_CHARGE)
}

impl Eviction {
    pub(super) fn new(limit: u64) -> Self {
        Self { limit, entries: HashMap::new(), queues: Default::default(), turn: 0 }
    }

    /// Returns the disk space of all blocks.
    pub(super) fn bytes(&self) -> u64 {
        self.queue(Segment::Probation).bytes + self.queue(Segment::Protected).bytes
    }

    pub(super) fn contains(&self, block: BlockId) -> bool {
        self.kept(block).is_some()
    }

    /// Adds a block, and returns those that must leave the disk for it.
    pub(super) fn insert(&mut self, block: BlockId) -> Vec<BlockId> {
        if !self.contains(block) {
            self.put(block, Segment::Probation);
        }
        let mut evicted = Vec::new();
        while self.bytes() > self.limit
            && let Some(oldest) = self.oldest(Segment::Probation)
        {
            self.put(oldest, Segment::Evicted);
            evicted.push(oldest);
        }
        while let Some(oldest) = self.oldest_beyond(Segment::Evicted, self.limit) {
            self.remove(oldest);
        }
        evicted
    }

    /// Records that a reader took a block. To fetch it ahead, or to warm it, is no read.
    pub(super) fn read(&mut self, block: BlockId, now: Time) {
        let Some(entry) = self.entries.get_mut(&block).filter(|entry| entry.segment != Segment::Evicted)
        else {
            return;
        };
        let is_again = now.since(*entry.first_read.get_or_insert(now)) >= SAME_READ;
        let segment = if is_again { Segment::Protected } else { entry.segment };
        self.put(block, segment);
        while let Some(oldest) = self.oldest_beyond(Segment::Protected, self.limit / 4 * 3) {
            self.put(oldest, Segment::Probation);
        }
    }

    /// Makes a block the newest of its segment.
    pub(super) fn refresh(&mut self, block: BlockId) {
        if let Some(entry) = self.kept(block) {
            self.put(block, entry.segment);
        }
    }

    /// Forgets a block, and returns when it was first read.
    pub(super) fn remove(&mut self, block: BlockId) -> Option<Time> {
        let entry = self.entries.remove(&block)?;
        let queue = &mut self.queues[entry.segment as usize];
        queue.blocks.remove(&entry.turn);
        queue.bytes -= charge(block);
        entry.first_read
    }

    fn put(&mut self, block: BlockId, segment: Segment) {
        let first_read = self.remove(block);
        self.turn += 1;
        self.entries.insert(block, Entry { segment, turn: self.turn, first_read });
        let queue = &mut self.queues[segment as usize];
        queue.blocks.insert(self.turn, block);
        queue.bytes += charge(block);
    }

    fn kept(&self, block: BlockId) -> Option<Entry> {
        self.entries.get(&block).copied().filter(|entry| entry.segment != Segment::Evicted)
    }

    fn queue(&self, segment: Segment) -> &Queue {
        &self.queues[segment as usize]
    }

    fn oldest(&self, segment: Segment) -> Option<BlockId> {
        self.queue(segment).blocks.values().next().copied()
    }

    fn oldest_beyond(&self, segment: Segment, limit: u64) -> Option<BlockId> {
        self.oldest(segment).filter(|_| self.queue(segment).bytes > limit)
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use braid_types::erasure::DataId;

    use super::*;
    use crate::data::object::ObjectId;

    const ROOM: u64 = 100;

    fn block(number: u64) -> BlockId {
        BlockId { object: ObjectId([0; 16]), data: DataId([0; 16]), number, bytes: 1 }
    }

    /// Reads each block three times at once, and returns how many were there.
    fn pass(index: &mut Eviction, blocks: Range<u64>, second: i64) -> usize {
        let read = |number: &u64| {
            let was_there = index.contains(block(*number));
            index.insert(block(*number));
            (0..3).for_each(|_| index.read(block(*number), Time::from_seconds(second)));
            assert!(index.bytes() <= ROOM * LEAST_CHARGE && index.entries.len() as u64 <= 2 * ROOM);
            was_there
        };
        blocks.filter(read).count()
    }

    #[test]
    fn a_scan_leaves_what_was_read_twice() {
        let mut index = Eviction::new(ROOM * LEAST_CHARGE);
        assert_eq!([0, 60].map(|second| pass(&mut index, 0..70, second)), [0, 70]);
        pass(&mut index, 1000..9000, 120);
        assert_eq!(pass(&mut index, 0..70, 180), 70);
    }

    #[test]
    fn a_new_working_set_displaces_the_old_one() {
        let mut index = Eviction::new(ROOM * LEAST_CHARGE);
        assert_eq!([0, 60].map(|second| pass(&mut index, 0..70, second)), [0, 70]);
        assert_eq!([120, 180, 240].map(|second| pass(&mut index, 100..170, second))[2], 70);
    }
}
