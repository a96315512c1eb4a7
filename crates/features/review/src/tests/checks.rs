//! The check stage: what checks see, what lands, and what they cost.

mod history;
mod hooks;
mod judge;
mod reviews;

use std::sync::atomic::Ordering;

use braid_catalog::testing::lake::*;
use braid_catalog::{
    Protection, SetAction, SetMember, SystemScope, create_branch, delete_branch, get_repository,
    set_branch_protection, set_read_only,
};
use braid_tree::Strategy;
use braid_types::{Code, Reason, Result};
use futures::future::join;

use crate::checks::trees::open_commit_files;
use crate::testing::checks::judge::{Judge, LakeWithJudge};
use crate::tests::checks::judge::LakeWithJudgeTests;

#[tokio::test]
async fn every_way_to_move_a_guarded_branch_is_checked() {
    let (lake, judge) = Lake::guarded().await;
    lake.side("side", "bad").await;
    let (repo, main, catalog) = (repo(), branch("main"), &lake.catalog);
    let merge = SetAction::Merge(lake.merge_request("side", "main", Strategy::Refuse));
    let refusals = [
        catalog
            .cherry_pick(&SystemScope, &repo, &lake.pick_request("main", "side"), &lake.by())
            .await
            .unwrap_err(),
        lake.promote("side", "bad").await.unwrap_err(),
        catalog.hard_reset(&SystemScope, &repo, &main, &expr("side"), &lake.by()).await.unwrap_err(),
        catalog
            .commit_set(&SystemScope, &[SetMember { repository: repo.clone(), action: merge }], &lake.by())
            .await
            .unwrap_err(),
        create_branch(catalog, &SystemScope, &repo, &branch("main-2"), &expr("side"), &lake.by())
            .await
            .unwrap_err(),
    ];
    assert!(refusals.iter().all(|refusal| refusal.reason() == Some(Reason::CheckFailed)), "{refusals:?}");
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    catalog.revert(&SystemScope, &repo, &lake.pick_request("main", "main"), &lake.by()).await.unwrap();
    lake.branch("main-2", "main").await;
    delete_branch(catalog, &SystemScope, &repo, &branch("main-2"), &lake.by()).await.unwrap();
    let kinds = [
        "cherry-pick",
        "merge",
        "reset",
        "merge",
        "create-branch",
        "commit",
        "revert",
        "create-branch",
        "delete-branch",
    ];
    assert_eq!(judge.seen(), kinds.map(|kind| format!("pre-{kind}")));
}

#[tokio::test]
async fn a_process_without_a_checker_changes_no_guarded_branch() {
    let (lake, _) = Lake::guarded().await;
    lake.side("side", "a").await;
    let refusal = lake.restarted().try_merge("side", "main", Strategy::Refuse).await.unwrap_err();
    assert_eq!(refusal.code(), Code::Unavailable);
    assert!(lake.content("main").await.is_empty());
}

#[tokio::test]
async fn queued_merges_are_checked_side_by_side_and_once_each() {
    let (lake, judge) = Lake::guarded().await;
    let names = lake.named_sides((0..12).map(|number| format!("slow-{number}"))).await;
    let release = async {
        judge.until_waiting(12).await;
        judge.release();
    };
    let (merged, ()) = join(lake.merge_at_once(&names), release).await;
    assert!(merged.iter().all(Result::is_ok), "{merged:?}");
    assert_eq!((judge.seen().len(), lake.content("main").await.len()), (12, 12));
    lake.assert_all_checked(1).await;
}

#[tokio::test]
async fn merges_that_pass_alone_do_not_land_together_and_a_refusal_fails_no_other() {
    let (lake, _) = Lake::guarded().await;
    let names = lake.named_sides(["left", "bad", "a", "right", "b"].map(str::to_owned)).await;
    let passed: Vec<_> = lake.merge_at_once(&names).await.iter().map(Result::is_ok).collect();
    assert_eq!(passed, [!passed[3], false, true, !passed[0], true]);
    assert_eq!(lake.content("main").await.len(), 3);
    lake.assert_all_checked(1).await;
}

#[tokio::test]
async fn a_slow_check_delays_only_its_own_request_which_is_checked_again() {
    let (lake, judge) = Lake::guarded().await;
    lake.named_sides(["slow", "a", "b"].map(str::to_owned)).await;
    let others = async {
        judge.until_waiting(1).await;
        lake.merge("a", "main").await;
        lake.merge("b", "main").await;
        assert_eq!(lake.content("main").await, content([("a", "1"), ("b", "1")]));
        judge.release();
    };
    join(lake.merge("slow", "main"), others).await;
    assert_eq!(lake.content("main").await.len(), 3);
    lake.assert_all_checked(1).await;
}

