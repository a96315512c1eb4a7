//! Changes that one side took back after a cherry-pick or a squash, once the commits have expired.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::testing::observer::Recorder;
use braid_catalog::{SystemScope, list_merge_conflicts, pack_commits};
use braid_tree::Strategy;
use braid_types::{Code, CommitId};
use futures::TryStreamExt;

use crate::testing::bucket::{Bucket, DAY};

async fn expire(bucket: &Bucket, quarantine: Duration) {
    bucket.lake.world.clock.advance(2 * DAY);
    bucket.collect(quarantine).await;
}

async fn rebuild_packs(lake: &Lake) {
    pack_commits(&lake.catalog, repo(), true).try_collect::<Vec<_>>().await.unwrap();
}

/// `main` picks a change of `job`, and each adds another file. Returns the cherry-pick.
async fn pick(lake: &Lake, change: &str) -> CommitId {
    lake.edit("main", &["readme=0"]).await;
    lake.branch("job", "main").await;
    let origin = lake.edit("job", &[change]).await;
    let pick = lake.pick_onto("main", origin).await;
    lake.edit("main", &["ours=1"]).await;
    lake.edit("job", &["theirs=1"]).await;
    pick
}

/// Asserts that the merge of `job` and its dry run are refused, and that it succeeds with the metadata that the error names.
async fn assert_refused_until_ignored(lake: &Lake, expired: CommitId) {
    let mut request = lake.merge_request("job", "main", Strategy::SourceWins);
    let error = lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::DataNotFound, &*expired.to_hex()), "{error}");
    assert_eq!(
        list_merge_conflicts(&lake.catalog, &SystemScope, &repo(), &request).await.err(),
        Some(error.clone())
    );
    assert!(lake.conflicting_paths("job", "main").await.is_empty());
    let (key, value) = error.message().rsplit(' ').next().unwrap().split_once('=').unwrap();
    request.text.metadata.insert(key.to_owned(), value.to_owned());
    lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
}

#[tokio::test]
async fn a_change_that_is_taken_back_after_an_expired_cherry_pick_conflicts() {
    for (deleting, quarantine) in [("job", Duration::ZERO), ("main", Duration::ZERO), ("job", DAY)] {
        let bucket = Bucket::new().await;
        let lake = &bucket.lake;
        pick(lake, "bad=1").await;
        lake.edit(deleting, &["bad"]).await;
        expire(&bucket, quarantine).await;
        let error = lake.assert_conflicts("job", "main", &["bad"]).await;
        assert!(error.message().contains("changed 'bad' back after the cherry-pick"), "{error}");
    }
}

#[tokio::test]
async fn an_expired_cherry_pick_that_stands_merges() {
    let bucket = Bucket::new().await;
    pick(&bucket.lake, "good=1").await;
    expire(&bucket, Duration::ZERO).await;
    bucket.lake.merge("job", "main").await;
    assert_eq!(bucket.lake.files("main").await, ["good=1", "ours=1", "readme=0", "theirs=1"]);
}

#[tokio::test]
async fn a_cherry_pick_that_neither_trees_nor_packs_know_is_refused_with_a_way_out() {
    let bucket = Bucket::new().await;
    let pick = pick(&bucket.lake, "bad=1").await;
    bucket.lake.edit("job", &["bad"]).await;
    expire(&bucket, Duration::ZERO).await;
    rebuild_packs(&bucket.lake).await;
    assert_refused_until_ignored(&bucket.lake, pick).await;
    assert_eq!(bucket.lake.files("main").await, ["bad=1", "ours=1", "readme=0", "theirs=1"]);
}

#[tokio::test]
async fn rebuilt_packs_do_not_credit_a_cherry_pick_with_the_changes_of_its_parent() {
    let bucket = Bucket::new().await;
    let lake = &bucket.lake;
    lake.branch("job", "main").await;
    let origin = lake.edit("job", &["good=1"]).await;
    lake.edit("job", &["theirs=1"]).await;
    lake.edit("main", &["ours=1"]).await;
    let pick = lake.pick_onto("main", origin).await;
    expire(&bucket, Duration::ZERO).await;
    rebuild_packs(lake).await;
    assert_refused_until_ignored(lake, pick).await;
}

#[tokio::test]
async fn a_table_with_rows_of_an_expired_cherry_pick_is_refused_with_a_way_out() {
    for (change, is_refused) in [("t/_delta_log/1.json=1", true), ("other=1", false)] {
        let bucket = Bucket::new().await;
        let pick = pick(&bucket.lake, change).await;
        bucket.lake.edit("job", &["t/_delta_log/2.json=1"]).await;
        let mut lake = bucket.lake.restarted();
        lake.catalog = lake.catalog_with(|parts| parts.tables = Some(Arc::new(Recorder::default())));
        let request = lake.merge_request("job", "main", Strategy::Refuse);
        assert!(list_merge_conflicts(&lake.catalog, &SystemScope, &repo(), &request).await.is_ok());
        expire(&bucket, Duration::ZERO).await;
        if is_refused {
            assert_refused_until_ignored(&lake, pick).await;
        } else {
            lake.merge("job", "main").await;
        }
    }
}

#[tokio::test]
async fn a_deletion_after_a_squash_whose_source_has_expired_conflicts() {
    let bucket = Bucket::new().await;
    let lake = &bucket.lake;
    lake.branch("job", "main").await;
    lake.edit("job", &["kept=1"]).await;
    lake.try_squash("job", "main").await.unwrap();
    let source = lake.edit("job", &["bad=1"]).await;
    let standing = lake.try_squash("job", "main").await.unwrap();
    lake.edit("job", &["good=1"]).await;
    let last = lake.try_squash("job", "main").await.unwrap();
    lake.revert_on("main", last).await;
    lake.branch("other", "main").await;
    lake.revert_on("other", standing).await;
    lake.edit("job", &["bad"]).await;
    expire(&bucket, Duration::ZERO).await;
    assert!(lake.try_content(&source.to_hex()).await.is_err());
    let error = lake.assert_conflicts("job", "main", &["bad"]).await;
    assert!(error.message().contains("changed 'bad' back after the squash"), "{error}");
    lake.try_merge("job", "main", Strategy::SourceWins).await.unwrap();
    assert_eq!(lake.files("main").await, ["good=1", "kept=1"]);
}
