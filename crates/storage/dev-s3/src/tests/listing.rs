//! Listings of a directory bucket.

use std::collections::BTreeSet;

use super::*;

async fn with_objects(keys: impl IntoIterator<Item = String>) -> Running {
    let running = start(Settings::instant()).await;
    for key in keys {
        running.put(RANGES, &key, "1").await;
    }
    running
}

/// Returns the keys in page order, and the number of keys on each page.
async fn list(running: &Running, prefix: &str) -> (Vec<String>, Vec<usize>) {
    let list = running.client.list_objects_v2().bucket(RANGES).prefix(prefix).max_keys(10);
    let mut pages = list.into_paginator().send();
    let (mut keys, mut lengths) = (Vec::new(), Vec::new());
    while let Some(page) = pages.next().await {
        let page = page.unwrap();
        assert_eq!(page.key_count, i32::try_from(page.contents().len()).ok());
        lengths.push(page.contents().len());
        keys.extend(page.contents().iter().map(|object| object.key.clone().unwrap()));
    }
    (keys, lengths)
}

#[tokio::test]
async fn keys_come_in_no_order_and_pages_of_any_length() {
    let running = with_objects((0..60).map(|number| format!("dir/{number:02}"))).await;
    let (first, _) = list(&running, "").await;
    assert!(!first.is_sorted());
    assert_ne!(first, list(&running, "dir/").await.0);
    assert_eq!(first.into_iter().collect::<BTreeSet<_>>().len(), 60);
    let mut lengths = BTreeSet::new();
    for _ in 0..10 {
        lengths.extend(list(&running, "").await.1);
    }
    assert!(lengths.contains(&0) && lengths.len() > 3, "{lengths:?}");

    running.server.set(Settings { short_pages: false, ..Settings::instant() }).unwrap();
    assert_eq!(list(&running, "").await.1, [10; 6]);
}

#[tokio::test]
async fn a_token_belongs_to_its_listing() {
    let running = with_objects(["a/1", "a/2", "b/1"].map(str::to_owned)).await;
    let list = |prefix: &str| running.client.list_objects_v2().bucket(RANGES).prefix(prefix).max_keys(1);
    let token = list("a/").send().await.unwrap().next_continuation_token.unwrap();
    list("a/").continuation_token(&token).send().await.unwrap();
    let refused = said(400, "InvalidArgument");
    assert_eq!(refusal(list("b/").continuation_token(&token).send().await), refused);
    assert_eq!(refusal(list("a/").continuation_token("YS8x").send().await), refused);
}

#[tokio::test]
async fn what_a_directory_bucket_cannot_list_by_is_refused() {
    let running = with_objects(["a/1".to_owned()]).await;
    let list = || running.client.list_objects_v2().bucket(RANGES);
    let refused = said(400, "InvalidArgument");
    assert_eq!(refusal(list().prefix("a").send().await), refused);
    assert_eq!(refusal(list().delimiter("1").send().await), refused);
    assert_eq!(refusal(list().start_after("a/0").send().await), refused);
    let first_version = running.client.list_objects().bucket(RANGES).send().await;
    assert_eq!(refusal(first_version), said(501, "NotImplemented"));
    let versions = running.client.list_object_versions().bucket(RANGES).send().await;
    assert_eq!(refusal(versions), said(501, "NotImplemented"));
    running.client.list_objects().bucket(LAKE).prefix("a").send().await.unwrap();
}

#[tokio::test]
async fn directories_are_those_of_objects_and_of_uploads() {
    let running = with_objects(["a/1", "a/b/2", "a/b", "c"].map(str::to_owned)).await;
    running.client.create_multipart_upload().bucket(RANGES).key("a/u/v/3").send().await.unwrap();
    running.server.set(Settings { short_pages: false, ..Settings::instant() }).unwrap();
    let list = async |prefix: &str| {
        let list = running
            .client
            .list_objects_v2()
            .bucket(RANGES)
            .prefix(prefix)
            .delimiter("/")
            .send()
            .await
            .unwrap();
        let directories: BTreeSet<_> =
            list.common_prefixes().iter().map(|common| common.prefix.clone().unwrap()).collect();
        let keys: BTreeSet<_> = list.contents().iter().map(|object| object.key.clone().unwrap()).collect();
        (directories, keys)
    };
    let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<BTreeSet<_>>();
    assert_eq!(list("a/").await, (names(&["a/b/", "a/u/"]), names(&["a/1", "a/b"])));
    running.client.delete_object().bucket(RANGES).key("a/b/2").send().await.unwrap();
    assert_eq!(list("a/").await.0, names(&["a/u/"]), "a directory goes with its last object");
    assert_eq!(list("").await, (names(&["a/"]), names(&["c"])));
}

#[tokio::test]
async fn uploads_are_listed_by_next_key_marker_alone() {
    let running = start(Settings { short_pages: false, ..Settings::instant() }).await;
    for number in 0..5 {
        let create = running.client.create_multipart_upload().bucket(RANGES).key(format!("u/{number}"));
        create.send().await.unwrap();
    }
    let list = || running.client.list_multipart_uploads().bucket(RANGES).prefix("u/").max_uploads(2);
    let (mut found, mut marker) = (BTreeSet::new(), None);
    loop {
        let page = list().set_key_marker(marker).send().await.unwrap();
        assert_eq!(page.next_upload_id_marker, None);
        found.extend(page.uploads().iter().map(|upload| upload.key.clone().unwrap()));
        marker = page.next_key_marker.clone();
        if page.is_truncated != Some(true) {
            break;
        }
    }
    assert_eq!(found.len(), 5);
    let refused = said(400, "InvalidArgument");
    assert_eq!(refusal(list().key_marker("u/1").upload_id_marker("x").send().await), refused);
    assert_eq!(
        refusal(running.client.list_multipart_uploads().bucket(RANGES).prefix("u").send().await),
        refused
    );
}
