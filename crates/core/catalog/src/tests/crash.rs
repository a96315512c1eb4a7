//! Crashes between any two store calls: nothing is lost, and the next process continues.

use braid_tree::Strategy;
use braid_types::{Code, Error, ResetScope, Result};

use super::commit_sets::{commit, merge, tag};
use super::conditions::{absent, operation};
use crate::model::request_context::RequestContext;
use crate::operation::layers::flatten::flatten_layers;
use crate::operation::read::stat::{get_commit_at, stat_object};
use crate::operation::refs::repositories::get_repository;
use crate::operation::staging::apply::ApplyRequest;
use crate::operation::staging::stage::Applied;
use crate::operation::structure::reset::reset_changes;
use crate::scope::SystemScope;
use crate::testing::crash::{Change, Structural, used, used_lake};
use crate::testing::lake::*;

/// Returns whether the caller must assume that the change may have happened.
fn may_have_happened(result: &Result<(), Error>) -> bool {
    match result {
        Ok(()) => true,
        Err(error) => error.may_have_happened(),
    }
}

#[tokio::test]
async fn a_commit_may_die_at_every_step() {
    Box::pin(commit_dies(false, 20)).await;
    Box::pin(commit_dies(true, 10)).await;
}

async fn commit_dies(is_optimistic: bool, least: u32) {
    let mut died = 0;
    for steps in 1.. {
        let (lake, expected) = used_lake(Lake::trying(is_optimistic).await).await;
        lake.world.fuse.set(steps);
        let request = lake.commit_request("main", "m");
        let by = lake.by();
        let answer = lake.catalog.commit(&SystemScope, &repo(), &request, &by).await;
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        assert_eq!(next.content("main").await, expected, "after {steps} steps");
        let committed = next.content("main@").await == expected;
        let answer = answer.map(|_| ());
        assert!(
            !committed || may_have_happened(&answer),
            "after {steps} steps it denied what it did: {answer:?}"
        );
        assert!(committed || answer.is_err(), "after {steps} steps it claimed what it did not do");

        // A retry of the same request returns the final result.
        let id = next.catalog.commit(&SystemScope, &repo(), &request, &by).await.unwrap();
        assert_eq!(next.content("main@").await, expected);
        assert_eq!(next.branch_head("main").await, id);
        assert!(next.uncommitted("main").await.is_empty());
        next.put("main", "after", "1").await;
        next.commit("main").await;
        if !burnt {
            break;
        }
        died += 1;
    }
    assert!(died > least, "a commit has more than {died} steps");
}

#[tokio::test]
async fn a_merge_may_die_at_every_step() {
    Box::pin(merge_dies(false, 10)).await;
    Box::pin(merge_dies(true, 5)).await;
}

async fn merge_dies(is_optimistic: bool, least: u32) {
    let mut died = 0;
    for steps in 1.. {
        let (lake, _) = used_lake(Lake::trying(is_optimistic).await).await;
        lake.commit("main").await;
        lake.branch("side", "main").await;
        lake.put("side", "07", "side").await;
        lake.put("side", "new", "side").await;
        lake.commit("side").await;
        let before = lake.content("main").await;
        let mut expected = before.clone();
        expected.extend(content([("07", "side"), ("new", "side")]));

        lake.world.fuse.set(steps);
        let request = lake.merge_request("side", "main", Strategy::Refuse);
        let by = lake.by();
        let answer = lake.catalog.merge(&SystemScope, &repo(), &request, &by).await.map(|_| ());
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        let seen = next.content("main").await;
        assert!(seen == before || seen == expected, "half a merge after {steps} steps");
        assert!(seen == before || may_have_happened(&answer), "after {steps} steps: {answer:?}");
        assert!(seen == expected || answer.is_err(), "after {steps} steps");
        let id = next.catalog.merge(&SystemScope, &repo(), &request, &by).await.unwrap();
        assert_eq!((next.branch_head("main").await, next.content("main").await), (id, expected));
        if !burnt {
            break;
        }
        died += 1;
    }
    assert!(died > least, "a merge has more than {died} steps");
}

