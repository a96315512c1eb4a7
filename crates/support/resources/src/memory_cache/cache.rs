//! A cache that loads missing values with functions.

use std::borrow::Borrow;
use std::convert::Infallible;
use std::hash::Hash;
use std::sync::Arc;

use crate::memory_cache::CacheBuilder;
use crate::memory_cache::backend::Backend;
use crate::memory_cache::erased::{Borrowed, Key, Types, Value};

/// A bounded cache whose loads can fail with `E`. Clones share their entries.
#[derive(Clone)]
pub struct Cache<K, V, E = Infallible> {
    pub(crate) backend: Arc<dyn Backend>,
    pub(crate) types: Types<K, V, E>,
}

impl<K, V, E> Cache<K, V, E>
where
    K: Hash + Eq + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
    E: Clone + Send + Sync + 'static,
{
    /// Creates a cache of at most `capacity` entries. [`CacheBuilder`] has more settings.
    pub fn new(capacity: u64) -> Self {
        CacheBuilder::new(capacity).build()
    }

    /// Returns a clone of the cached value.
    pub fn get<Q>(&self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
        Q: Hash + Eq + Sync + ?Sized,
    {
        self.backend.find(&Borrowed::<K, Q>::new(key)).map(Value::into_typed)
    }

    /// Returns whether the key is cached. This does not count as a use of the entry.
    pub fn contains_key<Q>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
        Q: Hash + Eq + Sync + ?Sized,
    {
        self.backend.contains(&Borrowed::<K, Q>::new(key))
    }

    /// Adds or replaces an entry.
    pub fn insert(&self, key: K, value: V) {
        self.backend.put(Key::new(key), Value::new(value));
    }

    /// Returns the cached value, or loads and caches it.
    ///
    /// Concurrent calls for one key share one load and its result. An error is not cached.
    pub fn try_get_with<Q>(&self, key: &Q, load: impl FnOnce() -> Result<V, E>) -> Result<V, E>
    where
        K: Borrow<Q>,
        Q: ToOwned<Owned = K> + Hash + Eq + Sync + ?Sized,
    {
        if let Some(value) = self.get(key) {
            return Ok(value);
        }
        let load = Box::new(|| load().map(Value::new).map_err(Value::new));
        let loaded = self.backend.load(Key::new(key.to_owned()), load);
        loaded.map(Value::into_typed).map_err(Value::into_typed)
    }

    /// Removes an entry.
    pub fn invalidate<Q>(&self, key: &Q)
    where
        K: Borrow<Q>,
        Q: Hash + Eq + Sync + ?Sized,
    {
        self.backend.delete(&Borrowed::<K, Q>::new(key));
    }

    /// Carries out pending evictions and returns the number of entries that remain.
    pub fn entry_count(&self) -> u64 {
        self.backend.count()
    }
}

impl<K, V> Cache<K, V>
where
    K: Hash + Eq + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
{
    /// Returns the cached value, or creates and caches it. Concurrent calls for one key create one value.
    pub fn get_with<Q>(&self, key: &Q, create: impl FnOnce() -> V) -> V
    where
        K: Borrow<Q>,
        Q: ToOwned<Owned = K> + Hash + Eq + Sync + ?Sized,
    {
        let Ok(value) = self.try_get_with(key, || Ok(create()));
        value
    }
}
