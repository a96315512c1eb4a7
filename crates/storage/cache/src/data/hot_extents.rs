//! Detection of hot extents, which so many readers ask a node for that two workers should share them.

use std::time::Duration;

use braid_types::Time;
use parking_lot::Mutex;
use xxhash_rust::xxh3::xxh3_64;

/// An extent is hot after this many readers within one window.
const HOT_READERS: u32 = 32;
const WINDOW: Duration = Duration::from_secs(10);

/// An extent takes the counter of another, so a scan of many makes none of them hot.
const COUNTERS: u64 = 4096;

/// Counts the readers of each extent, in constant memory.
#[derive(Debug)]
pub(super) struct HotExtents(Box<[Mutex<Counter>]>);

#[derive(Debug, Default)]
struct Counter {
    extent: u64,
    since: Time,
    readers: u32,
}

impl HotExtents {
    pub(super) fn new() -> Self {
        Self((0..COUNTERS).map(|_| Mutex::default()).collect())
    }

    /// Counts a reader, and returns whether it goes to the second owner: every other reader of a hot extent does.
    pub(super) fn goes_to_second_owner(&self, extent: &[u8], now: Time) -> bool {
        let extent = xxh3_64(extent);
        let mut counter = self.0[(extent % COUNTERS) as usize].lock();
        if !counter.counts(extent, now) {
            *counter = Counter { extent, since: now, readers: 0 };
        }
        counter.readers += 1;
        counter.readers > HOT_READERS && counter.readers.is_multiple_of(2)
    }

    pub(super) fn is_hot(&self, extent: &[u8], now: Time) -> bool {
        let extent = xxh3_64(extent);
        let counter = self.0[(extent % COUNTERS) as usize].lock();
        counter.counts(extent, now) && counter.readers > HOT_READERS
    }
}

impl Counter {
    fn counts(&self, extent: u64, now: Time) -> bool {
        self.extent == extent && now.since(self.since) < WINDOW
    }
}
