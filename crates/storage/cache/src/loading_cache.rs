//! A bounded cache that loads missing values.

use std::hash::Hash;
use std::sync::Arc;

use braid_single_flight::{Flight, Flights};
use braid_tree::TreeError;
use moka::notification::RemovalCause;
use moka::policy::EvictionPolicy;
use moka::sync::Cache;

use crate::counters::{CacheLevelCounts, Counters};
use crate::error::interrupted;

/// Values by key, with at most one load in flight per key.
pub(crate) struct LoadingCache<K, V> {
    kept: Arc<dyn Entries<K, V>>,
    flights: Flights<K, V, TreeError>,
    pub(crate) counters: Arc<Counters>,
}

impl<K, V> LoadingCache<K, V>
where
    K: Hash + Eq + Copy + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
{
    /// Creates a cache of `capacity` bytes. `weigh` returns the size of a value.
    pub(crate) fn new(capacity: u64, weigh: impl Fn(&V) -> usize + Send + Sync + 'static) -> Self {
        Self::with_policy(EvictionPolicy::tiny_lfu(), capacity, weigh)
    }

    /// As [`new`](Self::new), with another policy than to keep what is used most often.
    pub(crate) fn with_policy(
        policy: EvictionPolicy,
        capacity: u64,
        weigh: impl Fn(&V) -> usize + Send + Sync + 'static,
    ) -> Self {
        let weigher = move |_: &K, thing: &V| u32::try_from(weigh(thing)).unwrap_or(u32::MAX);
        let counters: Arc<Counters> = Arc::default();
        let evicting = Arc::clone(&counters);
        let removed = move |_: Arc<K>, _: V, cause| {
            if cause == RemovalCause::Size {
                evicting.evicted();
            }
        };
        let kept = Cache::builder().max_capacity(capacity).weigher(weigher).eviction_listener(removed);
        Self {
            kept: Arc::new(kept.eviction_policy(policy).build()),
            flights: Flights::new(interrupted),
            counters,
        }
    }

    /// Returns the cached value.
    #[inline]
    pub(crate) fn get(&self, key: &K) -> Option<V> {
        self.kept.find(key)
    }

    /// Returns the cached value and counts a hit.
    #[inline]
    pub(crate) fn hit(&self, key: &K) -> Option<V> {
        let kept = self.kept.find(key)?;
        self.counters.answered(1, false);
        Some(kept)
    }

    /// Loads a value with `fill` and caches it, or joins the load in flight.
    pub(crate) async fn fill(
        &self,
        key: K,
        fill: impl Future<Output = Result<V, TreeError>> + Send + 'static,
    ) -> Result<V, TreeError> {
        let (flight, is_new) = self.start(key, fill);
        let thing = flight.await?;
        self.counters.answered(1, is_new);
        Ok(thing)
    }

    /// As [`fill`](Self::fill), but neither waits nor counts. Returns the load, and whether it is new.
    pub(crate) fn start(
        &self,
        key: K,
        fill: impl Future<Output = Result<V, TreeError>> + Send + 'static,
    ) -> (Flight<V, TreeError>, bool) {
        let kept = Arc::clone(&self.kept);
        let work = async move {
            // Another load may have finished since the caller checked.
            if let Some(thing) = kept.find(&key) {
                return Ok(thing);
            }
            let thing = fill.await?;
            kept.put(key, thing.clone());
            Ok(thing)
        };
        self.flights.start(key, work)
    }

    /// Returns the cached value, or computes and caches it. Counts a hit or a miss.
    pub(crate) fn get_or_compute(
        &self,
        key: K,
        compute: impl FnOnce() -> Result<V, TreeError>,
    ) -> Result<V, TreeError> {
        if let Some(kept) = self.hit(&key) {
            return Ok(kept);
        }
        let computed = compute()?;
        self.insert(key, computed.clone());
        self.counters.answered(1, true);
        Ok(computed)
    }

    pub(crate) fn insert(&self, key: K, thing: V) {
        self.kept.put(key, thing);
    }

    /// Evicts entries over the capacity now, instead of a little later.
    #[cfg(test)]
    pub(crate) fn settle(&self) {
        self.kept.settle();
    }

    pub(crate) fn counts(&self) -> CacheLevelCounts {
        self.counters.counts(self.kept.bytes())
    }
}

/// Hides `moka` from the crates that hold a cache, which would otherwise each compile the code that drops it.
///
/// Unlike the caches of `braid-resources`, this keeps the types of keys and values, because every read of a tree uses it.
trait Entries<K, V>: Send + Sync {
    fn find(&self, key: &K) -> Option<V>;
    fn put(&self, key: K, value: V);
    fn bytes(&self) -> u64;
    #[cfg(test)]
    fn settle(&self);
}

impl<K, V> Entries<K, V> for Cache<K, V>
where
    K: Hash + Eq + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
{
    fn find(&self, key: &K) -> Option<V> {
        self.get(key)
    }

    fn put(&self, key: K, value: V) {
        self.insert(key, value);
    }

    fn bytes(&self) -> u64 {
        self.weighted_size()
    }

    #[cfg(test)]
    fn settle(&self) {
        self.run_pending_tasks();
    }
}
