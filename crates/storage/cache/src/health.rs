//! A circuit breaker for a failing store.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

/// Number of consecutive failures after which the store is skipped.
const MAX_FAILURES: u32 = 3;

/// Time for which the store is skipped before one request probes it.
const REST: Duration = Duration::from_secs(10);

/// Health of a store, based on its latest requests.
#[derive(Debug, Default)]
pub(crate) struct Health(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    failures: u32,
    rests_until: Option<Instant>,
    answered: Option<Instant>,
}

/// A request in flight. If it is dropped without a verdict once it is overdue, it counts as a failure. Callers that
/// give up on a silent store thus open the breaker for later ones.
#[must_use]
pub(crate) struct Watch<'a> {
    health: &'a Health,
    /// `None` after the verdict.
    overdue: Option<Instant>,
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
        *self.0.lock() = State { answered: Some(Instant::now()), ..State::default() };
    }

    /// Watches a request that begins now, and is overdue after `patience`.
    pub(crate) fn watch(&self, patience: Duration) -> Watch<'_> {
        Watch { health: self, overdue: Some(Instant::now() + patience) }
    }

    /// Waits until the store has answered no request for `limit`. A store that is merely busy answers some.
    pub(crate) async fn silence(&self, limit: Duration) {
        let mut end = Instant::now() + limit;
        while Instant::now() < end {
            sleep_until(end).await;
            end = self.0.lock().answered.map_or(end, |answered| answered + limit);
        }
    }

    /// Records a failure or a timeout.
    pub(crate) fn failed(&self) {
        let mut state = self.0.lock();
        state.failures += 1;
        if state.failures >= MAX_FAILURES {
            state.rests_until = Some(Instant::now() + REST);
        }
    }
}

impl Watch<'_> {
    /// Records whether the store has answered.
    pub(crate) fn end(mut self, is_answered: bool) {
        self.overdue = None;
        if is_answered { self.health.succeeded() } else { self.health.failed() }
    }
}

impl Drop for Watch<'_> {
    fn drop(&mut self) {
        if self.overdue.is_some_and(|overdue| overdue <= Instant::now()) {
            self.health.failed();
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

    #[tokio::test(start_paused = true)]
    async fn only_an_overdue_request_counts_when_it_is_cancelled() {
        let health = Health::default();
        for (waited, is_good) in [(REST / 2, true), (REST, false)] {
            let requests: Vec<_> = (0..MAX_FAILURES).map(|_| health.watch(REST)).collect();
            tokio::time::advance(waited).await;
            drop(requests);
            assert_eq!(health.is_good(), is_good);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn each_answer_postpones_the_silence() {
        let health = Health::default();
        let started = Instant::now();
        let answer = async {
            tokio::time::sleep(REST / 2).await;
            health.succeeded();
        };
        tokio::join!(health.silence(REST), answer);
        assert_eq!(started.elapsed(), REST / 2 + REST);
    }
}
