use std::future::{pending, ready};
use std::hash::{Hash, Hasher};
use std::sync::Barrier;
use std::thread;
use std::time::Duration;

use futures::channel::oneshot;
use futures::executor::block_on;
use futures::future::join3;
use futures::{FutureExt, StreamExt, TryStreamExt, stream};

use crate::memory_cache::{AsyncCache, Cache, CacheBuilder};

fn async_cache() -> AsyncCache<String, u32, char> {
    CacheBuilder::new(10).build_async()
}

#[test]
fn clones_share_entries_that_are_found_by_borrowed_keys() {
    let cache: Cache<String, u32> = Cache::new(10);
    let clone = cache.clone();
    cache.insert("a".to_owned(), 1);
    clone.insert("a".to_owned(), 2);
    assert_eq!((cache.get("a"), cache.get("b"), cache.entry_count()), (Some(2), None, 1));
    assert!(cache.contains_key("a"));
    clone.invalidate("a");
    assert!(!cache.contains_key("a"));
}

/// A key whose values all have the same hash, and which must not be copied.
#[derive(PartialEq, Eq)]
struct Colliding(u32);

impl Hash for Colliding {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Clone for Colliding {
    fn clone(&self) -> Self {
        panic!("the key was copied")
    }
}

#[test]
fn a_hit_compares_keys_without_copying_them() {
    let cache = Cache::new(10);
    (0..3).for_each(|number| cache.insert(Colliding(number), number));
    assert_eq!([0, 1, 2].map(|number| cache.get_with(&Colliding(number), || 9)), [0, 1, 2]);
    assert_eq!(cache.get(&Colliding(3)), None);
}

#[test]
fn a_loaded_value_is_cached_and_an_error_is_not() {
    let cache = Cache::new(10);
    let results = [Err('e'), Ok(1), Ok(2)].map(|result| cache.try_get_with("a", || result));
    assert_eq!(results, [Err('e'), Ok(1), Ok(1)]);
}

#[test]
fn threads_get_the_same_value() {
    let (cache, start) = (&Cache::new(10), &Barrier::new(4));
    let get = |number| {
        start.wait();
        cache.get_with("a", || {
            thread::yield_now();
            number
        })
    };
    let values = thread::scope(|scope| {
        [0, 1, 2, 3].map(|number| scope.spawn(move || get(number))).map(|thread| thread.join().unwrap())
    });
    assert_eq!(values, [values[0]; 4]);
}

#[test]
fn weights_and_the_policy_decide_what_a_full_cache_keeps() {
    let builder = || CacheBuilder::new(10).weigher(|key: &String, value: &usize| key.len() + value);
    for (builder, kept) in [(builder(), "old"), (builder().lru(), "new")] {
        let cache: Cache<String, usize> = builder.build();
        for key in ["old", "new"] {
            cache.insert(key.to_owned(), 3);
            assert_eq!(cache.entry_count(), 1);
        }
        assert!(cache.contains_key(kept), "{kept}");
    }
}

#[test]
fn a_weight_beyond_32_bits_does_not_wrap() {
    let cache: Cache<u32, ()> = CacheBuilder::new(10).weigher(|_, _| 1 << 32).build();
    cache.insert(1, ());
    assert_eq!(cache.entry_count(), 0);
}

#[test]
fn entries_expire() {
    for limit in [CacheBuilder::time_to_live, CacheBuilder::time_to_idle] {
        for (seconds, expected) in [(0, None), (3600, Some(2))] {
            let cache: Cache<u32, u32> = limit(CacheBuilder::new(10), Duration::from_secs(seconds)).build();
            cache.insert(1, 2);
            assert_eq!(cache.get(&1), expected);
        }
    }
}

#[test]
fn only_missing_keys_are_loaded() {
    let cache = async_cache();
    let read = async {
        cache.try_get_with("a", ready(Ok(1))).await?;
        let reads = ["a", "b"].map(|key| cache.try_get_with(key, ready(Ok(2))));
        stream::iter(reads).buffered(2).try_collect().await
    };
    assert_eq!(block_on(read.boxed()), Ok(vec![1, 2]));
    assert_eq!(block_on(cache.get("b")), Some(2));
}

#[test]
fn concurrent_calls_share_the_value_or_the_error_of_one_load() {
    for result in [Ok(1), Err('e')] {
        let (cache, (finish, finished)) = (async_cache(), oneshot::channel());
        let first = cache.try_get_with("a", async { finished.await.unwrap() });
        let second = cache.try_get_with("a", ready(Ok(2)));
        assert_eq!(block_on(join3(first, second, async { finish.send(result) })), (result, result, Ok(())));
        assert_eq!(cache.contains_key("a"), result.is_ok());
    }
}

#[test]
fn a_waiting_call_takes_over_from_a_cancelled_load() {
    let cache = async_cache();
    let mut first = cache.try_get_with("a", pending()).boxed();
    let mut second = cache.try_get_with("a", ready(Ok(2))).boxed();
    assert_eq!((first.as_mut().now_or_never(), second.as_mut().now_or_never()), (None, None));
    drop(first);
    assert_eq!(block_on(second), Ok(2));
}

#[test]
fn an_invalidated_value_is_loaded_again() {
    let cache = async_cache();
    assert_eq!(block_on(cache.try_get_with("a", ready(Ok(1)))), Ok(1));
    block_on(cache.invalidate("a"));
    assert_eq!(block_on(cache.try_get_with("a", ready(Ok(2)))), Ok(2));
}
