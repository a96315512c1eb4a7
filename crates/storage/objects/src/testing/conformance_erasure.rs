//! The cases of the conformance suite that erase.

use std::sync::Arc;

use bytes::Bytes;

use super::suite::odd_keys;
use crate::{ObjectError, ObjectStore, PartPlace, PutOptions, Source};

type Store = Arc<dyn ObjectStore>;

async fn put(store: &Store, key: &str) {
    store.put(key, "content".into(), PutOptions::default()).await.unwrap();
}

async fn keys_left(store: &Store, keys: &[String]) -> Vec<String> {
    let left = store.leftovers(keys).await.unwrap();
    assert!(left.iter().all(|left| left.is_certain), "{left:?}");
    left.into_iter().map(|left| left.key).collect()
}

pub(crate) async fn erasing_takes_all_of_its_keys_and_nothing_of_longer_ones(store: &Store) {
    let erased =
        ["d/replaced", "d/deleted", "d/absent", "e/unfinished", "f/alone", "f/alone"].map(str::to_owned);
    let kept = ["d/replaced2", "e/unfinished2", "f/alone2"].map(str::to_owned);
    for key in ["d/replaced", "d/replaced", "d/replaced2", "d/deleted", "f/alone", "f/alone2"] {
        put(store, key).await;
    }
    for key in ["e/unfinished", "e/unfinished", "e/unfinished2"] {
        let upload = store.start_upload(key, None).await.unwrap();
        let part = PartPlace { key, upload: &upload, number: 1 };
        store.put_part(part, Source::from(Bytes::from_static(b"part"))).await.unwrap();
    }
    assert_eq!(keys_left(store, &erased).await, ["d/deleted", "d/replaced", "e/unfinished", "f/alone"]);

    store.delete("d/deleted").await.unwrap();
    let retention = store.retention().await.unwrap();
    assert_eq!(retention.replicas, Some(Vec::new()));
    let is_listed = store.keys_with_versions("d/").await.unwrap().contains(&erased[1]);
    // Azure cannot tell, and Azurite has no versions.
    assert_eq!(Some(is_listed), retention.keeps_versions.or(super::azurite().map(|_| false)));
    assert_eq!(keys_left(store, &erased).await.contains(&erased[1]), is_listed);

    for _ in 0..2 {
        assert_eq!(store.erase(&erased).await, Ok(vec![]));
        assert_eq!(store.leftovers(&erased).await, Ok(vec![]));
    }
    assert!(matches!(store.head("d/replaced").await, Err(ObjectError::NotFound { .. })));
    assert_eq!(store.keys_with_versions("d/").await.unwrap(), ["d/replaced2"]);
    assert_eq!(keys_left(store, &kept).await, kept);
}

pub(crate) async fn erasing_tells_odd_keys_apart(store: &Store) {
    let mut keys = odd_keys();
    keys.sort();
    for key in &keys {
        put(store, key).await;
    }
    let erased: Vec<String> = keys.iter().step_by(2).cloned().collect();
    let kept: Vec<String> = keys.iter().skip(1).step_by(2).cloned().collect();
    assert_eq!(keys_left(store, &erased).await, erased);
    assert_eq!(store.erase(&erased).await, Ok(vec![]));
    assert_eq!(keys_left(store, &keys).await, kept);
}

pub(crate) async fn erasing_no_key_or_an_invalid_one_erases_nothing(store: &Store) {
    put(store, "key").await;
    assert_eq!(store.erase(&[]).await, Ok(vec![]));
    let refused = store.erase(&["key".to_owned(), String::new()]).await;
    assert!(matches!(refused, Err(ObjectError::InvalidKey { .. })), "{refused:?}");
    store.head("key").await.unwrap();
}
