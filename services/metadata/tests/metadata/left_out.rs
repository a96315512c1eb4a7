//! Warnings about what a request has left out.

use std::collections::BTreeMap;

use braid_client::{
    Client, CreateBranch, CreatePullRequest, CreateTag, Diff, DiffMode, ExpectedState, HeadChange, ListDiff,
    MergePullRequest, MergeStrategy, Preview, Promote, Publish, Rollback, SetBranchProtection, Warnings,
};
use braid_types::{Code, ResetScope};
use futures::TryStreamExt;

use super::ref_guards::{change, user};
use super::rights::merge;
use super::support::*;

/// Returns a lake whose branch `work` is one commit ahead of `main`.
async fn lake_with_work() -> (Node, Client, Warnings) {
    let ((node, client), warnings) = (Node::with_lake().await, Warnings::default());
    branch_from(&client, "work", "main").await;
    change(&node, &client, "work", "data/a").await;
    (node, client.collecting_warnings(&warnings), warnings)
}

async fn tag(client: &Client, name: &str, at: &str) {
    let request = CreateTag { repository: lake(), name: name.parse().unwrap(), reference: reference(at) };
    client.create_tag(request).await.unwrap();
}

async fn diff(client: &Client, [left, right]: [&str; 2], mode: DiffMode, within: &str) -> usize {
    let (left, right) = (reference(left), reference(right));
    let request =
        Diff { repository: lake(), left, right, mode, prefix: prefix(within), delimiter: None, after: None };
    client.diff(request).try_collect::<Vec<_>>().await.unwrap().len()
}

/// Takes the head of `work` in every way, and returns the warnings of each.
async fn take_head(client: &Client, warnings: &Warnings) -> Vec<Vec<String>> {
    let mut said = Vec::new();
    for name in ["merged", "promoted", "rolled", "moved", "reviewed"] {
        branch_from(client, name, "main").await;
    }
    tag(client, "v1", "work").await;
    said.push(warnings.take());
    branch_from(client, "copy", "work").await;
    said.push(warnings.take());
    let promote = Promote::new(lake(), reference("work"), branch("promoted"), path("data"));
    client.preview(Preview::new(HeadChange::Promote(promote.clone()))).await.unwrap();
    said.push(warnings.take());
    client.publish(Publish::new(HeadChange::Promote(promote), ExpectedState::default())).await.unwrap();
    said.push(warnings.take());
    client.merge(merge("work", "merged")).await.unwrap();
    said.push(warnings.take());
    client.rollback(Rollback::new(lake(), branch("rolled"), reference("work"))).await.unwrap();
    said.push(warnings.take());
    client.hard_reset_branch(&lake(), &branch("moved"), &reference("work")).await.unwrap();
    said.push(warnings.take());
    let pull = CreatePullRequest {
        repository: lake(),
        title: "Work".into(),
        description: String::new(),
        source: branch("work"),
        destination: branch("reviewed"),
    };
    let id = client.create_pull_request(pull).await.unwrap().id;
    said.push(warnings.take());
    client
        .merge_pull_request(MergePullRequest {
            repository: lake(),
            id,
            strategy: MergeStrategy::default(),
            message: None,
            metadata: BTreeMap::new(),
            squash: false,
            choices: Vec::new(),
        })
        .await
        .unwrap();
    said.push(warnings.take());
    for sides in [["main", "work"], ["work", "main"]] {
        diff(client, sides, DiffMode::TwoDot, "").await;
        said.push(warnings.take());
    }
    let page = ListDiff {
        repository: lake(),
        left: reference("main"),
        right: reference("work"),
        mode: DiffMode::ThreeDot,
        prefix: prefix(""),
        delimiter: None,
        after: None,
        page_size: None,
        page_token: None,
    };
    client.list_diff(page).await.unwrap();
    said.push(warnings.take());
    said
}

#[tokio::test]
async fn whatever_takes_the_head_of_a_branch_names_its_uncommitted_changes() {
    let (node, client, warnings) = lake_with_work().await;
    for at in ["data/a", "data/b"] {
        node.write(&client, &branch("work"), at, "corrected").await;
    }
    for (step, said) in take_head(&client, &warnings).await.iter().enumerate() {
        let [said] = &said[..] else { panic!("{step}: {said:?}") };
        assert!(
            said.starts_with("branch 'work' has uncommitted changes to 'data/a' and 1 other, which the "),
            "{said}"
        );
    }
    let refusal = client.merge(merge("work", "merged")).await.unwrap_err();
    assert_eq!(refusal.code(), Code::NothingToMerge);
    assert!(refusal.message().contains("; but branch 'work' has uncommitted changes"), "{refusal}");
}

#[tokio::test]
async fn a_write_that_changed_nothing_gets_no_warning() {
    let (node, client, warnings) = lake_with_work().await;
    node.write(&client, &branch("work"), "gone", "1").await;
    client.delete_object(&lake(), &branch("work"), &path("gone")).await.unwrap();
    assert_eq!(take_head(&client, &warnings).await.concat(), [""; 0]);
}

