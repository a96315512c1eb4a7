//! Turnover of a bounded cache: how long its entries last.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// A cache that turns over in less than this time is short of space.
const SHORT: Duration = Duration::from_mins(10);

/// Tracks inserted bytes relative to a cache's capacity.
#[derive(Debug)]
pub(crate) struct Turnover {
    room: u64,
    filling: Mutex<Filling>,
}

#[derive(Debug)]
struct Filling {
    begun: Instant,
    bytes: u64,
    /// Whether the cache was short of space at its last turnover.
    was_short: bool,
}

impl Turnover {
    pub(crate) fn new(room: usize) -> Self {
        let filling = Filling { begun: Instant::now(), bytes: 0, was_short: false };
        Self { room: room as u64, filling: Mutex::new(filling) }
    }

    /// Records the insertion of `bytes` bytes.
    pub(crate) fn add(&self, bytes: usize) {
        let mut filling = self.filling.lock();
        filling.bytes += bytes as u64;
        if filling.bytes >= self.room {
            let was_short = filling.begun.elapsed() < SHORT;
            *filling = Filling { begun: Instant::now(), bytes: 0, was_short };
        }
    }

    /// Returns whether the cache is short of space, so that entries are evicted soon.
    pub(crate) fn is_short(&self) -> bool {
        let filling = self.filling.lock();
        filling.was_short && filling.begun.elapsed() < SHORT
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_cache_is_short_of_room_while_it_is_filled_anew_too_soon() {
        let turnover = Turnover::new(100);
        turnover.add(99);
        assert!(!turnover.is_short(), "there is room yet");
        turnover.add(1);
        assert!(turnover.is_short());
        advance(SHORT).await;
        assert!(!turnover.is_short(), "it was not filled again");
        turnover.add(100);
        assert!(!turnover.is_short());
        turnover.add(100);
        assert!(turnover.is_short());
    }
}