#[tokio::test]
async fn a_chain_of_merges_may_die_at_every_step() {
    let mut died = 0;
    for steps in 1.. {
        let lake = Lake::new().await;
        let sides = lake.sides(3).await;
        let mutations: Vec<_> = sides.iter().map(|_| lake.by()).collect();
        let merge_all = async |lake: &Lake| {
            let each = sides.iter().zip(&mutations).map(|(side, by)| async move {
                let request = lake.merge_request(side, "main", Strategy::Refuse);
                lake.catalog.merge(&SystemScope, &repo(), &request, by).await
            });
            let each = futures::future::join_all(each);
            tokio::task::unconstrained(each).await
        };
        lake.world.fuse.set(steps);
        let answers = merge_all(&lake).await;
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        let seen = next.content("main").await.len();
        assert!(seen == 0 || seen == 3, "half a chain after {steps} steps");
        for answer in answers.into_iter().map(|answer| answer.map(|_| ())) {
            assert!(seen == 0 || may_have_happened(&answer), "after {steps} steps: {answer:?}");
            assert!(seen == 3 || answer.is_err(), "after {steps} steps");
        }
        assert!(merge_all(&next).await.iter().all(Result::is_ok), "after {steps} steps");
        assert_eq!(next.content("main").await.len(), 3);
        let (_, head) = get_commit_at(&next.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
        assert_eq!(head.generation, 2 + 3, "each was merged once, on commits of the second generation");
        if !burnt {
            break;
        }
        died += 1;
    }
    assert!(died > 20, "a chain has more than {died} steps");
}

#[tokio::test]
async fn a_commit_set_may_die_at_every_step() {
    let mut died = 0;
    for steps in 1.. {
        let (lake, main) = used().await;
        lake.branch("side", "main").await;
        lake.put("side", "s", "1").await;
        let side = lake.content("side").await;
        let members =
            [commit(&lake, "main"), commit(&lake, "side"), merge(&lake, "main", "side"), tag("v", "side")];
        let by = lake.by();
        lake.world.fuse.set(steps);
        let answer = lake.catalog.commit_set(&SystemScope, &members, &by).await.map(|_| ());
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        let mut merged = main.clone();
        merged.extend(content([("s", "1")]));
        let seen = (next.content("main").await, next.content("side").await);
        let done = stat_object(&next.catalog, &SystemScope, &repo(), &expr("v"), &path("s")).await.is_ok();
        assert_eq!(seen.0, main);
        assert_eq!(seen.1, if done { merged.clone() } else { side }, "half a set after {steps} steps");
        assert_eq!(next.content("main@").await == main, done, "half a set after {steps} steps");
        assert!(!done || may_have_happened(&answer), "after {steps} steps: {answer:?}");
        assert!(done || answer.is_err(), "after {steps} steps");
        let made = next.catalog.commit_set(&SystemScope, &members, &by).await.unwrap();
        assert_eq!((made[0], made[2]), (next.branch_head("main").await, next.branch_head("side").await));
        assert_eq!(next.content("side@").await, merged);
        assert!(next.uncommitted("main").await.is_empty());
        if !burnt {
            break;
        }
        died += 1;
    }
    assert!(died > 30, "a commit set has more than {died} steps");
}

#[tokio::test]
async fn a_put_may_die_at_every_step() {
    for steps in 1.. {
        let (lake, before) = used().await;
        let mut expected = before.clone();
        expected.extend(content([("x", "1"), ("y", "1")]));
        lake.world.fuse.set(steps);
        let (operations, by) = ([put("x", "1"), put_if_absent("y", "1")], lake.by());
        let main = branch("main");
        let answer = lake.catalog.stage(&SystemScope, &repo(), &main, &operations, &by).await.map(|_| ());
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        let seen = next.content("main").await;
        assert!(seen == before || seen == expected, "half a transaction after {steps} steps");
        assert!(seen == before || may_have_happened(&answer), "after {steps} steps: {answer:?}");
        assert!(seen == expected || answer.is_err(), "after {steps} steps");
        next.catalog.stage(&SystemScope, &repo(), &main, &operations, &by).await.unwrap();
        assert_eq!(next.content("main").await, expected);
        if !burnt {
            break;
        }
    }
}

#[tokio::test]
async fn an_apply_may_die_at_every_step() {
    let mut died = 0;
    for steps in 1.. {
        let (lake, main) = used().await;
        lake.branch("side", "main").await;
        let side = lake.content("side").await;
        let (mut main_after, mut side_after) = (main.clone(), side.clone());
        main_after.extend(content([("x", "1")]));
        side_after.remove("05");
        let operations = vec![operation("main", put("x", "1")), operation("side", delete("05"))];
        let request = ApplyRequest { preconditions: vec![absent("side", "x")], operations };
        let by = lake.by();
        lake.world.fuse.set(steps);
        let answer = lake.catalog.apply(&SystemScope, &request, &by).await.map(|_| ());
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        let seen = (next.content("main").await, next.content("side").await);
        let (before, after) = ((main, side), (main_after, side_after));
        assert!(seen == before || seen == after, "half a transaction after {steps} steps");
        assert!(seen == before || may_have_happened(&answer), "after {steps} steps: {answer:?}");
        assert!(seen == after || answer.is_err(), "after {steps} steps");
        let again = next.catalog.apply(&SystemScope, &request, &by).await.unwrap();
        assert_eq!(again, [Applied::Put, Applied::Deleted]);
        assert_eq!((next.content("main").await, next.content("side").await), after);
        if !burnt {
            break;
        }
        died += 1;
    }
    assert!(died > 5, "an apply has more than {died} steps");
}

impl Structural {
    async fn run(&self, lake: &Lake, by: &RequestContext) -> Result<(), Error> {
        let (directory, main) = (prefix("d/"), branch("main"));
        match self.change {
            Change::Move => {
                let what = move_directory("main", "d/", "e/", false);
                lake.catalog.move_directory(&SystemScope, &repo(), &what, by).await
            }
            Change::Erase => lake.catalog.delete_prefix(&repo(), &main, &directory, by).await.map(|_| ()),
            Change::Reset => {
                reset_changes(&lake.catalog, &SystemScope, &repo(), &main, &ResetScope::Prefix(directory), by)
                    .await
                    .map(|_| ())
            }
        }
    }
}

/// `main` as [`used`] makes it, with a directory `d/` that is committed and changed.
async fn with_directory(count: usize, is_optimistic: bool) -> Lake {
    let lake = Lake::trying(is_optimistic).await;
    lake.fill("main", "d/", count).await;
    lake.fill("main", "x", 5).await;
    lake.commit("main").await;
    lake.put("main", "d/00", "2").await;
    lake.put("main", "d/new", "2").await;
    lake.delete("main", "d/01").await;
    lake
}

async fn structural_change_dies(is_optimistic: bool, least: u32) {
    for (change, count) in [
        (Change::Move, 3),
        (Change::Move, 40),
        (Change::Erase, 3),
        (Change::Erase, 40),
        (Change::Reset, 3),
        (Change::Reset, 40),
    ] {
        let mut died = 0;
        for steps in 1.. {
            let lake = with_directory(count, is_optimistic).await;
            let before = lake.content("main").await;
            let structural = Structural::new(&lake, change).await;
            let by = lake.by();
            lake.world.fuse.set(steps);
            let answer = structural.run(&lake, &by).await;
            let burnt = lake.world.fuse.is_burnt();
            let next = lake.restarted();
            let (seen, expected) = (next.content("main").await, structural.expected.clone());
            let told = format!("{change:?} of {count} after {steps} steps: {answer:?}");
            assert!(seen == before || seen == expected, "half done: {told}");
            assert!(seen == before || may_have_happened(&answer), "{told}");
            assert!(seen == expected || answer.is_err(), "{told}");
            structural.run(&next, &by).await.unwrap();
            assert_eq!(next.content("main").await, expected, "{told}");
            next.put("main", "y", "1").await;
            let mut expected = expected;
            expected.insert("y".into(), "1".into());
            next.commit("main").await;
            assert_eq!(next.content("main@").await, expected, "{told}");
            if !burnt {
                break;
            }
            died += 1;
        }
        assert!(died > least, "{change:?} of {count} has more than {died} steps");
    }
}

#[tokio::test]
async fn flattening_may_die_at_every_step() {
    let mut died = 0;
    for steps in 1.. {
        let lake = with_directory(40, false).await;
        lake.rename("main", "d/", "e/").await;
        lake.put("main", "e/late", "1").await;
        lake.erase("main", "x").await;
        let (expected, uncommitted) = (lake.content("main").await, lake.uncommitted("main").await);
        let record = lake.record_of("main").await;
        let snapshot = lake.catalog.snapshot().await.unwrap();
        lake.world.fuse.set(steps);
        let repository = get_repository(&lake.world.catalog(), &repo()).await;
        if let Ok(repository) = &repository {
            let _ = flatten_layers(&lake.catalog, repository, &branch("main"), record, &snapshot).await;
        }
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        assert_eq!(next.content("main").await, expected, "after {steps} steps");
        assert_eq!(next.uncommitted("main").await, uncommitted, "after {steps} steps");
        next.flatten("main").await;
        assert_eq!(next.record_of("main").await.sealed.len(), 1);
        next.commit("main").await;
        assert_eq!(next.content("main@").await, expected);
        if !burnt {
            break;
        }
        died += 1;
    }
    assert!(died > 10, "flattening has more than {died} steps");
}

#[tokio::test]
async fn a_store_that_loses_a_range_is_named_and_serves_nothing_wrong() {
    let (lake, _) = used().await;
    lake.commit("main").await;
    lake.world.ranges.lose_everything();
    let error = lake.try_content("main").await.unwrap_err();
    assert_eq!(error.code(), Code::Corrupt);
    assert!(error.message().contains("missing"), "{error}");
}

mod long {
    use super::*;

    #[tokio::test]
    async fn a_structural_change_may_die_at_every_step() {
        Box::pin(structural_change_dies(false, 10)).await;
        Box::pin(structural_change_dies(true, 5)).await;
    }
}
