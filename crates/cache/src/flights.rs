//! Deduplication of concurrent work by key (single flight).

use std::hash::Hash;
use std::sync::Arc;

use braid_tree::TreeError;
use braid_types::{Code, Error};
use dashmap::{DashMap, Entry};
use futures::future::{BoxFuture, FutureExt, Shared};
use tracing::Instrument;

type Flight<V> = Shared<BoxFuture<'static, Result<V, TreeError>>>;

/// In-flight work by key. Callers with the same key share one result. A failure is shared too, but is not
/// cached.
///
/// Work runs in its own task, so it progresses without being polled. It completes, and fills its cache, even
/// if all callers are gone.
pub(crate) struct Flights<K, V> {
    under_way: Arc<DashMap<K, Flight<V>>>,
}

impl<K, V> Flights<K, V>
where
    K: Hash + Eq + Clone + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
{
    pub(crate) fn new() -> Self {
        Self { under_way: Arc::default() }
    }

    /// Joins the work in flight for this key, or else runs `work`. Returns the result and whether `work` was
    /// run.
    pub(crate) async fn join(
        &self,
        key: K,
        work: impl Future<Output = Result<V, TreeError>> + Send + 'static,
    ) -> (Result<V, TreeError>, bool) {
        let (flight, is_new) = self.board(key, work);
        (flight.await, is_new)
    }

    fn board(
        &self,
        key: K,
        work: impl Future<Output = Result<V, TreeError>> + Send + 'static,
    ) -> (Flight<V>, bool) {
        let place = match self.under_way.entry(key.clone()) {
            Entry::Occupied(flight) => return (flight.get().clone(), false),
            Entry::Vacant(place) => place,
        };
        let under_way = Arc::clone(&self.under_way);
        let landed = async move {
            // The guard takes the lock that `place` holds, so it must not exist before the task runs: a runtime that is
            // shutting down drops the task within `spawn`.
            let _landing = FlightGuard { key, under_way };
            work.await
        };
        let task = tokio::spawn(landed.in_current_span());
        let result = async move { task.await.unwrap_or_else(|failure| Err(stopped(&failure))) };
        let flight = result.boxed().shared();
        place.insert(flight.clone());
        (flight, true)
    }
}

/// Guard that removes a flight, however its work ended.
struct FlightGuard<K: Hash + Eq, V> {
    key: K,
    under_way: Arc<DashMap<K, Flight<V>>>,
}

impl<K: Hash + Eq, V> Drop for FlightGuard<K, V> {
    fn drop(&mut self) {
        self.under_way.remove(&self.key);
    }
}

/// Returns the error for work that panicked or whose runtime shut down.
fn stopped(failure: &tokio::task::JoinError) -> TreeError {
    let code = if failure.is_panic() { Code::Internal } else { Code::Unavailable };
    Error::new(code, "range cache", format!("a file read was interrupted: {failure}")).into()
}

#[cfg(test)]
mod tests {
    use futures::future::{join, pending};
    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn who_comes_meanwhile_waits_and_who_comes_later_begins_again() {
        let flights = Flights::new();
        let (go, wait) = oneshot::channel::<()>();
        let first = flights.join(1, async move {
            wait.await.unwrap();
            Ok("first")
        });
        let second = async {
            let joined = flights.join(1, async { Ok("second") });
            go.send(()).unwrap();
            joined.await
        };
        assert_eq!(join(first, second).await, ((Ok("first"), true), (Ok("first"), false)));
        assert_eq!(flights.join(1, async { Ok("third") }).await, (Ok("third"), true));
        assert!(flights.under_way.is_empty());
    }

    #[tokio::test]
    async fn work_ends_though_nobody_waits() {
        let flights = Flights::<_, ()>::new();
        let (done, wait) = oneshot::channel::<()>();
        {
            let work = flights.join(1, async move {
                done.send(()).unwrap();
                Ok(())
            });
            assert_eq!(futures::poll!(Box::pin(work)), std::task::Poll::Pending);
        }
        wait.await.unwrap();
    }

    #[tokio::test]
    async fn work_that_panics_is_an_error_and_does_not_stay_under_way() {
        let flights = Flights::<_, ()>::new();
        let (result, _) = flights.join(1, async { panic!("on purpose") }).await;
        assert!(matches!(result, Err(TreeError::Source(error)) if error.code() == Code::Internal));
        assert_eq!(flights.join(1, async { Ok(()) }).await, (Ok(()), true));
        let never = flights.join(2, pending());
        assert_eq!(futures::poll!(Box::pin(never)), std::task::Poll::Pending);
    }
}
