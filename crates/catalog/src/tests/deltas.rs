//! Deltas: when they are made, what they cost, and who sees them.

use std::sync::atomic::Ordering;

use braid_tree::TreeFormat;
use braid_types::{Code, SearchOrder};

use super::changes::told;
use super::fences::committed_after;
use super::lake::*;
use crate::maintenance::fsck::start_fsck;
use crate::operation::heads::publish::PublishOutcome;
use crate::operation::layers::compact::compact_layers;
use crate::operation::layers::flatten::fold_if_needed;
use crate::operation::refs::repositories::get_repository;
use crate::scope::SystemScope;
use crate::*;

const BATCH: usize = 20;

/// A lake with 1,000 committed objects, which folds each batch.
async fn folding(has_pages: bool) -> Lake {
    let lake = Lake::new().await;
    lake.fill("main", "a/", 1000).await;
    lake.commit("main").await;
    let mut settings =
        Settings { fold_entries: BATCH as u64, flatten_entries: 80, ..(*lake.catalog.settings).clone() };
    settings.tree_format.as_mut().unwrap().pages =
        TreeFormat::version(2).unwrap().pages.filter(|_| has_pages);
    Lake { catalog: Catalog::new(lake.catalog.parts.clone(), settings), ..lake }
}

/// Uploads a batch whose names are spread over a directory, and folds it.
async fn upload(lake: &Lake, directory: &str, batch: usize) {
    let puts: Vec<_> =
        (0..BATCH).map(|at| put(&format!("{directory}{}-{batch}", at * 47 + batch), "2")).collect();
    lake.stage("main", &puts).await.unwrap();
    assert!(fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
}

#[tokio::test]
async fn scattered_uploads_leave_the_tree_alone_until_their_commit() {
    let lake = folding(true).await;
    let counters = &lake.world.counters;
    counters.ranges.store(0, Ordering::Relaxed);
    counters.puts.store(0, Ordering::Relaxed);
    upload(&lake, "a/", 0).await;
    assert_eq!(counters.ranges.load(Ordering::Relaxed), 0);
    for batch in 1..64 {
        upload(&lake, "a/", batch).await;
        let sealed = lake.record_of("main").await.sealed;
        assert!(sealed.len() <= 6 && sealed.iter().all(|sealed| sealed.layer.is_delta()), "{sealed:?}");
    }
    let written = counters.puts.load(Ordering::Relaxed);
    assert!(written < 64 * 15, "{written} files; flattening writes more than one for each upload");
    lake.world.clock.advance(Settings::default().destroy_delay);
    assert!(lake.clean_up().await.tokens >= 64);
    lake.commit("main").await;
    assert_eq!(lake.content("main@").await.len(), 1000 + 64 * BATCH);
}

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

/// `main` with `a` and `b` committed, and a delta that deletes `a` and adds `c`.
async fn with_delta() -> Lake {
    let lake = Lake::new().await;
    lake.stage("main", &[put("a", "1"), put("b", "1")]).await.unwrap();
    lake.commit("main").await;
    lake.stage("main", &[delete("a"), put("c", "2")]).await.unwrap();
    assert!(lake.compact("main").await);
    lake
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
async fn fsck_checks_a_delta_and_takes_no_tombstone_for_an_entry() {
    let lake = with_delta().await;
    let check = async || {
        let (mut fsck, mut faults) =
            (start_fsck(&lake.catalog, &SystemScope, &repo(), &FsckRequest::default()).await.unwrap(), 0);
        while let Some(event) = fsck.next().await.unwrap() {
            faults += usize::from(matches!(event, FsckEvent::Fault(_)));
        }
        let (mut entries, mut paths) = (fsck.entries().await.unwrap(), Vec::new());
        while let Some(batch) = entries.next_batch().await.unwrap() {
            paths.extend(batch.entries.into_iter().map(|(path, _)| path));
        }
        paths.sort();
        (faults, paths.concat())
    };
    assert_eq!(check().await, (0, "abc".to_owned()));
    lake.world.ranges.remove(lake.record_of("main").await.layer_trees().next().unwrap().as_bytes());
    assert_eq!(check().await, (1, "ab".to_owned()));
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
