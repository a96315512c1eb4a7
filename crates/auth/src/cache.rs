//! Cache of recently read keys, so that not every call reads the store.
//!
//! A deleted key is rejected on all nodes after at most one [`TIME_TO_LIVE`]. Only existing keys are cached,
//! so callers cannot fill the cache by guessing.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use braid_types::Time;
use parking_lot::Mutex;

use crate::Secret;

/// Time for which a cached key is valid.
pub(crate) const TIME_TO_LIVE: Duration = Duration::from_secs(10);

/// Maximum number of cached keys.
const CAPACITY: usize = 10_000;

/// A key with its secret unsealed.
#[derive(Debug)]
pub(crate) struct OpenedKey {
    pub(crate) user: String,
    pub(crate) secret: Secret,
}

#[derive(Debug, Default)]
pub(crate) struct KeyCache(Mutex<HashMap<String, (Time, Arc<OpenedKey>)>>);

impl KeyCache {
    /// Returns the key if it was read at most [`TIME_TO_LIVE`] before `now`.
    pub(crate) fn get(&self, id: &str, now: Time) -> Option<Arc<OpenedKey>> {
        let keys = self.0.lock();
        let (read, key) = keys.get(id)?;
        is_fresh(*read, now).then(|| Arc::clone(key))
    }

    /// Caches a key that was read at `now`. A full cache first evicts its stale entries, or all entries if
    /// none is stale.
    pub(crate) fn insert(&self, id: &str, key: Arc<OpenedKey>, now: Time) {
        let mut keys = self.0.lock();
        if keys.len() >= CAPACITY {
            keys.retain(|_, (read, _)| is_fresh(*read, now));
        }
        if keys.len() >= CAPACITY {
            keys.clear();
        }
        keys.insert(id.to_owned(), (now, key));
    }

    /// Evicts a deleted key.
    pub(crate) fn remove(&self, id: &str) {
        self.0.lock().remove(id);
    }
}

/// Returns whether an entry is still valid. An entry from the future (the clock was set back) is not.
fn is_fresh(read: Time, now: Time) -> bool {
    read <= now && now.since(read) < TIME_TO_LIVE
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> Arc<OpenedKey> {
        Arc::new(OpenedKey { user: "ada".to_owned(), secret: Secret::new("s".to_owned()) })
    }

    #[test]
    fn keys_grow_stale() {
        let cache = KeyCache::default();
        let read = Time::from_seconds(100);
        cache.insert("a", key(), read);
        assert!(cache.get("a", read).is_some());
        assert!(cache.get("b", read).is_none());
        assert!(cache.get("a", read.plus(TIME_TO_LIVE)).is_none());
        assert!(cache.get("a", Time::from_seconds(99)).is_none());
    }

    #[test]
    fn the_cache_is_bounded() {
        let cache = KeyCache::default();
        for index in 0..=CAPACITY {
            cache.insert(&index.to_string(), key(), Time::from_seconds(1));
        }
        assert!(cache.0.lock().len() <= CAPACITY);
        assert!(cache.get(&CAPACITY.to_string(), Time::from_seconds(1)).is_some());
    }
}
