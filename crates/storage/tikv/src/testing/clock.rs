//! The cluster's wall clock. It follows the runtime's clock or the machine's, and can be advanced.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

use super::options::Options;

#[derive(Debug)]
pub(super) struct Clock {
    began: Instant,
    machine_ms: Option<fn() -> u64>,
    /// What is added to the time that has passed: the milliseconds since 1970 at its start, and all manual advances.
    base: AtomicU64,
}

impl Clock {
    pub(super) fn of(options: &Options) -> Self {
        let base = if options.machine_ms.is_some() { 0 } else { options.now_ms };
        Self { began: Instant::now(), machine_ms: options.machine_ms, base: AtomicU64::new(base) }
    }

    /// Returns the milliseconds since 1970.
    pub(super) fn now(&self) -> u64 {
        let passed = self.machine_ms.map_or_else(|| whole_milliseconds(self.began.elapsed()), |read| read());
        self.base.load(Ordering::SeqCst).wrapping_add(passed)
    }

    pub(super) fn turn_back(&self, by: Duration) {
        self.base.fetch_sub(whole_milliseconds(by), Ordering::SeqCst);
    }

    pub(super) fn advance(&self, by: Duration) {
        self.base.fetch_add(whole_milliseconds(by), Ordering::SeqCst);
    }
}

fn whole_milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
