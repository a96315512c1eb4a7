//! Detection of hot files, which a node reads so often that two workers should share the reads.

use std::time::Duration;

use braid_tree::FileId;
use parking_lot::Mutex;
use tokio::time::Instant;

/// A file is hot after this many reads within one window.
pub(crate) const HOT_READS: u32 = 256;
const WINDOW: Duration = Duration::from_secs(1);

/// Files that share a counter count as one, which costs a second copy in the cache at worst.
const COUNTERS: usize = 4096;

/// Counts the reads of each file, in constant memory.
#[derive(Debug)]
pub(crate) struct HotFiles(Box<[Mutex<Counter>]>);

#[derive(Debug)]
struct Counter {
    since: Instant,
    reads: u32,
}

impl HotFiles {
    pub(crate) fn new() -> Self {
        let since = Instant::now();
        Self((0..COUNTERS).map(|_| Mutex::new(Counter { since, reads: 0 })).collect())
    }

    /// Counts a read, and returns whether it goes to the second owner: every other read of a hot file does.
    pub(crate) fn goes_to_second_owner(&self, file: FileId) -> bool {
        let id = file.as_bytes();
        let mut counter = self.0[usize::from(u16::from_le_bytes([id[0], id[1]])) % COUNTERS].lock();
        if counter.since.elapsed() >= WINDOW {
            *counter = Counter { since: Instant::now(), reads: 0 };
        }
        counter.reads += 1;
        counter.reads > HOT_READS && counter.reads.is_multiple_of(2)
    }
}
