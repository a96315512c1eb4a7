//! The reflog: what it records, restoring a branch from it, and reading as of a time.

use std::time::Duration;

use braid_types::{AttributeEdit, Code, RefKind};

use super::commit_sets;
use crate::model::protection::Protection;
use crate::operation::read::stat::load_created_commit;
use crate::operation::refs::attributes::{edit_ref_attributes, get_ref_attributes};
use crate::operation::refs::branches::{expire_branch, make_branch, restore_branch};
use crate::operation::refs::reflog::ReflogFilter;
use crate::operation::refs::repositories::get_repository;
use crate::operation::refs::settings::set_branch_protection;
use crate::record::reflog::ReflogEntry;
use crate::scope::SystemScope;
use crate::testing::attributes::pairs;
use crate::testing::lake::*;
use crate::testing::read_leases::leasing;
use crate::testing::reflog::{DAY, Holds, MINUTE, assert_refused};
use crate::transaction::reflog::load_reflog_start;
use crate::upgrade::begin_reflog;

fn lines(entries: &[ReflogEntry]) -> Vec<String> {
    entries.iter().map(|entry| format!("{} {}", entry.action.name(), entry.name)).collect()
}

#[tokio::test]
async fn every_way_to_move_a_ref_leaves_an_entry() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    lake.commit_version("side", "1").await;
    let set = [commit_sets::merge(&lake, "side", "main"), commit_sets::tag("v1", "main")];
    lake.catalog.commit_set(&SystemScope, &set, &lake.by()).await.unwrap();
    lake.commit_version("side", "2").await;
    lake.catalog
        .cherry_pick(&SystemScope, &repo(), &lake.pick_request("main", "side"), &lake.by())
        .await
        .unwrap();
    lake.catalog.revert(&SystemScope, &repo(), &lake.pick_request("main", "main"), &lake.by()).await.unwrap();
    lake.move_back("main", "v1").await;
    lake.remove_branch("side").await;
    lake.tag_for_a_moment("side", "main").await;
    lake.restore_branch("side").await.unwrap();

    let all = lake.entries(None).await;
    let expected = "restore side, delete side, create side, delete side, reset main, revert main, cherry-pick main, \
        commit side, create v1, merge main, commit side, create side, create main";
    assert_eq!(lines(&all).join(", "), expected);
    assert_eq!([1, 2, 3].map(|at| all[at].kind), [RefKind::Tag, RefKind::Tag, RefKind::Branch]);
    assert!(all.iter().all(|entry| entry.user == "tester"));
    for name in ["main", "side"] {
        let own = lake.entries(Some(name)).await;
        assert_eq!(
            own,
            lake.listed(ReflogFilter { name: None, accepts: &|entry| entry.name == name }).await.unwrap()
        );
        assert_eq!(own[0].after, Some(lake.branch_head(name).await));
        assert!(own.windows(2).all(|pair| pair[0].before == pair[1].after), "{own:?}");
    }
    let unknown = lake.listed(ReflogFilter { name: Some("mai"), accepts: &|_| true }).await;
    assert_eq!(unknown.unwrap_err().code(), Code::RefNotFound);
}

#[tokio::test]
async fn a_restored_branch_has_its_last_head_and_its_attributes() {
    let lake = Lake::new().await;
    assert_eq!(lake.restore_branch("side").await.unwrap_err().code(), Code::BranchNotFound);
    lake.branch("side", "main").await;
    lake.remove_branch("side").await;
    make_branch(&lake.catalog, &SystemScope, &repo(), &branch("side"), &expr("main"), true, &lake.by())
        .await
        .unwrap();
    let head = lake.commit_version("side", "1").await;
    let edit = AttributeEdit { set: pairs("team=ads"), ..AttributeEdit::default() };
    edit_ref_attributes(&lake.catalog, &SystemScope, &repo(), &expr("side"), &edit, &lake.by())
        .await
        .unwrap();
    assert_eq!(lake.restore_branch("side").await.unwrap_err().code(), Code::BranchExists);
    assert_eq!(lake.remove_branch("side").await, Some(head));

    let by = lake.by();
    for _ in 0..2 {
        assert_eq!(
            restore_branch(&lake.catalog, &SystemScope, &repo(), &branch("side"), &by).await.unwrap().head,
            head
        );
    }
    assert_eq!(lake.content("side").await, content([("a", "1")]));
    assert_eq!(
        get_ref_attributes(&lake.catalog, &SystemScope, &repo(), &expr("side")).await.unwrap(),
        edit.set
    );
    assert!(lake.record_of("side").await.hidden);
}

#[tokio::test]
async fn only_a_clean_and_unprotected_branch_expires() {
    let lake = Lake::new().await;
    for name in ["idle", "dirty", "guarded"] {
        lake.branch(name, "main").await;
    }
    lake.put("dirty", "a", "1").await;
    let protection = Protection::new(vec!["guarded".into()]).unwrap();
    set_branch_protection(&lake.catalog, &repo(), &protection, None, &lake.by()).await.unwrap();
    for (name, holds, expected) in [
        ("main", true, Err(Code::DefaultBranch)),
        ("dirty", true, Err(Code::DirtyBranch)),
        ("guarded", true, Err(Code::ProtectedBranch)),
        ("idle", false, Err(Code::PreconditionFailed)),
        ("idle", true, Ok(())),
    ] {
        let expired = expire_branch(&lake.catalog, &repo(), &branch(name), &Holds(holds), &lake.by()).await;
        assert_eq!(expired.map(drop).map_err(|error| error.code()), expected, "{name}");
    }
    assert_eq!(lines(&lake.entries(Some("idle")).await), ["expire idle", "create idle"]);
    lake.restore_branch("idle").await.unwrap();
}