#[tokio::test]
async fn changes_that_are_not_asked_for_get_no_warning() {
    let (node, client, warnings) = lake_with_work().await;
    node.write(&client, &branch("work"), "data_old/a", "1").await;
    tag(&client, "v1", "work@").await;
    let hidden =
        CreateBranch { repository: lake(), name: branch("own"), source: reference("work"), hidden: true };
    client.create_branch(hidden).await.unwrap();
    diff(&client, ["work", "work$"], DiffMode::TwoDot, "").await;
    diff(&client, ["main", "work"], DiffMode::TwoDot, "data/").await;
    let promote = HeadChange::Promote(Promote::new(lake(), reference("work"), main_branch(), path("data")));
    client.publish(Publish::new(promote, ExpectedState::default())).await.unwrap();
    assert_eq!(warnings.take(), [""; 0]);
}

#[tokio::test]
async fn the_warning_tells_nothing_of_paths_that_the_caller_may_not_list() {
    let (node, client, warnings) = lake_with_work().await;
    let limited = user(&node, "bo", &[["reader", "", "data/"]]).await.collecting_warnings(&warnings);
    node.write(&client, &branch("work"), "a-secret", "1").await;
    diff(&limited, ["main", "work"], DiffMode::TwoDot, "").await;
    assert_eq!(warnings.take(), [""; 0]);
    node.write(&client, &branch("work"), "data/b", "1").await;
    diff(&limited, ["main", "work"], DiffMode::TwoDot, "").await;
    assert!(warnings.take()[0].contains("changes to 'data/b', which"));
}

#[tokio::test]
async fn an_empty_three_dot_diff_of_refs_that_differ_says_so() {
    let (node, client, warnings) = lake_with_work().await;
    change(&node, &client, "main", "other/b").await;
    assert_eq!(diff(&client, ["work", "main"], DiffMode::ThreeDot, "").await, 1);
    assert_eq!(diff(&client, ["work", "main"], DiffMode::ThreeDot, "neither/").await, 0);
    assert_eq!(warnings.take(), [""; 0]);
    for (right, within) in [("main~1", ""), ("main", "data/")] {
        assert_eq!(diff(&client, ["work", right], DiffMode::ThreeDot, within).await, 0);
        let said = warnings.take().concat();
        assert!(
            said.starts_with(&format!("'work' and '{right}' differ")) && said.contains("--two-dot"),
            "{said}"
        );
    }
}

#[tokio::test]
async fn a_reset_that_finds_no_change_says_so() {
    let ((node, client, warnings), work) = (lake_with_work().await, branch("work"));
    for at in ["data/a", "data/b"] {
        node.write(&client, &work, at, "bad").await;
    }
    for (scope, is_missed) in [
        (ResetScope::Path(path("data")), true),
        (ResetScope::Prefix(prefix("dtaa/")), true),
        (ResetScope::Path(path("data/b")), false),
        (ResetScope::Prefix(prefix("data/")), false),
    ] {
        client.reset_branch(&lake(), &work, scope.clone()).await.unwrap();
        assert_eq!(warnings.take().concat().starts_with("nothing was discarded"), is_missed, "{scope:?}");
    }
}

#[tokio::test]
async fn protecting_uncommitted_changes_warns_and_each_refusal_names_the_way_out() {
    let ((node, client, warnings), main) = (lake_with_work().await, main_branch());
    node.write(&client, &main, "waiting", "1").await;
    let patterns = vec!["m*".to_owned(), "work".to_owned()];
    let protection = SetBranchProtection { repository: lake(), patterns, if_revision: None };
    client.set_branch_protection(protection).await.unwrap();
    let said = warnings.take();
    assert!(matches!(&said[..], [only] if only.starts_with("branch 'main' has uncommitted")), "{said:?}");
    let refusals = [
        (client.merge(merge("work", "main")).await.unwrap_err(), Code::DirtyBranch),
        (commit(&client, &main, "late").await.unwrap_err(), Code::ProtectedBranch),
        (client.reset_branch(&lake(), &main, ResetScope::All).await.unwrap_err(), Code::ProtectedBranch),
    ];
    for (refusal, code) in refusals {
        assert!(refusal.code() == code && refusal.message().contains("lift its protection"), "{refusal}");
    }
}

#[tokio::test]
async fn changes_beside_a_promoted_directory_do_not_hide_those_in_it() {
    let (node, client, warnings) = lake_with_work().await;
    for number in 0..=100 {
        node.write(&client, &branch("work"), &format!("data-old/{number}"), "beside").await;
    }
    let promote = HeadChange::Promote(Promote::new(lake(), reference("work"), branch("main"), path("data")));
    client.preview(Preview::new(promote.clone())).await.unwrap();
    assert_eq!(warnings.take(), Vec::<String>::new());
    for (at, named) in [("data/b", "'data/b', which"), ("data", "'data' and 1 other, which")] {
        node.write(&client, &branch("work"), at, "inside").await;
        client.preview(Preview::new(promote.clone())).await.unwrap();
        let said = warnings.take();
        assert!(said.len() == 1 && said[0].contains(named), "{said:?}");
    }
}
