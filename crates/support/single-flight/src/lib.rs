//! Deduplication of concurrent work by key (single flight).

use std::fmt;
use std::hash::Hash;
use std::sync::Arc;

use dashmap::{DashMap, Entry};
use futures::future::{BoxFuture, FutureExt, Shared};
use tokio::task::JoinError;
use tracing::Instrument;

/// The result of work in flight, which any number of callers can await.
pub type Flight<V, E> = Shared<BoxFuture<'static, Result<V, E>>>;

/// In-flight work by key. Callers with the same key share one result. A failure is shared too, but is not
/// cached.
///
/// Work runs in its own task, so it progresses without being polled. It completes, and fills its cache, even
/// if all callers are gone.
pub struct Flights<K, V, E> {
    under_way: Arc<DashMap<K, Flight<V, E>>>,
    interrupted: fn(&JoinError) -> E,
}

impl<K, V, E> Flights<K, V, E>
where
    K: Hash + Eq + Clone + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
    E: Clone + Send + Sync + 'static,
{
    /// Creates an empty set. `interrupted` returns the error for work that panicked or whose runtime shut down.
    pub fn new(interrupted: fn(&JoinError) -> E) -> Self {
        Self { under_way: Arc::default(), interrupted }
    }

    /// Returns the result of the work in flight for this key, or else runs `work`.
    pub async fn join<F>(&self, key: K, work: impl FnOnce() -> F) -> Result<V, E>
    where
        F: Future<Output = Result<V, E>> + Send + 'static,
    {
        let flight = self.under_way.get(&key).map(|flight| flight.clone());
        let flight = flight.unwrap_or_else(|| self.start(key, work()).0);
        flight.await
    }

    /// Starts `work` unless work for this key is in flight. Returns the flight to await, and whether it is new.
    pub fn start(
        &self,
        key: K,
        work: impl Future<Output = Result<V, E>> + Send + 'static,
    ) -> (Flight<V, E>, bool) {
        let place = match self.under_way.entry(key.clone()) {
            Entry::Occupied(flight) => return (flight.get().clone(), false),
            Entry::Vacant(place) => place,
        };
        let under_way = Arc::clone(&self.under_way);
        let guarded = async move {
            // The guard takes the lock that `place` holds, so it must not exist before the task runs: a runtime that is
            // shutting down drops the task within `spawn`.
            let _guard = FlightGuard { key, under_way };
            work.await
        };
        let task = tokio::spawn(guarded.in_current_span());
        let interrupted = self.interrupted;
        let result = async move { task.await.unwrap_or_else(|failure| Err(interrupted(&failure))) };
        let flight = result.boxed().shared();
        place.insert(flight.clone());
        (flight, true)
    }
}

impl<K, V, E> fmt::Debug for Flights<K, V, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Flights").finish_non_exhaustive()
    }
}

/// Guard that removes a flight, however its work ended.
struct FlightGuard<K: Hash + Eq, V, E> {
    key: K,
    under_way: Arc<DashMap<K, Flight<V, E>>>,
}

impl<K: Hash + Eq, V, E> Drop for FlightGuard<K, V, E> {
    fn drop(&mut self) {
        self.under_way.remove(&self.key);
    }
}

#[cfg(test)]
mod tests {
    use futures::future::{join, pending, ready};
    use tokio::sync::oneshot;

    use super::*;

    fn flights() -> Flights<u8, &'static str, &'static str> {
        Flights::new(|failure| if failure.is_panic() { "panicked" } else { "cancelled" })
    }

    #[tokio::test]
    async fn concurrent_callers_share_work_and_a_later_one_starts_it_again() {
        let flights = flights();
        let (first, is_new) = flights.start(1, ready(Ok("first")));
        assert!(is_new);
        let (second, is_new) = flights.start(1, ready(Ok("second")));
        assert!(!is_new);
        assert_eq!(join(first, second).await, (Ok("first"), Ok("first")));
        let (third, is_new) = flights.start(1, ready(Ok("third")));
        assert!(is_new);
        assert_eq!(third.await, Ok("third"));
        assert!(flights.under_way.is_empty());
    }

    #[tokio::test]
    async fn work_is_still_shared_after_its_first_caller_has_left() {
        let flights = flights();
        let (finish, finished) = oneshot::channel();
        let mut first = Box::pin(flights.join(1, || async { Ok(finished.await.unwrap()) }));
        assert!(futures::poll!(&mut first).is_pending());
        let unused = || -> BoxFuture<'static, _> { panic!("the work was started twice") };
        let mut second = Box::pin(flights.join(1, unused));
        assert!(futures::poll!(&mut second).is_pending());
        drop(first);
        finish.send("first").unwrap();
        assert_eq!(second.await, Ok("first"));
        assert_eq!(flights.join(1, || ready(Ok("third"))).await, Ok("third"));
    }

    #[tokio::test]
    async fn work_ends_though_nobody_waits() {
        let (done, wait) = oneshot::channel();
        drop(flights().start(1, async move {
            done.send(()).unwrap();
            Ok("done")
        }));
        assert_eq!(wait.await, Ok(()));
    }

    #[tokio::test]
    async fn work_that_panics_is_an_error_and_does_not_stay_in_flight() {
        let flights = flights();
        assert_eq!(flights.join(1, || async { panic!("on purpose") }).await, Err("panicked"));
        assert_eq!(flights.join(1, || ready(Ok("again"))).await, Ok("again"));
    }

    #[test]
    fn work_on_a_runtime_that_has_shut_down_is_an_error() {
        let handle = tokio::runtime::Builder::new_current_thread().build().unwrap().handle().clone();
        let _entered = handle.enter();
        assert_eq!(flights().join(1, pending).now_or_never(), Some(Err("cancelled")));
    }
}