#[tokio::test]
async fn a_ref_is_read_as_of_a_time_across_resets_and_deletions() {
    let lake = leasing(&Lake::new().await);
    let mut states = vec![(lake.moment(), None)];
    let first = lake.branch("side", "main").await;
    states.push((lake.moment(), Some(first)));
    let second = lake.commit_version("side", "1").await;
    states.push((lake.catalog.now(), Some(second)));
    let with_object = format!("side@{{{}}}", lake.moment());
    assert_eq!(lake.get(&with_object, "a").await.as_deref(), Some("1"));
    lake.move_back("side", "main").await;
    states.push((lake.moment(), Some(first)));
    lake.remove_branch("side").await;
    states.push((lake.moment(), None));
    for is_recreated in [false, true] {
        if is_recreated {
            lake.branch("side", &second.to_hex()).await;
            lake.put("side", "a", "uncommitted").await;
            states.push((lake.moment(), Some(second)));
        }
        for (time, expected) in &states {
            match expected {
                Some(commit) => assert_eq!(lake.as_of("side", *time).await, Ok(*commit)),
                None => assert_refused(lake.as_of("side", *time).await, "did not exist then"),
            }
        }
    }
    let now = format!("side@{{{}}}", lake.catalog.now());
    for at in [&with_object, &now] {
        assert_eq!(lake.get(at, "a").await.as_deref(), Some("1"));
        assert!(lake.content(&format!("{at}~1")).await.is_empty());
    }
}

#[tokio::test]
async fn the_date_that_a_log_shows_names_that_commit() {
    let lake = Lake::new().await;
    let before = lake.commit_version("main", "1").await;
    lake.world.clock.advance(MINUTE + Duration::from_millis(400));
    let made = lake.commit_version("main", "2").await;
    let date = load_created_commit(&lake.catalog, &repo(), made).await.unwrap().time;
    assert_eq!((date.nanos, lake.as_of("main", date).await), (0, Ok(made)));
    assert_eq!(lake.as_of("main", date.plus(Duration::from_millis(100))).await, Ok(before));
}

#[tokio::test]
async fn a_time_that_the_reflog_cannot_answer_is_an_error_that_says_why() {
    let lake = Lake::new().await;
    let created = lake.catalog.now();
    let head = lake.commit_version("main", "1").await;
    let transaction = "tx-00000000-0000-0000-0000-000000000000";
    lake.branch(transaction, "main").await;
    let early = lake.moment();
    assert_refused(lake.as_of("main", created.minus(MINUTE)).await, "before the reflog");
    assert_refused(lake.as_of("main", early.plus(DAY)).await, "in the future");
    assert_refused(lake.as_of(&head.to_hex(), early).await, "never moves");
    assert_refused(lake.as_of(transaction, early).await, "transaction");
    assert_eq!(lake.as_of("never", early).await.unwrap_err().code(), Code::RefNotFound);

    lake.forget_moves().await;
    begin_reflog(&lake.catalog).await.unwrap();
    let snapshot = lake.catalog.snapshot().await.unwrap();
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
    assert_eq!(load_reflog_start(&snapshot, &repository).await, Ok(lake.catalog.now()));
    assert_refused(lake.as_of("main", early).await, "before the reflog");
    let upgraded = lake.moment();
    assert_eq!(lake.as_of("main", upgraded).await, Ok(head));
    lake.commit_version("main", "2").await;
    assert_eq!(lake.as_of("main", upgraded).await, Ok(head));

    let (known, later) = (lake.reflog_keys().await, lake.moment());
    lake.commit_version("main", "3").await;
    lake.remove_rows(lake.reflog_keys().await.into_iter().filter(|key| !known.contains(key)).collect()).await;
    assert_refused(lake.as_of("main", later).await, "ambiguous");
}

#[tokio::test]
async fn entries_keep_their_order_whatever_the_clocks_say() {
    let year = 365 * DAY;
    for (is_ahead, error) in [(false, MINUTE), (true, MINUTE), (false, year), (true, year)] {
        let lake = Lake::new().await;
        lake.world.clock.advance(2 * year);
        let first = lake.commit_version("main", "1").await;
        let before = lake.moment();
        lake.commit_version("main", "2").await;
        let now = lake.catalog.now();
        let wrong = lake.at_time(if is_ahead { now.plus(error) } else { now.minus(error) });
        wrong.move_back("main", "main~1").await;
        wrong.branch("side", "main").await;
        lake.remove_branch("side").await;
        lake.world.clock.advance(Duration::from_secs(1));
        let doubtful = if is_ahead { lake.catalog.now() } else { before };
        let last = lake.commit_version("main", "3").await;
        let after = lake.moment();

        let entries = lake.entries(Some("main")).await;
        assert_eq!(lines(&entries)[..3], ["commit main", "reset main", "commit main"]);
        assert_eq!(lines(&lake.entries(Some("side")).await), ["delete side", "create side"]);
        assert_eq!(lake.as_of("main", after).await, Ok(last));
        if error == year {
            assert_refused(lake.as_of("main", doubtful).await, "wrong clock");
        } else {
            assert!(entries.is_sorted_by(|newer, older| newer.time >= older.time));
            assert_eq!(lake.as_of("main", before).await, Ok(first));
        }
    }
}
