//! Structural layers of a branch: their logging, rejection and folding.

use braid_policy::PathFilter;
use braid_tree::Strategy;
use braid_types::{Code, DiffMode, ResetScope};
use futures::FutureExt;

use crate::operation::heads::pick::PickRequest;
use crate::operation::layers::flatten::{fold_if_needed, wait_for_branch_to_flatten};
use crate::operation::read::files::stat_file;
use crate::operation::refs::repositories::delete_repository;
use crate::operation::staging::stage::condition::Condition;
use crate::operation::staging::stage::{Applied, StagedOperation};
use crate::operation::structure::graft::graft_tree;
use crate::record::layer::Layer;
use crate::record::ref_change::RefEvent;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::testing::structure_layers::layers;

/// `main` with a committed directory `a/` of 5 entries, which does not count as small.
async fn layered() -> Lake {
    let lake = Lake::with_layers().await;
    lake.fill("main", "a/", 5).await;
    lake.commit("main").await;
    lake
}

#[tokio::test]
async fn each_structural_change_is_one_layer_and_one_row_of_the_log() {
    let lake = layered().await;
    lake.put("main", "a/x", "1").await;
    lake.rename("main", "a/", "b/").await;
    lake.erase("main", "b/0").await;
    lake.reset("main", ResetScope::Prefix(prefix("a/"))).await;
    let tree = lake.record_of("main").await.base.unwrap();
    let expected = [
        Layer::Moved { from: prefix("a/"), to: prefix("b/") },
        Layer::Erased(prefix("b/0")),
        Layer::Grafted { prefix: prefix("a/"), tree },
    ];
    assert!(
        matches!(&layers(&lake).await[..], [Layer::Staged(_), structural @ ..] if structural == expected)
    );
    let told = lake.ref_changes().await;
    let told: Vec<_> =
        told.into_iter().filter(|change| change.what.event == RefEvent::BranchRestructured).collect();
    assert_eq!(told.iter().map(|change| change.what.layer.clone().unwrap()).collect::<Vec<_>>(), expected);
    assert!(told.iter().all(|change| change.what.name == "main" && change.by.principal == "tester"));
    let first = lake.commit("main").await;
    assert_eq!(lake.content("main@").await.len(), 5 + 1);
    assert_eq!(lake.branch_head("main").await, first);
}

/// The value that a put replaces is logged as a tree and the path in it.
#[tokio::test]
async fn what_a_put_replaces_is_told_by_where_it_lies_below_the_layers() {
    let lake = layered().await;
    lake.rename("main", "a/", "b/").await;
    lake.stage("main", &[put("b/00", "2"), put("a/00", "2"), put("c", "2")]).await.unwrap();
    let told: Vec<String> = lake.open_changes("main").await.iter().map(super::changes::told).collect();
    assert_eq!(told, ["b/00: committed at a/00 -> 2", "a/00: deleted -> 2", "c: committed -> 2"]);
}

#[tokio::test]
async fn conditions_and_deletes_look_through_structural_layers() {
    let lake = layered().await;
    lake.rename("main", "a/", "b/").await;
    let refused = lake.stage("main", &[put_if_absent("b/00", "2")]).await.unwrap_err();
    assert_eq!(refused.code(), Code::PreconditionFailed);
    let applied = lake.stage("main", &[put_if_absent("a/00", "2"), delete("b/01"), delete("a/01")]).await;
    assert_eq!(applied.unwrap(), [Applied::Put, Applied::Deleted, Applied::Missing]);
    let etag =
        |at: &str| StagedOperation::Delete { path: path(at), condition: Condition::IfEtag("1".into()) };
    lake.stage("main", &[etag("b/02")]).await.unwrap();
    let left = [("a/00", "2"), ("b/00", "1"), ("b/03", "1"), ("b/04", "1")];
    assert_eq!(lake.content("main").await, content(left));
}

