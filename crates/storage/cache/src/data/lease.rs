//! The time for which a worker may take its tombstones for complete.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, timeout};

/// Shorter than an erasure on a cluster, so a worker that misses one has stopped using its disk before there is a receipt.
const TERM: Duration = Duration::from_secs(10);

/// Time in which nodes find a worker that is back.
const PATIENCE: Duration = Duration::from_secs(3);

/// A term counts from a *mark*, a reading of this process's clock that a node hands back. So a call that waited while the
/// process hung renews nothing.
#[derive(Debug)]
pub(super) struct Lease {
    start: Instant,
    /// Random, so that marks of an earlier process are invalid.
    first_mark: u64,
    end: watch::Sender<Instant>,
}

impl Lease {
    /// Returns one that is not held.
    pub(super) fn new(first_mark: u64) -> Self {
        let start = Instant::now();
        Self { start, first_mark, end: watch::Sender::new(start) }
    }

    pub(super) fn mark(&self) -> u64 {
        self.first_mark.wrapping_add(self.start.elapsed().as_millis() as u64)
    }

    /// Begins a term at a mark. Returns whether any of it is left.
    pub(super) fn renew(&self, mark: u64) -> bool {
        let marked = Duration::from_millis(mark.wrapping_sub(self.first_mark));
        let is_recent = self.start.elapsed().checked_sub(marked).is_some_and(|age| age < TERM);
        if is_recent {
            self.end.send_modify(|end| *end = (self.start + marked + TERM).max(*end));
        }
        is_recent
    }

    pub(super) fn is_held(&self) -> bool {
        Instant::now() < *self.end.borrow()
    }

    /// Waits a few seconds for it to be held, and returns whether it is.
    pub(super) async fn wait(&self) -> bool {
        let mut ends = self.end.subscribe();
        timeout(PATIENCE, ends.wait_for(|end| Instant::now() < *end)).await.is_ok()
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_recent_mark_of_this_process_renews_it() {
        let lease = Lease::new(u64::MAX);
        assert!(!lease.renew(Lease::new(1 << 40).mark()));
        assert!(!lease.wait().await);
        let mark = lease.mark();
        advance(TERM / 2).await;
        assert_eq!(tokio::join!(lease.wait(), async { lease.renew(mark) }), (true, true));
        advance(TERM / 2).await;
        assert!(!lease.renew(mark));
        assert!(!lease.is_held());
    }
}
