//! A circuit breaker for a failing store.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// Number of consecutive failures after which the store is skipped.
const MOST_FAILURES: u32 = 3;

/// Time for which the store is skipped before one request probes it.
const REST: Duration = Duration::from_secs(10);

/// Health of a store, based on its latest requests.
#[derive(Debug, Default)]
pub(crate) struct Health(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    failures: u32,
    rests_until: Option<Instant>,
}

impl Health {
    /// Returns whether to send a request to the store. After a pause, only the first caller gets `true`.
    pub(crate) fn is_good(&self) -> bool {
        let mut state = self.0.lock();
        match state.rests_until {
            Some(end) if Instant::now() < end => false,
            Some(_) => {
                state.rests_until = Some(Instant::now() + REST);
                true
            }
            None => true,
        }
    }

    /// Returns whether the store is currently skipped.
    pub(crate) fn rests(&self) -> bool {
        self.0.lock().rests_until.is_some_and(|end| Instant::now() < end)
    }

    /// Records a response from the store.
    pub(crate) fn succeeded(&self) {
        *self.0.lock() = State::default();
    }

    /// Records a failure or a timeout.
    pub(crate) fn failed(&self) {
        let mut state = self.0.lock();
        state.failures += 1;
        if state.failures >= MOST_FAILURES {
            state.rests_until = Some(Instant::now() + REST);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_store_that_fails_is_asked_once_after_a_rest() {
        let health = Health::default();
        health.failed();
        health.succeeded();
        (0..2).for_each(|_| health.failed());
        assert!(health.is_good());
        health.failed();
        assert!(!health.is_good());
        tokio::time::advance(REST).await;
        assert_eq!([health.is_good(), health.is_good()], [true, false]);
        health.succeeded();
        assert!(health.is_good());
    }
}
