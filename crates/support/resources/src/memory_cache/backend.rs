//! The two instances of `moka`.
//!
//! They are used as trait objects, so that other crates neither compile the code that drops them nor prove
//! that they are `Send`.

use std::hash::BuildHasherDefault;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use moka::policy::EvictionPolicy;

use crate::memory_cache::erased::{Key, Lookup, Prehashed, Value};

/// The value or the error of a load.
type Loaded = Result<Value, Value>;
type Weigher = Box<dyn Fn(&Key, &Value) -> u32 + Send + Sync>;

#[derive(Default)]
pub(crate) struct Settings {
    pub(crate) capacity: u64,
    pub(crate) policy: EvictionPolicy,
    pub(crate) weigher: Option<Weigher>,
    pub(crate) time_to_live: Option<Duration>,
    pub(crate) time_to_idle: Option<Duration>,
}

/// The two builders of `moka` have the same methods, but no common trait.
macro_rules! build {
    ($builder:expr, $settings:ident) => {{
        let mut builder = $builder.max_capacity($settings.capacity).eviction_policy($settings.policy);
        if let Some(weigher) = $settings.weigher {
            builder = builder.weigher(weigher);
        }
        if let Some(time) = $settings.time_to_live {
            builder = builder.time_to_live(time);
        }
        if let Some(time) = $settings.time_to_idle {
            builder = builder.time_to_idle(time);
        }
        Arc::new(builder.build_with_hasher(BuildHasherDefault::<Prehashed>::new()))
    }};
}

impl Settings {
    pub(crate) fn build(self) -> Arc<dyn Backend> {
        build!(moka::sync::Cache::builder(), self)
    }

    pub(crate) fn build_async(self) -> Arc<dyn AsyncBackend> {
        build!(moka::future::Cache::builder(), self)
    }
}

pub(crate) trait Backend: Send + Sync {
    fn find(&self, key: &dyn Lookup) -> Option<Value>;
    fn contains(&self, key: &dyn Lookup) -> bool;
    fn put(&self, key: Key, value: Value);
    fn delete(&self, key: &dyn Lookup);
    fn load(&self, key: Key, load: Box<dyn FnOnce() -> Loaded + '_>) -> Loaded;
    fn count(&self) -> u64;
}

impl Backend for moka::sync::Cache<Key, Value, BuildHasherDefault<Prehashed>> {
    fn find(&self, key: &dyn Lookup) -> Option<Value> {
        self.get(key)
    }

    fn contains(&self, key: &dyn Lookup) -> bool {
        self.contains_key(key)
    }

    fn put(&self, key: Key, value: Value) {
        self.insert(key, value);
    }

    fn delete(&self, key: &dyn Lookup) {
        self.invalidate(key);
    }

    fn load(&self, key: Key, load: Box<dyn FnOnce() -> Loaded + '_>) -> Loaded {
        self.try_get_with(key, load).map_err(Arc::unwrap_or_clone)
    }

    fn count(&self) -> u64 {
        self.run_pending_tasks();
        self.entry_count()
    }
}

pub(crate) trait AsyncBackend: Send + Sync {
    fn find<'a>(&'a self, key: &'a dyn Lookup) -> BoxFuture<'a, Option<Value>>;
    fn contains(&self, key: &dyn Lookup) -> bool;
    fn delete<'a>(&'a self, key: &'a dyn Lookup) -> BoxFuture<'a, ()>;
    fn load<'a>(&'a self, key: Key, load: BoxFuture<'a, Loaded>) -> BoxFuture<'a, Loaded>;
}

impl AsyncBackend for moka::future::Cache<Key, Value, BuildHasherDefault<Prehashed>> {
    fn find<'a>(&'a self, key: &'a dyn Lookup) -> BoxFuture<'a, Option<Value>> {
        Box::pin(self.get(key))
    }

    fn contains(&self, key: &dyn Lookup) -> bool {
        self.contains_key(key)
    }

    fn delete<'a>(&'a self, key: &'a dyn Lookup) -> BoxFuture<'a, ()> {
        Box::pin(self.invalidate(key))
    }

    fn load<'a>(&'a self, key: Key, load: BoxFuture<'a, Loaded>) -> BoxFuture<'a, Loaded> {
        Box::pin(async move { self.try_get_with(key, load).await.map_err(Arc::unwrap_or_clone) })
    }
}
