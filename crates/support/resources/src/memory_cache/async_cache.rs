//! A cache that loads missing values with futures.

use std::borrow::Borrow;
use std::hash::Hash;
use std::sync::Arc;

use crate::memory_cache::backend::AsyncBackend;
use crate::memory_cache::erased::{Borrowed, Key, Types, Value};

/// A bounded cache whose loads are futures and can fail with `E`. Clones share their entries.
#[derive(Clone)]
pub struct AsyncCache<K, V, E> {
    pub(crate) backend: Arc<dyn AsyncBackend>,
    pub(crate) types: Types<K, V, E>,
}

impl<K, V, E> AsyncCache<K, V, E>
where
    K: Hash + Eq + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
    E: Clone + Send + Sync + 'static,
{
    /// Returns a clone of the cached value.
    pub async fn get<Q>(&self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
        Q: Hash + Eq + Sync + ?Sized,
    {
        self.backend.find(&Borrowed::<K, Q>::new(key)).await.map(Value::into_typed)
    }

    /// Returns whether the key is cached. This does not count as a use of the entry.
    pub fn contains_key<Q>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
        Q: Hash + Eq + Sync + ?Sized,
    {
        self.backend.contains(&Borrowed::<K, Q>::new(key))
    }

    /// Removes the cached value. A load that is in progress still caches its own.
    pub async fn invalidate<Q>(&self, key: &Q)
    where
        K: Borrow<Q>,
        Q: Hash + Eq + Sync + ?Sized,
    {
        self.backend.delete(&Borrowed::<K, Q>::new(key)).await;
    }

    /// Returns the cached value, or loads and caches it.
    ///
    /// Concurrent calls for one key share one load and its result. An error is not cached.
    /// If the call that loads is cancelled, a waiting call runs its own load.
    pub async fn try_get_with<Q>(
        &self,
        key: &Q,
        load: impl Future<Output = Result<V, E>> + Send,
    ) -> Result<V, E>
    where
        K: Borrow<Q>,
        Q: ToOwned<Owned = K> + Hash + Eq + Sync + ?Sized,
    {
        if let Some(value) = self.get(key).await {
            return Ok(value);
        }
        let load = Box::pin(async { load.await.map(Value::new).map_err(Value::new) });
        let loaded = self.backend.load(Key::new(key.to_owned()), load).await;
        loaded.map(Value::into_typed).map_err(Value::into_typed)
    }
}
