//! Deltas: when they are made, what they cost, and who sees them.

use std::sync::atomic::Ordering;

use braid_types::{Code, ResetScope, SearchOrder};

use super::changes::told;
use super::fences::committed_after;
use crate::operation::heads::publish::PublishOutcome;
use crate::operation::layers::compact::compact_layers;
use crate::operation::layers::flatten::fold_if_needed;
use crate::operation::refs::repositories::get_repository;
use crate::testing::deltas::{folding, upload, with_delta};
use crate::testing::lake::*;

#[tokio::test]
async fn uploads_in_one_place_and_those_to_a_repository_without_pages_are_flattened() {
    for (directory, has_pages) in [("new/", true), ("a/", false)] {
        let lake = folding(has_pages).await;
        upload(&lake, directory, 0).await;
        assert!(!lake.record_of("main").await.has_deltas(), "{directory}");
    }
}

#[tokio::test]
async fn many_structural_layers_are_flattened_with_the_deltas_below_them() {
    let lake = folding(true).await;
    upload(&lake, "a/", 0).await;
    for (from, to) in [("a/", "b/"), ("b/", "a/")].into_iter().cycle().take(9) {
        assert!(!fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
        lake.rename("main", from, to).await;
    }
    let seen = lake.content("main").await;
    assert!(fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
    assert_eq!((lake.record_of("main").await.sealed.len(), lake.content("main").await), (1, seen));
}

#[tokio::test]
async fn searches_conditions_and_resets_see_deltas_and_a_put_reads_none() {
    let lake = with_delta().await;
    assert_eq!(lake.find("main", "", SearchOrder::Path).await, ["b", "c"]);
    let refused = lake.stage("main", &[put_if_absent("c", "3")]).await.unwrap_err();
    assert_eq!(refused.code(), Code::PreconditionFailed);
    lake.world.counters.metaranges.store(0, Ordering::Relaxed);
    lake.put("main", "c", "3").await;
    assert_eq!(lake.world.counters.metaranges.load(Ordering::Relaxed), 0);
    let change = &lake.open_changes("main").await[0];
    assert_eq!(told(change), "c: in 1 deltas -> 3");
    lake.reset("main", ResetScope::Path(path("a"))).await;
    assert_eq!(lake.uncommitted("main").await, ["+c"]);
}

#[tokio::test]
async fn a_commit_goes_on_when_its_layers_are_compacted_with_newer_ones() {
    let lake = with_delta().await;
    lake.put("main", "d", "1").await;
    let published = committed_after(&lake, "main", async |lake| {
        lake.stage("main", &[put("a", "3"), delete("d")]).await.unwrap();
        assert!(lake.compact("main").await);
        assert_eq!(lake.record_of("main").await.sealed.len(), 1);
    });
    assert!(matches!(Box::pin(published).await, PublishOutcome::Published));
    assert_eq!(lake.content("main@").await, content([("b", "1"), ("c", "2"), ("d", "1")]));
    assert_eq!(lake.uncommitted("main").await, ["+a", "-d"]);
}

#[tokio::test]
async fn neither_a_commit_nor_a_delta_brings_back_layers_that_were_reset() {
    let lake = with_delta().await;
    lake.put("main", "d", "1").await;
    let published = committed_after(&lake, "main", async |lake| {
        let (catalog, record) = (&lake.catalog, lake.record_of("main").await);
        let (repository, snapshot) =
            (get_repository(catalog, &repo()).await.unwrap(), catalog.snapshot().await.unwrap());
        lake.reset("main", ResetScope::All).await;
        lake.put("main", "e", "1").await;
        lake.compact("main").await;
        lake.put("main", "f", "1").await;
        lake.seal("main").await;
        assert!(!compact_layers(catalog, &repository, &branch("main"), record, &snapshot).await.unwrap());
    });
    assert!(matches!(Box::pin(published).await, PublishOutcome::Outdated(_)));
    assert_eq!(lake.uncommitted("main").await, ["+e", "+f"]);
}
