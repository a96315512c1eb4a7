//! Merging again after a squash or a cherry-pick.

use braid_tree::Strategy;
use braid_types::{Code, DiffMode};

use crate::operation::read::stat::load_created_commit;
use crate::scope::SystemScope;
use crate::testing::lake::*;

/// `job` has added two files in two commits.
async fn with_job() -> Lake {
    let lake = Lake::new().await;
    lake.edit("main", &["readme=0"]).await;
    lake.branch("staging", "main").await;
    lake.branch("job", "main").await;
    lake.edit("job", &["bad=1"]).await;
    lake.edit("job", &["good=1"]).await;
    lake
}

#[tokio::test]
async fn a_second_squash_brings_what_has_changed_since_the_first() {
    for is_packed in [false, true] {
        let lake = with_job().await;
        let squash = lake.try_squash("job", "main").await.unwrap();
        let commit = load_created_commit(&lake.catalog, &repo(), squash).await.unwrap();
        assert_eq!((commit.parents.len(), commit.generation), (1, 3));
        assert_eq!(lake.try_squash("job", "main").await.unwrap_err().code(), Code::NothingToMerge);
        lake.edit("job", &["bad", "good=2"]).await;
        let lake = if is_packed { lake.packed().await } else { lake };
        assert_eq!(lake.diff("main", "job", DiffMode::ThreeDot).await, ["-bad", "~good"]);
        lake.try_squash("job", "main").await.unwrap();
        assert_eq!(lake.files("main").await, ["good=2", "readme=0"]);
        lake.merge("job", "main").await;
    }
}

#[tokio::test]
async fn a_reverted_squash_can_be_made_again_and_a_reverted_revert_counts() {
    for (is_restored, expected) in [(false, &["good=1", "readme=0"][..]), (true, &["readme=0"])] {
        let lake = with_job().await;
        let squash = lake.try_squash("job", "main").await.unwrap();
        let revert = lake.revert_on("main", squash).await;
        if is_restored {
            lake.revert_on("main", revert).await;
            lake.edit("main", &["good"]).await;
        }
        lake.edit("job", &["bad"]).await;
        lake.packed().await.try_squash("job", "main").await.unwrap();
        assert_eq!(lake.files("main").await, expected);
    }
}

#[tokio::test]
async fn a_job_that_was_squashed_into_two_branches_is_their_base() {
    let lake = with_job().await;
    lake.try_squash("job", "staging").await.unwrap();
    lake.try_squash("job", "main").await.unwrap();
    lake.edit("staging", &["bad"]).await;
    lake.merge("staging", "main").await;
    assert_eq!(lake.files("main").await, ["good=1", "readme=0"]);
}

#[tokio::test]
async fn a_squash_far_below_the_common_ancestor_is_found() {
    let lake = Lake::new().await;
    lake.branch("staging", "main").await;
    for number in 0..9 {
        lake.edit("main", &[&format!("readme={number}")]).await;
    }
    lake.branch("job", "main").await;
    lake.edit("job", &["bad=1"]).await;
    lake.try_squash("job", "staging").await.unwrap();
    lake.edit("staging", &["other=1"]).await;
    lake.edit("staging", &["other=2"]).await;
    lake.merge("staging", "main").await;
    lake.edit("job", &["bad"]).await;
    lake.merge("job", "main").await;
    assert_eq!(lake.files("main").await, ["other=2", "readme=8"]);
}

#[tokio::test]
async fn a_commit_cannot_claim_a_squash() {
    let lake = with_job().await;
    let mut request = lake.commit_request("main", "claim");
    request.allow_empty = true;
    request.text.metadata.insert(".braid.merge.squashed".into(), lake.branch_head("job").await.to_hex());
    lake.catalog.commit(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
    lake.merge("job", "main").await;
    assert_eq!(lake.files("main").await, ["bad=1", "good=1", "readme=0"]);
}

#[tokio::test]
async fn a_change_that_is_taken_back_after_a_cherry_pick_conflicts() {
    for (deleting, is_packed) in [("job", false), ("main", true)] {
        let lake = with_job().await;
        lake.pick_onto("main", lake.branch_head("job").await).await;
        assert!(lake.conflicting_paths("job", "main").await.is_empty());
        lake.edit(deleting, &["good"]).await;
        let lake = if is_packed { lake.packed().await } else { lake };
        let error = lake.assert_conflicts("job", "main", &["good"]).await;
        assert!(error.message().contains("changed 'good' back after the cherry-pick"), "{error}");
        let strategy = if deleting == "job" { Strategy::SourceWins } else { Strategy::DestWins };
        lake.try_merge("job", "main", strategy).await.unwrap();
        assert_eq!(lake.files("main").await, ["bad=1", "readme=0"]);
    }
}

#[tokio::test]
async fn a_commit_that_both_sides_picked_is_shared_and_a_reverted_pick_is_not() {
    let lake = with_job().await;
    let origin = lake.branch_head("job").await;
    lake.pick_onto("staging", origin).await;
    let pick = lake.pick_onto("main", origin).await;
    lake.edit("staging", &["good"]).await;
    lake.assert_conflicts("staging", "main", &["good"]).await;
    lake.revert_on("main", pick).await;
    lake.merge("job", "main").await;
    assert_eq!(lake.files("main").await, ["bad=1", "good=1", "readme=0"]);
}

#[tokio::test]
async fn the_cherry_pick_of_a_squash_is_shared_with_the_squashed_branch() {
    let lake = with_job().await;
    lake.pick_onto("staging", lake.try_squash("job", "main").await.unwrap()).await;
    lake.edit("job", &["bad"]).await;
    lake.assert_conflicts("job", "staging", &["bad"]).await;
}
