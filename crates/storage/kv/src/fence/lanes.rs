//! Assignment of lanes to the transactions of this process.

use braid_boxed::boxed;
use parking_lot::Mutex;
use std::{collections::BTreeSet, sync::Arc};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// This process's pool of the lanes of one fence. A lane serves one transaction at a time, so that
/// transactions of this process never conflict over a stripe. Clones share the lanes.
///
/// Transactions in sequence alternate between the pool's *home* lane and the next one: the lane that was used last may
/// still have the lock of its commit, and any other may be another process's.
#[derive(Clone, Debug)]
pub struct LanePool {
    lanes: u16,
    permits: Arc<Semaphore>,
    state: Arc<Mutex<State>>,
}

#[derive(Debug)]
struct State {
    free: BTreeSet<u16>,
    home: u16,
    last_used: Option<u16>,
}

/// A lane, held until dropped.
#[derive(Debug)]
pub struct LaneGuard {
    lane: u16,
    state: Arc<Mutex<State>>,
    // Dropped after `drop` has returned the lane, so that the next holder of the permit finds one.
    _permit: OwnedSemaphorePermit,
}

impl LanePool {
    /// Creates a pool of the lanes `0..lanes` with the home `home % lanes`. Processes that share a fence should have
    /// different homes.
    ///
    /// # Panics
    /// If `lanes` is 0.
    pub fn new(lanes: u16, home: u16) -> Self {
        assert!(lanes > 0, "a fence has at least one lane");
        let state = Arc::new(Mutex::new(State { free: (0..lanes).collect(), home, last_used: None }));
        Self { lanes, permits: Arc::new(Semaphore::new(usize::from(lanes))), state }
    }

    /// Waits for a lane. Callers are served in order of arrival.
    #[boxed]
    pub async fn acquire(&self) -> LaneGuard {
        let permit = Arc::clone(&self.permits).acquire_owned().await.expect("the semaphore is never closed");
        let State { free, home, last_used } = &mut *self.state.lock();
        let home = *home % self.lanes;
        let rested =
            free.range(home..).chain(free.range(..home)).copied().find(|lane| Some(*lane) != *last_used);
        let lane = rested.or(*last_used).expect("a permit stands for a free lane");
        free.remove(&lane);
        LaneGuard { lane, state: Arc::clone(&self.state), _permit: permit }
    }

    /// Returns the home as it was given, which may be beyond the lanes.
    pub fn home(&self) -> u16 {
        self.state.lock().home
    }

    /// Changes the home, after a conflict with another process.
    pub fn move_to(&self, home: u16) {
        self.state.lock().home = home;
    }
}

impl LaneGuard {
    /// Returns the lane held.
    pub fn lane(&self) -> u16 {
        self.lane
    }
}

impl Drop for LaneGuard {
    fn drop(&mut self) {
        let mut state = self.state.lock();
        state.free.insert(self.lane);
        state.last_used = Some(self.lane);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;

    #[tokio::test]
    async fn a_lane_is_held_by_one_at_a_time() {
        let pool = LanePool::new(2, 1);
        let (first, second) = (pool.acquire().await, pool.acquire().await);
        assert_eq!((first.lane(), second.lane()), (1, 0));

        let mut third = Box::pin(pool.acquire());
        assert!(third.as_mut().now_or_never().is_none());
        drop(first);
        assert_eq!(third.await.lane(), 1);
    }

    #[tokio::test]
    async fn waiters_are_served_in_order() {
        let pool = LanePool::new(1, 0);
        let held = pool.acquire().await;
        let mut early = Box::pin(pool.acquire());
        let mut late = Box::pin(pool.acquire());
        assert!(early.as_mut().now_or_never().is_none());
        assert!(late.as_mut().now_or_never().is_none());
        drop(held);
        assert!(late.as_mut().now_or_never().is_none());
        drop(early.await);
        late.await;
    }

    #[tokio::test]
    async fn transactions_in_sequence_stay_at_home_even_after_a_burst() {
        let pool = LanePool::new(8, 2);
        drop(futures::future::join_all((0..8).map(|_| pool.acquire())).await);
        for lane in [2, 3, 2, 3] {
            assert_eq!(pool.acquire().await.lane(), lane);
        }
        pool.move_to(14);
        for lane in [6, 7, 6] {
            assert_eq!(pool.acquire().await.lane(), lane);
        }
    }
}