#[tokio::test]
async fn a_verdict_does_not_outlive_the_head_that_another_process_moves() {
    let (lake, judge) = Lake::guarded().await;
    lake.named_sides(["left", "right"].map(str::to_owned)).await;
    lake.put("left", "slow", "1").await;
    lake.commit("left").await;
    let other = async {
        judge.until_waiting(1).await;
        Judge::of(lake.restarted()).0.merge("right", "main").await;
        judge.release();
    };
    let (merged, ()) = join(lake.try_merge("left", "main", Strategy::Refuse), other).await;
    assert_eq!(merged.unwrap_err().reason(), Some(Reason::CheckFailed));
    assert_eq!(lake.content("main").await, content([("right", "1")]));
}

#[tokio::test]
async fn a_change_that_was_planned_before_checks_were_set_does_not_land_without_them() {
    let (lake, _) = Judge::of(Lake::new().await);
    lake.side("side", "bad").await;
    let other = lake.restarted();
    lake.world.interrupt_begin(move || async move { other.guard().await });
    let refusal = lake.try_merge("side", "main", Strategy::Refuse).await.unwrap_err();
    assert_eq!(refusal.reason(), Some(Reason::CheckFailed));
}

#[tokio::test]
async fn a_merge_without_checks_costs_the_same_beside_a_guarded_branch() {
    let mut costs = Vec::new();
    for is_guarded in [false, true] {
        let (lake, judge) = Judge::of(Lake::new().await);
        if is_guarded {
            lake.guard().await;
        }
        lake.branch("dev", "main").await;
        lake.sides(2).await;
        lake.merge("s0", "dev").await;
        let counters = &lake.world.counters;
        let all = [&counters.gets, &counters.scans, &counters.commits, &counters.mutations, &counters.puts];
        let cost = || all.map(|counter| counter.swap(0, Ordering::Relaxed));
        cost();
        lake.merge("s1", "dev").await;
        costs.push(cost());
        assert!(judge.seen().is_empty());
    }
    assert_eq!(costs[0], costs[1]);
}

#[tokio::test]
async fn what_required_checks_read_follows_the_diff_and_not_the_tree() {
    for objects in [200, 2_000] {
        let lake = Lake::new().await;
        lake.fill("main", "data/", objects).await;
        let before = lake.commit("main").await;
        lake.delete("main", "data/50").await;
        let after = lake.commit("main").await;
        let (lake, repository) = (lake.restarted(), get_repository(&lake.catalog, &repo()).await.unwrap());
        let files = async |commit| open_commit_files(&lake.catalog, &repository, Some(commit)).await.unwrap();
        lake.world.counters.ranges.store(0, Ordering::Relaxed);
        let (before, after) = (files(before).await, files(after).await);
        let mut diff = before.diff(&after, "data/");
        assert!(matches!(diff.next().await.unwrap(), Some([Some(_), None])));
        assert!(diff.next().await.unwrap().is_none());
        assert_eq!(before.usage("data/").await.unwrap().entries, objects as u64);
        let read = lake.world.counters.ranges.load(Ordering::Relaxed);
        assert!((1..=8).contains(&read), "{read} ranges for {objects} objects");
    }
}

#[tokio::test]
async fn a_commit_does_not_land_after_it_was_forbidden_during_its_checks() {
    for code in [Code::ReadOnly, Code::ProtectedBranch] {
        let (lake, judge) = Lake::guarded().await;
        lake.put("main", "slow", "1").await;
        let forbid = async {
            judge.until_waiting(1).await;
            let main = Protection::new(vec!["main".into()]).unwrap();
            match code {
                Code::ReadOnly => {
                    drop(set_read_only(&lake.catalog, &repo(), true, &lake.by()).await.unwrap());
                }
                _ => set_branch_protection(&lake.catalog, &repo(), &main, None, &lake.by()).await.unwrap(),
            }
            judge.release();
        };
        assert_eq!(join(lake.try_commit("main"), forbid).await.0.unwrap_err().code(), code);
        assert_eq!(lake.uncommitted("main").await, ["+slow"]);
    }
}

#[tokio::test]
async fn a_long_commit_is_checked_after_its_job() {
    let (lake, judge) = Lake::guarded().await;
    lake.stage("main", &[put("a", "1"), put("c", "1")]).await.unwrap();
    lake.commit("main").await;
    lake.put("main", "bad", "1").await;
    let lake = Lake { catalog: lake.with_jobs(600).catalog_checked_by(judge), ..lake };
    let held = lake.hold_ranges();
    let release = async {
        lake.until_job(true).await;
        drop(held);
    };
    assert_eq!(
        join(lake.try_commit("main"), release).await.0.unwrap_err().reason(),
        Some(Reason::CheckFailed)
    );
    assert_eq!(lake.uncommitted("main").await, ["+bad"]);
}