#[tokio::test]
async fn a_merge_a_revert_and_a_cherry_pick_into_a_branch_with_any_layer_are_refused_as_dirty() {
    for change in 0..4 {
        let lake = layered().await;
        lake.branch("side", "main").await;
        lake.put("side", "new", "1").await;
        lake.commit("side").await;
        match change {
            0 => lake.rename("main", "a/", "b/").await,
            1 => assert!(lake.erase("main", "a/").await),
            2 => {
                lake.delete("main", "a/00").await;
                lake.reset("main", ResetScope::Prefix(prefix("a/"))).await;
            }
            _ => {
                lake.rename("main", "a/", "b/").await;
                assert!(lake.flatten("main").await);
            }
        }
        let merged = lake.try_merge("side", "main", Strategy::SourceWins).await.unwrap_err();
        assert_eq!(merged.code(), Code::DirtyBranch);
        let pick = PickRequest { parent_number: 1, ..lake.pick_request("main", "side") };
        let picked = lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap_err();
        assert_eq!(picked.code(), Code::DirtyBranch);
        let reverted = lake.catalog.revert(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap_err();
        assert_eq!(reverted.code(), Code::DirtyBranch);
        lake.reset("main", ResetScope::All).await;
        lake.merge("side", "main").await;
        assert_eq!(lake.content("main").await.len(), 6);
    }
}

#[tokio::test]
async fn a_stack_has_64_layers_at_most_and_is_folded_without_a_commit() {
    let lake = layered().await.restarted_with(|settings| settings.join_entries = 0);
    let names = ["a/", "b/"];
    for at in 0..64 {
        lake.rename("main", names[at % 2], names[(at + 1) % 2]).await;
    }
    wait_for_branch_to_flatten(&lake.catalog).await;
    let full = lake.try_move("main", "a/", "b/").await.unwrap_err();
    let next =
        wait_for_branch_to_flatten(&lake.catalog).now_or_never().expect("a refusal queues the branch again");
    assert_eq!(full.code(), Code::Busy);
    assert!(full.is_retryable() && full.message().contains("64 uncommitted layers"), "{full}");
    lake.put("main", "a/x", "1").await;
    let before = lake.content("main").await;
    assert!(fold_if_needed(&lake.catalog, &next.repository, &next.branch).await.unwrap());
    assert_eq!(layers(&lake).await.len(), 16, "the newest layers are left for joins");
    assert!(fold_if_needed(&lake.catalog, &next.repository, &next.branch).await.unwrap());
    assert!(!fold_if_needed(&lake.catalog, &next.repository, &next.branch).await.unwrap(), "it is flat now");
    // A directory moved away and back equals the head, so no layers remain.
    assert_eq!(layers(&lake).await, []);
    assert_eq!(lake.content("main").await, before);
    assert_eq!(lake.uncommitted("main").await, ["+a/x"]);
    lake.rename("main", "a/", "b/").await;
}

#[tokio::test]
async fn what_was_folded_is_uncommitted_still() {
    let lake = layered().await;
    lake.rename("main", "a/", "b/").await;
    lake.put("main", "c", "1").await;
    lake.seal("main").await;
    let (before, uncommitted) = (lake.content("main").await, lake.uncommitted("main").await);
    assert!(lake.flatten("main").await);
    assert!(!lake.flatten("main").await);
    assert!(matches!(&layers(&lake).await[..], [Layer::Grafted { prefix, .. }] if prefix.is_empty()));
    assert_eq!((lake.content("main").await, lake.uncommitted("main").await), (before.clone(), uncommitted));
    let diff = lake.diff("main@", "main$", DiffMode::TwoDot).await;
    assert_eq!(diff, lake.uncommitted("main").await);
    lake.reset("main", ResetScope::Path(path("c"))).await;
    lake.reset("main", ResetScope::Path(path("a/03"))).await;
    assert_eq!(lake.get("main", "c").await, None);
    assert_eq!(lake.get("main", "a/03").await.as_deref(), Some("1"));
    lake.put("main", "c", "1").await;
    lake.delete("main", "a/03").await;
    lake.commit("main").await;
    assert_eq!(lake.content("main@").await, before);
    assert_eq!(layers(&lake).await, []);
    lake.erase("main", "").await;
    assert!(lake.flatten("main").await || layers(&lake).await == [Layer::Erased(prefix(""))]);
    lake.commit("main").await;
    assert!(lake.content("main@").await.is_empty());
}

#[tokio::test]
async fn a_read_that_skips_many_deletions_has_them_folded() {
    for is_listing in [true, false] {
        let lake = Lake::new().await.restarted_with(|settings| settings.fold_deletions = 200);
        lake.fill("main", "a/", 600).await;
        lake.commit("main").await;
        let paths: Vec<String> = lake.content("main").await.into_keys().collect();
        let rows_read = async || {
            let rows = &lake.world.counters.rows;
            rows.store(0, std::sync::atomic::Ordering::Relaxed);
            if is_listing {
                lake.content("main").await;
            } else {
                let directory = braid_types::FilePath::new("a").unwrap();
                stat_file(&lake.catalog, &SystemScope, &PathFilter::ALL, &repo(), &expr("main"), &directory)
                    .await
                    .unwrap();
            }
            rows.load(std::sync::atomic::Ordering::Relaxed)
        };
        let is_noted = || wait_for_branch_to_flatten(&lake.catalog).now_or_never().is_some();
        let deletions: Vec<_> = paths.iter().map(|at| delete(at)).collect();
        lake.stage("main", &deletions[..150]).await.unwrap();
        assert!(rows_read().await >= 150 && !is_noted());

        lake.stage("main", &deletions[150..590]).await.unwrap();
        assert!(rows_read().await >= 590 && is_noted());
        assert!(fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
        assert_eq!(rows_read().await, 0);
        assert_eq!((lake.content("main").await.len(), lake.uncommitted("main").await.len()), (10, 590));
    }
}

#[tokio::test]
async fn a_tree_is_grafted_at_a_directory() {
    let lake = layered().await;
    lake.branch("side", "main").await;
    lake.fill("side", "b/", 4).await;
    lake.put("side", "c", "1").await;
    lake.commit("side").await;
    let tree = lake.record_of("side").await.base.unwrap();
    lake.put("main", "b/old", "1").await;
    let main = branch("main");
    let by = lake.by();
    let no_directory = graft_tree(&lake.catalog, &repo(), &main, &prefix("b"), tree, &lake.by()).await;
    assert_eq!(no_directory.unwrap_err().code(), Code::InvalidPath);
    for _ in 0..2 {
        graft_tree(&lake.catalog, &repo(), &main, &prefix("b/"), tree, &by).await.unwrap();
        lake.put("main", "b/new", "1").await;
    }
    assert_eq!(lake.uncommitted("main").await, ["+b/00", "+b/01", "+b/02", "+b/03", "+b/new"]);
    lake.commit("main").await;
    assert_eq!(lake.get("main@", "c").await, None);
}

#[tokio::test]
async fn a_branch_that_is_gone_needs_no_fold() {
    let lake = Lake::new().await;
    assert!(!fold_if_needed(&lake.catalog, &repo(), &branch("gone")).await.unwrap());
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    assert!(!fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
}
