use std::collections::BTreeMap;
use std::time::Duration;

use braid_tree::Strategy;
use braid_types::{Code, ResetScope, limits};

use crate::model::branch_address::BranchAddress;
use crate::model::protection::Protection;
use crate::operation::history::log::{LogRequest, open_log};
use crate::operation::refs::branches::{delete_branch, list_branches, make_branch};
use crate::operation::refs::default_branch::set_default_branch;
use crate::operation::refs::repositories::{
    CreateRepository, create_repository, delete_repository, get_repository,
};
use crate::operation::refs::settings::{
    get_repository_metadata, get_retention, set_branch_protection, set_read_only, set_retention,
    update_repository_metadata,
};
use crate::operation::staging::apply::{ApplyOperation, ApplyRequest, Precondition};
use crate::operation::staging::stage::condition::Condition;
use crate::operation::structure::reset::reset_changes;
use crate::record;
use crate::record::repository::RepositoryState;
use crate::record::setting::RetentionRules;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::transaction::page::{NameFilter, PageRequest};

fn rules(patterns: &[&str]) -> Protection {
    Protection::new(patterns.iter().map(ToString::to_string).collect()).unwrap()
}

async fn protect(lake: &Lake, patterns: &[&str]) {
    set_branch_protection(&lake.catalog, &repo(), &rules(patterns), None, &lake.by()).await.unwrap();
}

#[tokio::test]
async fn a_protected_branch_takes_merges_only() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    lake.put("main", "staged", "1").await;
    protect(&lake, &["ma*"]).await;

    let refused = |error: braid_types::Error| (error.code(), error.subject().to_owned());
    let protected = (Code::ProtectedBranch, "main".to_owned());
    for change in [put("b", "1"), delete("a"), put_if_absent("c", "1")] {
        let error = lake.stage("main", &[change]).await.unwrap_err();
        assert!(error.message().contains("cannot write to protected branch"), "{error}");
        assert_eq!(refused(error), protected);
    }
    let error = lake.try_commit("main").await.unwrap_err();
    assert!(error.message().contains("cannot commit to protected branch"), "{error}");
    assert_eq!(refused(error), protected);
    for scope in [ResetScope::All, ResetScope::Path(path("staged"))] {
        let error = reset_changes(&lake.catalog, &SystemScope, &repo(), &branch("main"), &scope, &lake.by())
            .await
            .unwrap_err();
        assert_eq!(refused(error), protected);
    }
    lake.put("side", "b", "1").await;
    lake.commit("side").await;

    protect(&lake, &[]).await;
    reset_changes(&lake.catalog, &SystemScope, &repo(), &branch("main"), &ResetScope::All, &lake.by())
        .await
        .unwrap();
    protect(&lake, &["main"]).await;
    let merge = lake.merge_request("side", "main", Strategy::Refuse);
    lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap();
    assert_eq!(lake.get("main", "b").await.as_deref(), Some("1"));
}

#[tokio::test]
async fn a_transaction_may_look_at_a_protected_branch() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    lake.branch("side", "main").await;
    protect(&lake, &["main"]).await;
    let at = |name: &str| BranchAddress::new(&repo(), &branch(name));
    let looks = Precondition { at: at("main"), path: path("a"), condition: Condition::IfEtag("1".into()) };
    let writes = |name| ApplyOperation { at: at(name), repository_id: None, operation: put("b", "1") };
    let request = ApplyRequest { preconditions: vec![looks.clone()], operations: vec![writes("side")] };
    lake.catalog.apply(&SystemScope, &request, &lake.by()).await.unwrap();
    let request =
        ApplyRequest { preconditions: vec![looks], operations: vec![writes("side"), writes("main")] };
    let error = lake.catalog.apply(&SystemScope, &request, &lake.by()).await.unwrap_err();
    assert_eq!(error.code(), Code::ProtectedBranch);
}

#[tokio::test]
async fn rules_are_replaced_only_as_they_were_seen() {
    let lake = Lake::new().await;
    let set = async |patterns: &[&str], expected: &Protection| {
        let expected = expected.revision();
        let by = lake.by();
        set_branch_protection(&lake.catalog, &repo(), &rules(patterns), Some(&expected), &by).await
    };
    set(&["a"], &rules(&[])).await.unwrap();
    let error = set(&["b"], &rules(&[])).await.unwrap_err();
    assert_eq!(error.code(), Code::PreconditionFailed);
    assert_eq!(get_repository(&lake.catalog, &repo()).await.unwrap().protection, rules(&["a"]));
    set(&["b"], &rules(&["a"])).await.unwrap();
    // A retry of a completed request returns the original result.
    let by = lake.by();
    let again = rules(&["b"]).revision();
    for _ in 0..2 {
        set_branch_protection(&lake.catalog, &repo(), &rules(&["c"]), Some(&again), &by).await.unwrap();
    }
}

