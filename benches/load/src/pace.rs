//! Pacing of calls: closed loop, or open loop at a fixed rate.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use tokio::sync::Semaphore;

/// The policy for when calls start.
#[derive(Clone)]
pub(crate) enum Pace {
    /// Each client makes its next call when it receives a response.
    Closed,
    /// Calls are due at a fixed rate. A call waits if no client is free, and its latency counts from when it
    /// was due.
    Open(Arc<Schedule>),
}

/// A fixed-rate schedule of calls.
pub(crate) struct Schedule {
    started: Instant,
    per_second: f64,
    /// One permit for each call that is due but has not started.
    due: Semaphore,
    begun: AtomicU64,
    over: AtomicBool,
}

impl Pace {
    /// Starts pacing: open loop at `per_second` calls per second if given, otherwise closed loop.
    pub(crate) fn begin(per_second: Option<f64>) -> Self {
        let Some(per_second) = per_second else { return Self::Closed };
        let schedule = Arc::new(Schedule {
            started: Instant::now(),
            per_second,
            due: Semaphore::new(0),
            begun: AtomicU64::new(0),
            over: AtomicBool::new(false),
        });
        let released = Arc::clone(&schedule);
        // A dedicated thread sleeps more precisely than the runtime's timer, which has millisecond
        // resolution.
        tokio::task::spawn_blocking(move || released.release());
        Self::Open(schedule)
    }

    /// Waits until a call may start. Returns its scheduled time.
    pub(crate) async fn next(&self) -> Instant {
        match self {
            Self::Closed => Instant::now(),
            Self::Open(schedule) => schedule.next().await,
        }
    }

    /// Stops scheduling calls.
    pub(crate) fn end(&self) {
        if let Self::Open(schedule) = self {
            schedule.over.store(true, Ordering::Relaxed);
        }
    }
}

impl Schedule {
    async fn next(&self) -> Instant {
        self.due.acquire().await.expect("nobody closes it").forget();
        self.started + self.due_after(self.begun.fetch_add(1, Ordering::Relaxed))
    }

    /// Returns when the call with this number is due.
    fn due_after(&self, number: u64) -> Duration {
        Duration::from_secs_f64(number as f64 / self.per_second)
    }

    fn release(&self) {
        let mut released = 0;
        while !self.over.load(Ordering::Relaxed) {
            let due = (self.started.elapsed().as_secs_f64() * self.per_second) as u64 + 1;
            self.due.add_permits(usize::try_from(due - released).unwrap_or(usize::MAX));
            released = due;
            std::thread::sleep(
                self.due_after(due).saturating_sub(self.started.elapsed()).min(Duration::from_millis(50)),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_open_loop_counts_from_when_a_call_was_due() {
        let pace = Pace::begin(Some(1000.0));
        let first = pace.next().await;
        std::thread::sleep(Duration::from_millis(20));
        let dues = [pace.next().await, pace.next().await];
        assert_eq!(dues.map(|due| due - first), [1, 2].map(Duration::from_millis));
        assert!(dues[1].elapsed() > Duration::from_millis(10), "the call is late, and that counts");
        pace.end();
    }

    #[tokio::test]
    async fn no_more_calls_begin_than_are_due() {
        let pace = Pace::begin(Some(200.0));
        let started = Instant::now();
        for _ in 0..11 {
            pace.next().await;
        }
        assert!(started.elapsed() >= Duration::from_millis(49), "{:?}", started.elapsed());
        pace.end();
    }
}
