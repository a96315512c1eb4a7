//! What a dump and a restore keep of collections and settings.

use std::time::Duration;

use braid_catalog::testing::lake::{Lake, expr, prefix, repo};
use braid_catalog::{
    Folder, Protection, RetentionRules, SystemScope, edit_ref_attributes, get_commit_at, get_ref_attributes,
    get_repository_metadata, get_retention, set_branch_protection, set_retention, update_options,
    update_repository_metadata,
};
use braid_feature_exchange::testing::refs_dump::{dumped, made_again, request, restored};
use braid_types::{AttributeEdit, Code, RepositoryOptions};
use futures::TryStreamExt;

use crate::control::undo_expiry;
use crate::testing::bucket::{Bucket, DAY};

async fn restore(lake: &Lake) {
    made_again(lake).await;
    restored(lake, request(None)).await.unwrap();
}

#[tokio::test]
async fn commits_that_were_collected_before_or_after_the_dump_stay_expired_and_blamed() {
    for is_dumped_first in [false, true] {
        let (bucket, old) = Bucket::with_garbage().await;
        let lake = &bucket.lake;
        let blame = async || {
            braid_catalog::blame(&lake.catalog, &SystemScope, repo(), expr("main"), prefix(""))
                .try_collect::<Vec<_>>()
                .await
                .unwrap()
        };
        let before = blame().await;
        dumped(lake).await;
        bucket.collect(Duration::ZERO).await;
        if !is_dumped_first {
            dumped(lake).await;
        }
        restore(lake).await;
        let refused = bucket.read(&old).await.unwrap_err();
        assert_eq!(
            (refused.code(), refused.message().contains("was missing")),
            (Code::DataNotFound, is_dumped_first)
        );
        let revert =
            lake.catalog.revert(&SystemScope, &repo(), &lake.pick_request("main", "main"), &lake.by()).await;
        assert_eq!(revert.unwrap_err().code(), Code::DataNotFound);
        assert_eq!(blame().await, before);
        bucket.collect(Duration::ZERO).await;
    }
}

#[tokio::test]
async fn a_tree_that_was_only_missing_during_the_restore_comes_back_with_its_data() {
    for by_undo in [false, true] {
        let (bucket, old) = Bucket::with_garbage().await;
        let (lake, ranges) = (&bucket.lake, &bucket.lake.world.ranges);
        set_retention(&lake.catalog, &repo(), None, &lake.by()).await.unwrap();
        let id = *get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr(&old))
            .await
            .unwrap()
            .1
            .metarange
            .unwrap()
            .as_bytes();
        dumped(lake).await;
        let file = ranges.bytes(&id);
        ranges.remove(&id);
        restore(lake).await;
        assert_eq!(undo_expiry(&lake.catalog, &repo()).await, Ok(0));
        ranges.set(id, file);
        match by_undo {
            true => assert_eq!(undo_expiry(&lake.catalog, &repo()).await, Ok(1)),
            false => assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 0),
        }
        bucket.read(&old).await.unwrap();
    }
}

#[tokio::test]
async fn the_latest_dump_stays_whole_in_a_repository_that_was_restored_from_an_earlier_one() {
    let (bucket, _) = Bucket::with_history().await;
    let (lake, earlier) = (&bucket.lake, dumped(&bucket.lake).await.manifest);
    bucket.put("main", "c").await;
    lake.commit("main").await;
    dumped(lake).await;
    lake.world.clock.advance(DAY);
    made_again(lake).await;
    restored(lake, request(Some(earlier))).await.unwrap();
    lake.erase("main", "").await;
    lake.commit("main").await;
    assert!(bucket.collect(Duration::ZERO).await.deleted.commits > 0);
    restore(lake).await;
    assert_eq!(bucket.read("main").await.unwrap().len(), 3);
}

#[tokio::test]
async fn settings_are_restored_unless_the_empty_repository_has_its_own() {
    let (bucket, _) = Bucket::with_history().await;
    let (lake, catalog) = (&bucket.lake, &bucket.lake.catalog);
    let edit = AttributeEdit { set: [("owner".into(), "ada".into())].into(), remove: Vec::new() };
    let (protection, options) = (
        Protection::new(vec!["main".into()]).unwrap(),
        RepositoryOptions { inline_limit: Some(9), ..Default::default() },
    );
    edit_ref_attributes(catalog, &SystemScope, &repo(), &expr("main"), &edit, &lake.by()).await.unwrap();
    update_repository_metadata(catalog, &repo(), &edit.set, &[], &lake.by()).await.unwrap();
    set_branch_protection(catalog, &repo(), &protection, None, &lake.by()).await.unwrap();
    update_options(catalog, &repo(), options, &lake.by()).await.unwrap();
    dumped(lake).await;
    made_again(lake).await;
    let own = RetentionRules { default_days: 30, ..RetentionRules::default() };
    set_retention(catalog, &repo(), Some(&own), &lake.by()).await.unwrap();
    let found = restored(lake, request(None)).await.unwrap().repository;
    assert_eq!(
        (found.protection, found.options, get_retention(catalog, &repo()).await),
        (protection, options, Ok(own))
    );
    assert_eq!(get_repository_metadata(catalog, &repo()).await.unwrap(), edit.set);
    assert_eq!(get_ref_attributes(catalog, &SystemScope, &repo(), &expr("main")).await.unwrap(), edit.set);

    made_again(lake).await;
    lake.world
        .ranges
        .folder(Folder::Dumps)
        .files
        .lock()
        .values_mut()
        .for_each(|file| *file = file.slice(1..));
    let error = restored(lake, request(None)).await.unwrap_err();
    assert!(error.code() == Code::Corrupt && error.message().contains("_braid/dumps/"), "{error}");
}
