//! The limits and the eviction policy of a cache.

use std::marker::PhantomData;
use std::time::Duration;

use moka::policy::EvictionPolicy;

use crate::memory_cache::backend::Settings;
use crate::memory_cache::erased::Types;
use crate::memory_cache::{AsyncCache, Cache};

/// Builds a [`Cache`] or an [`AsyncCache`].
#[must_use]
pub struct CacheBuilder<K, V, E> {
    settings: Settings,
    types: Types<K, V, E>,
}

impl<K: 'static, V: 'static, E> CacheBuilder<K, V, E> {
    /// Limits the cache to `capacity` entries, or to that total weight if it has a [weigher](Self::weigher).
    pub fn new(capacity: u64) -> Self {
        Self { settings: Settings { capacity, ..Settings::default() }, types: PhantomData }
    }

    /// Sets the function that returns the weight of an entry. Weights are capped at `u32::MAX`.
    pub fn weigher(mut self, weigh: impl Fn(&K, &V) -> usize + Send + Sync + 'static) -> Self {
        self.settings.weigher = Some(Box::new(move |key, value| {
            u32::try_from(weigh(key.typed(), value.typed())).unwrap_or(u32::MAX)
        }));
        self
    }

    /// Evicts the least recently used entries. By default, a full cache keeps the most frequently used ones.
    pub fn lru(mut self) -> Self {
        self.settings.policy = EvictionPolicy::lru();
        self
    }

    /// Expires an entry this long after it was inserted.
    pub fn time_to_live(mut self, time: Duration) -> Self {
        self.settings.time_to_live = Some(time);
        self
    }

    /// Expires an entry this long after it was last inserted or read.
    pub fn time_to_idle(mut self, time: Duration) -> Self {
        self.settings.time_to_idle = Some(time);
        self
    }

    /// Returns a cache that loads missing values with functions.
    pub fn build(self) -> Cache<K, V, E> {
        Cache { backend: self.settings.build(), types: self.types }
    }

    /// Returns a cache that loads missing values with futures.
    pub fn build_async(self) -> AsyncCache<K, V, E> {
        AsyncCache { backend: self.settings.build_async(), types: self.types }
    }
}
