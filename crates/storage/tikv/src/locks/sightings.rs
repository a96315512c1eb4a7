//! Locks that have expired by this process's timer.
//!
//! A lock expires by the time in PD's timestamps. That stands still after PD's machine was ahead, so the lock of a dead client would
//! stay for just as long. A live client keeps extending its lock, which shows in the lock's end.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::Timestamp;

/// Maximum number of transactions that are remembered.
const MOST: usize = 1024;
/// A running clock ends a lock first, although PD advances it in steps.
const MARGIN: Duration = Duration::from_secs(1);

/// For each live transaction, the end of its lock in PD's milliseconds and by the timer.
#[derive(Debug, Default)]
pub(super) struct Sightings(Mutex<BTreeMap<Timestamp, (u128, Instant)>>);

impl Sightings {
    /// Notes that a transaction's lock has so much time `left` as of `now`. Returns whether it has had that end for longer.
    pub(super) fn is_overdue(&self, start: Timestamp, now: Timestamp, left: Duration) -> bool {
        let (mut all, end) = (self.0.lock(), u128::from(now.physical()) + left.as_millis());
        if let Some((_, due)) = all.get(&start).filter(|(known, _)| *known == end) {
            return Instant::now() >= *due;
        }
        if all.len() >= MOST {
            all.pop_first();
        }
        // A lock that is meant to last for ever is never due.
        all.extend(Instant::now().checked_add(left.saturating_add(MARGIN)).map(|due| (start, (end, due))));
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_lock_that_is_not_extended_becomes_overdue() {
        let (sightings, now) = (Sightings::default(), Timestamp::from(5 << 18));
        let mut overdue = Vec::new();
        for seconds in [3, 3, 4, 4, 4] {
            overdue.push(sightings.is_overdue(now, now, Duration::from_secs(seconds)));
            tokio::time::advance(Duration::from_secs(3)).await;
        }
        assert_eq!(overdue, [false, false, false, false, true]);
    }
}