#[tokio::test]
async fn a_read_only_repository_takes_nothing_until_it_is_made_writable() {
    let lake = Lake::new().await;
    let set = async |read_only| set_read_only(&lake.catalog, &repo(), read_only, &lake.by()).await;
    assert_eq!(set(true).await.unwrap().state, RepositoryState::ReadOnly);
    let error = lake.stage("main", &[put("a", "1")]).await.unwrap_err();
    assert_eq!(error.code(), Code::ReadOnly);
    assert_eq!(set(false).await.unwrap().state, RepositoryState::Active);
    lake.put("main", "a", "1").await;
}

#[tokio::test]
async fn metadata_is_set_and_removed_key_by_key_up_to_its_limit() {
    let lake = Lake::new().await;
    let update = async |set: &[(&str, &str)], remove: &[&str]| {
        let set: BTreeMap<_, _> =
            set.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect();
        let remove: Vec<_> = remove.iter().map(ToString::to_string).collect();
        update_repository_metadata(&lake.catalog, &repo(), &set, &remove, &lake.by()).await
    };
    update(&[("a", "1"), ("b", "2")], &[]).await.unwrap();
    update(&[("b", "3"), ("c", "4")], &["a", "absent"]).await.unwrap();
    let found = get_repository_metadata(&lake.catalog, &repo()).await.unwrap();
    assert_eq!(found, BTreeMap::from([("b".into(), "3".into()), ("c".into(), "4".into())]));
    let error = update(&[("d", &"x".repeat(limits::REPOSITORY_METADATA_BYTES))], &[]).await.unwrap_err();
    assert_eq!(error.code(), Code::LimitExceeded);
}

#[tokio::test]
async fn settings_go_with_their_repository() {
    let lake = Lake::new().await;
    let rules = RetentionRules { default_days: 7, branches: [(branch("main"), 30)].into() };
    let missing = async || get_retention(&lake.catalog, &repo()).await.unwrap_err().code();
    assert_eq!(missing().await, Code::SettingNotFound);
    set_retention(&lake.catalog, &repo(), Some(&rules), &lake.by()).await.unwrap();
    assert_eq!(get_retention(&lake.catalog, &repo()).await.unwrap(), rules);
    set_retention(&lake.catalog, &repo(), None, &lake.by()).await.unwrap();
    assert_eq!(missing().await, Code::SettingNotFound);

    set_retention(&lake.catalog, &repo(), Some(&rules), &lake.by()).await.unwrap();
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    let create = CreateRepository {
        name: repo(),
        storage_namespace: "mem://again".into(),
        default_branch: branch("main"),
    };
    create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
    assert_eq!(missing().await, Code::SettingNotFound);
}

#[tokio::test]
async fn hidden_branches_are_listed_only_to_those_who_ask() {
    let lake = Lake::new().await;
    for name in ["a", "c", "e"] {
        lake.branch(name, "main").await;
    }
    for name in ["b", "d", "f"] {
        let (name, source, by) = (branch(name), expr("main"), lake.by());
        make_branch(&lake.catalog, &SystemScope, &repo(), &name, &source, true, &by).await.unwrap();
    }
    let list = async |names: NameFilter<'static>, token: &str| {
        let request = PageRequest { token: token.into(), size: 2, unpinned: false };
        let page = list_branches(&lake.catalog, &repo(), names, &request).await.unwrap();
        let names: Vec<_> = page.items.iter().map(|branch| branch.name.to_string()).collect();
        (names.join(" "), page.next_token)
    };
    let (first, token) = list(NameFilter::default(), "").await;
    let (second, last) = list(NameFilter::default(), &token).await;
    assert_eq!((first.as_str(), second.as_str(), last.as_str()), ("a c", "e main", ""));
    let (all, _) = list(NameFilter { hidden: true, after: "a", ..NameFilter::default() }, "").await;
    assert_eq!(all, "b c");
    // A hidden branch is a branch like any other.
    lake.put("b", "x", "1").await;
    lake.commit("b").await;
    let (after, _) = list(NameFilter { hidden: true, ..NameFilter::default() }, "").await;
    assert_eq!(after, "a b");
    let (shown, _) = list(NameFilter::default(), "").await;
    assert_eq!(shown, "a c", "a commit leaves it hidden");
}

