//! Merging again after a squash that does not name its source, as those of lakeFS and of release 0.4.

use std::time::Duration;

use braid_packs::Link;
use braid_tree::Strategy;
use braid_types::CommitId;

use crate::operation::heads::pick::PickRequest;
use crate::operation::read::stat::load_created_commit;
use crate::scope::SystemScope;
use crate::testing::lake::*;

/// `job` has added two files, and `main` has a squash of that. Returns the squash.
async fn squashed() -> (Lake, CommitId) {
    let lake = Lake::new().await;
    lake.edit("main", &["readme=0"]).await;
    lake.branch("staging", "main").await;
    lake.branch("job", "main").await;
    lake.edit("job", &["bad=1", "good=1"]).await;
    lake.put("main", "bad", "bad=1").await;
    lake.put("main", "good", "good=1").await;
    let mut request = lake.commit_request("main", "Merge 'job' into 'main'");
    request.text.metadata.insert(".lakefs.merge.strategy".into(), "default".into());
    lake.catalog.commit(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
    let squash = lake.branch_head("main").await;
    (lake, squash)
}

#[tokio::test]
async fn a_deletion_after_a_squash_of_an_unknown_source_conflicts() {
    for (deleting, is_packed) in [("job", false), ("job", true), ("main", false)] {
        let (lake, _) = squashed().await;
        assert!(lake.conflicting_paths("job", "main").await.is_empty());
        lake.edit(deleting, &["bad"]).await;
        let lake = if is_packed { lake.packed().await } else { lake };
        lake.assert_conflicts("main", "job", &["bad"]).await;
        let error = lake.assert_conflicts("job", "main", &["bad"]).await;
        assert!(error.message().contains("changed 'bad' back after the squash"), "{error}");
        let strategy = if deleting == "job" { Strategy::SourceWins } else { Strategy::DestWins };
        lake.try_merge("job", "main", strategy).await.unwrap();
        assert_eq!(lake.files("main").await, ["good=1", "readme=0"]);
    }
}

#[tokio::test]
async fn a_squash_of_an_unknown_source_disputes_only_paths_that_it_and_the_other_side_changed() {
    let (lake, _) = squashed().await;
    lake.edit("main", &["log=1"]).await;
    lake.edit("staging", &["log=2", "other=1"]).await;
    lake.edit("staging", &["log"]).await;
    lake.merge("staging", "main").await;
    assert_eq!(lake.files("main").await, ["bad=1", "good=1", "log=1", "other=1", "readme=0"]);
}

#[tokio::test]
async fn a_squash_of_an_unknown_source_does_not_dispute_what_the_branch_does_after_its_next_merge() {
    let (lake, _) = squashed().await;
    lake.merge("job", "main").await;
    lake.world.clock.advance(Duration::from_secs(3600));
    lake.edit("job", &["bad", "good=2"]).await;
    lake.merge("job", "main").await;
    assert_eq!(lake.files("main").await, ["good=2", "readme=0"]);
}

#[tokio::test]
async fn a_reverted_squash_of_an_unknown_source_can_be_made_again() {
    let (lake, squash) = squashed().await;
    lake.revert_on("main", squash).await;
    lake.merge("job", "main").await;
    assert_eq!(lake.files("main").await, ["bad=1", "good=1", "readme=0"]);
}

#[tokio::test]
async fn the_cherry_pick_of_a_merge_counts_as_a_squash_of_an_unknown_source() {
    let (lake, squash) = squashed().await;
    lake.branch("release", "staging").await;
    lake.branch("hotfix", "staging").await;
    let merge = lake.merge("job", "staging").await;
    let request = PickRequest { parent_number: 1, ..lake.pick_request("release", &merge.to_hex()) };
    lake.catalog.cherry_pick(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
    lake.pick_onto("hotfix", squash).await;
    lake.edit("job", &["bad"]).await;
    lake.assert_conflicts("job", "release", &["bad"]).await;
    lake.assert_conflicts("job", "hotfix", &["bad"]).await;
}

#[tokio::test]
async fn the_commit_of_a_working_copy_is_no_squash_of_an_unknown_source() {
    let lake = Lake::new().await;
    let upload = "working-copy-0123456789abcdef";
    lake.branch(upload, "main").await;
    lake.edit(upload, &["a=1"]).await;
    let made = lake.try_squash(upload, "main").await.unwrap();
    assert_eq!(Link::of(&load_created_commit(&lake.catalog, &repo(), made).await.unwrap()), None);
}

#[tokio::test]
async fn packing_adds_the_links_that_earlier_packs_lack() {
    let (lake, squash) = squashed().await;
    lake.pack_main_as_earlier(|commit| commit.metadata.clear()).await;
    lake.edit("job", &["bad"]).await;
    let error = lake.packed().await.assert_conflicts("job", "main", &["bad"]).await;
    assert!(error.message().contains(&squash.to_hex()[..12]), "{error}");
}
