//! What a process remembers in order to spare uploads a request to the object store.

use std::time::Duration;

use braid_resources::memory_cache::{AsyncCache, Cache, CacheBuilder};
use braid_types::{Entry, Error, RepositoryId};

/// How long the result of a probe is used. A bucket's default encryption, and with it its kind of ETags, can change.
const PROBE_LIFETIME: Duration = Duration::from_secs(600);

const PROBED_NAMESPACES: u64 = 10_000;

/// Remembers for each storage namespace whether new objects get their MD5 as their ETag.
pub struct EtagProbes(pub AsyncCache<String, bool, Error>);

impl Default for EtagProbes {
    fn default() -> Self {
        Self(CacheBuilder::new(PROBED_NAMESPACES).time_to_live(PROBE_LIFETIME).build_async())
    }
}

/// The newest empty object of each repository.
pub struct EmptyObjects(pub Cache<RepositoryId, Entry>);

impl Default for EmptyObjects {
    fn default() -> Self {
        Self(Cache::new(10_000))
    }
}
