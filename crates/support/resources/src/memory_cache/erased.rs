//! Keys and values whose types are erased.

use std::any::Any;
use std::borrow::Borrow;
use std::hash::{BuildHasher, Hash, Hasher, RandomState};
use std::marker::PhantomData;
use std::sync::{Arc, LazyLock};

use moka::Equivalent;

/// Users choose many of the keys, so their hashes must not be predictable.
static HASHER: LazyLock<RandomState> = LazyLock::new(RandomState::new);

/// Marks the key, value and error types of a cache.
pub(crate) type Types<K, V, E> = PhantomData<fn(K, V, E) -> (K, V, E)>;

fn downcast<T: 'static>(erased: &dyn Any) -> &T {
    erased.downcast_ref().expect("a cache holds only the types that it was built for")
}

/// A cached value, or the error of a load.
#[derive(Clone)]
pub(crate) struct Value(Arc<dyn Any + Send + Sync>);

impl Value {
    pub(crate) fn new(value: impl Any + Send + Sync) -> Self {
        Self(Arc::new(value))
    }

    pub(crate) fn typed<T: 'static>(&self) -> &T {
        downcast(&*self.0)
    }

    pub(crate) fn into_typed<T: Clone + 'static>(self) -> T {
        self.typed::<T>().clone()
    }
}

/// A stored key with its hash.
pub(crate) struct Key {
    hash: u64,
    key: Box<dyn Any + Send + Sync>,
    equals: fn(&Self, &Self) -> bool,
}

impl Key {
    pub(crate) fn new<K: Hash + Eq + Send + Sync + 'static>(key: K) -> Self {
        Self {
            hash: HASHER.hash_one(&key),
            key: Box::new(key),
            equals: |one, other| one.typed::<K>() == other.typed::<K>(),
        }
    }

    pub(crate) fn typed<K: 'static>(&self) -> &K {
        downcast(&*self.key)
    }
}

impl Hash for Key {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.hash);
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        self.hash == other.hash && (self.equals)(self, other)
    }
}

impl Eq for Key {}

/// A key to search for.
pub(crate) trait Lookup: Sync {
    fn key_hash(&self) -> u64;
    fn matches(&self, stored: &Key) -> bool;
}

impl Hash for dyn Lookup + '_ {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.key_hash());
    }
}

impl Equivalent<Key> for dyn Lookup + '_ {
    fn equivalent(&self, stored: &Key) -> bool {
        self.matches(stored)
    }
}

/// A key of type `K` in its borrowed form `Q`, such as a `str` for a `String`.
pub(crate) struct Borrowed<'a, K, Q: ?Sized>(&'a Q, PhantomData<K>);

impl<'a, K, Q: ?Sized> Borrowed<'a, K, Q> {
    pub(crate) fn new(key: &'a Q) -> Self {
        Self(key, PhantomData)
    }
}

impl<K: Borrow<Q> + Sync + 'static, Q: Hash + Eq + Sync + ?Sized> Lookup for Borrowed<'_, K, Q> {
    fn key_hash(&self) -> u64 {
        HASHER.hash_one(self.0)
    }

    fn matches(&self, stored: &Key) -> bool {
        stored.typed::<K>().borrow() == self.0
    }
}

/// Passes on the hash that a key already has.
#[derive(Default)]
pub(crate) struct Prehashed(u64);

impl Hasher for Prehashed {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u64(u64::from(*byte)));
    }

    /// For a load in flight, `moka` also hashes a type id after the key.
    fn write_u64(&mut self, hash: u64) {
        self.0 = self.0.rotate_left(8) ^ hash;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
