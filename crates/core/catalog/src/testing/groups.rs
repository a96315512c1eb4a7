//! Group commit: concurrent requests on one branch share transactions, and nothing else.

use std::sync::atomic::Ordering;

use crate::testing::lake::*;

impl Lake {
    /// Returns the number of transactions since the last call.
    pub fn commits(&self) -> u64 {
        self.world.counters.commits.swap(0, Ordering::Relaxed)
    }
}
