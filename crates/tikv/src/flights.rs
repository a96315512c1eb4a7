//! Single flight: concurrent requests for the same key share one fetch.

use std::hash::Hash;
use std::sync::Arc;

use dashmap::{DashMap, Entry};
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use tracing::Instrument;

use crate::failure::Failure;

type Flight<T> = Shared<BoxFuture<'static, Result<T, Failure>>>;

/// Fetches in flight. A fetch continues even if all its callers are cancelled.
#[derive(Clone, Debug)]
pub(crate) struct Flights<K: Hash + Eq, T> {
    under_way: Arc<DashMap<K, Flight<T>>>,
}

impl<K: Hash + Eq, T> Default for Flights<K, T> {
    fn default() -> Self {
        Self { under_way: Arc::default() }
    }
}

impl<K, T> Flights<K, T>
where
    K: Hash + Eq + Clone + Send + Sync + 'static,
    T: Clone + Send + Sync + 'static,
{
    /// Returns the result of the fetch of `key` that is in flight, or starts `fetch` if there is none.
    pub(crate) async fn join<F>(&self, key: K, fetch: impl FnOnce() -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>> + Send + 'static,
    {
        let flight = self.under_way.get(&key).map(|flight| flight.clone());
        let flight = flight.unwrap_or_else(|| self.start(key, fetch()));
        flight.await
    }

    fn start(&self, key: K, fetch: impl Future<Output = Result<T, Failure>> + Send + 'static) -> Flight<T> {
        let place = match self.under_way.entry(key.clone()) {
            Entry::Occupied(flight) => return flight.get().clone(),
            Entry::Vacant(place) => place,
        };
        let flights = self.clone();
        let landed = async move {
            let answer = fetch.await;
            flights.under_way.remove(&key);
            answer
        };
        let fetched = tokio::spawn(landed.in_current_span());
        let flight = fetched
            .map(|ended| ended.unwrap_or_else(|_| Err(Failure::transient("it was interrupted"))))
            .boxed()
            .shared();
        place.insert(flight.clone());
        flight
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use tokio::sync::Semaphore;

    use super::*;

    #[tokio::test]
    async fn those_who_ask_meanwhile_share_one_fetch() {
        let flights = Flights::<u8, u8>::default();
        let (fetches, gate) = (Arc::new(AtomicUsize::new(0)), Arc::new(Semaphore::new(0)));
        let fetch = || {
            let (fetches, gate) = (Arc::clone(&fetches), Arc::clone(&gate));
            async move {
                fetches.fetch_add(1, Ordering::SeqCst);
                gate.acquire().await.unwrap().forget();
                Ok(7)
            }
        };
        let mut first = Box::pin(flights.join(1, fetch));
        assert!(futures::poll!(&mut first).is_pending());
        let mut second = Box::pin(flights.join(1, fetch));
        assert!(futures::poll!(&mut second).is_pending());
        drop(first);
        gate.add_permits(2);
        assert_eq!(second.await.unwrap(), 7);
        assert_eq!(
            fetches.load(Ordering::SeqCst),
            1,
            "the first was fetched for both, though its asker left"
        );
        assert_eq!(flights.join(1, fetch).await.unwrap(), 7);
        assert_eq!(fetches.load(Ordering::SeqCst), 2, "what has landed is fetched anew");
    }
}