#[tokio::test]
async fn a_list_begins_after_a_name() {
    let lake = Lake::new().await;
    for name in ["a", "b", "bb", "c"] {
        lake.branch(name, "main").await;
    }
    let list = async |prefix: &'static str, after: &'static str| {
        let names = NameFilter { prefix, after, ..NameFilter::default() };
        let page = list_branches(&lake.catalog, &repo(), names, &PageRequest::default()).await.unwrap();
        page.items.iter().map(|branch| branch.name.to_string()).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(list("", "b").await, "bb c main");
    assert_eq!(list("", "aaa").await, "b bb c main");
    assert_eq!(list("b", "a").await, "b bb");
    assert_eq!(list("b", "b").await, "bb");
    assert_eq!(list("b", "c").await, "");
}

#[tokio::test]
async fn history_goes_on_after_a_commit() {
    let lake = Lake::new().await;
    let mut made = Vec::new();
    for content in ["1", "2", "3"] {
        lake.put("main", "a", content).await;
        made.push(lake.commit("main").await);
    }
    let request = LogRequest {
        start: expr("main"),
        first_parent: false,
        after: Some(made[1]),
        since: None,
        stop_at: None,
        paths: vec![path("a")],
        prefixes: vec![],
    };
    let mut history = open_log(&lake.catalog, &SystemScope, &repo(), request).await.unwrap();
    assert_eq!(history.next().await.unwrap().unwrap().0, made[0]);
    assert!(history.next().await.unwrap().is_none());
}

#[tokio::test]
async fn another_branch_becomes_the_default_one() {
    let lake = Lake::new().await;
    lake.branch("release-1.2", "main").await;
    let set = async |name: &str| set_default_branch(&lake.catalog, &repo(), &branch(name), &lake.by()).await;
    assert_eq!(set("absent").await.unwrap_err().code(), Code::BranchNotFound);
    assert_eq!(set("release-1.2").await.unwrap().default_branch, branch("release-1.2"));
    assert_eq!(get_repository(&lake.catalog, &repo()).await.unwrap().default_branch, branch("release-1.2"));
    let delete = async |name: &str| {
        delete_branch(&lake.catalog, &SystemScope, &repo(), &branch(name), &lake.by()).await
    };
    assert_eq!(delete("release-1.2").await.unwrap_err().code(), Code::DefaultBranch);
    delete("main").await.unwrap();
    // A retry of a completed request returns the original result.
    lake.branch("main", "release-1.2").await;
    let by = lake.by();
    set_default_branch(&lake.catalog, &repo(), &branch("main"), &by).await.unwrap();
    delete("release-1.2").await.unwrap();
    set_default_branch(&lake.catalog, &repo(), &branch("main"), &by).await.unwrap();
}

#[tokio::test]
async fn a_branch_that_is_deleted_meanwhile_does_not_become_the_default_one() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        delete_branch(&other.catalog, &SystemScope, &repo(), &branch("side"), &other.by()).await.unwrap();
    });
    let set = set_default_branch(&lake.catalog, &repo(), &branch("side"), &lake.by()).await;
    assert_eq!(set.unwrap_err().code(), Code::BranchNotFound);
}

#[tokio::test]
async fn a_branch_that_becomes_the_default_one_meanwhile_is_not_deleted() {
    let lake = Lake::with_locks().await;
    lake.branch("side", "main").await;
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
    // The deletion has seen another default branch when it waits here.
    let mut held = lake.catalog.begin_exclusive().await.unwrap();
    let key = record::branch::key(&repository.id, &branch("side"));
    held.lock_for_update(&key, Duration::from_secs(1)).await.unwrap();
    let (catalog, by) = (lake.catalog.clone(), lake.by());
    let deletion =
        tokio::spawn(
            async move { delete_branch(&catalog, &SystemScope, &repo(), &branch("side"), &by).await },
        );
    tokio::time::sleep(Duration::from_millis(100)).await;
    set_default_branch(&lake.catalog, &repo(), &branch("side"), &lake.by()).await.unwrap();
    drop(held);
    assert_eq!(deletion.await.unwrap().unwrap_err().code(), Code::DefaultBranch);
}
