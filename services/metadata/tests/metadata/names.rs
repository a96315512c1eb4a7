//! Names that could mean two commits, and commits that only the reflog has.

use std::time::Duration;

use braid_client::{
    Client, CreateBranch, CreatePullRequest, CreateTag, ListPullRequestCommits, PullRequestStatus,
    ReportStatus, RestoreBranch, UpdatePullRequest,
};
use braid_types::{Clock, Code, CommitId, Error};
use serde_json::json;

use super::contract::statement;
use super::ref_guards::{change, user};
use super::rights::merge;
use super::support::*;

async fn report(client: &Client, name: &str) -> Result<CommitId, Error> {
    let status = ReportStatus::new(lake(), reference(name), "tests".into(), "success".into());
    Ok(client.report_status(status).await?.commit_id)
}

async fn reset(client: &Client, on: &str, to: &str) -> Result<(), Error> {
    client.hard_reset_branch(&lake(), &branch(on), &reference(to)).await.map(drop)
}

/// Returns the name of a branch as of now.
fn as_of_now(node: &Node, name: &str) -> String {
    let now = node.installation.clock.now();
    node.installation.clock.advance(Duration::from_secs(60));
    format!("{name}@{{{now}}}")
}

#[tokio::test]
async fn a_ref_does_not_stand_in_for_the_commit_whose_id_begins_with_its_name() {
    let (node, client) = Node::with_lake().await;
    branch_from(&client, "tested", "main").await;
    let tested = change(&node, &client, "tested", "a").await;
    let (four, eight) = (&tested.to_hex()[..4], &tested.to_hex()[..8]);
    for name in [four, eight] {
        assert_eq!(report(&client, name).await, Ok(tested));
        branch_from(&client, name, "main").await;
        let untested = change(&node, &client, name, "b").await;
        let refusal = report(&client, name).await.unwrap_err();
        assert!(
            refusal.code() == Code::AmbiguousRef && refusal.message().contains(&tested.to_hex()),
            "{refusal}"
        );
        assert_eq!(report(&client, &format!("{name}@")).await, Ok(untested));
        assert_eq!(paths(&client, name).await, ["b"]);
    }
    let tag = CreateTag { repository: lake(), name: "v1".parse().unwrap(), reference: reference(eight) };
    let side =
        CreateBranch { repository: lake(), name: branch("side"), source: reference(eight), hidden: false };
    let codes = [
        code(client.create_tag(tag).await),
        code(client.create_branch(side).await),
        code(reset(&client, "main", eight).await),
        code(client.merge(merge(eight, "main")).await),
    ];
    assert_eq!(codes, [Code::AmbiguousRef; 4]);
    // So short a name begins an id by chance.
    client.merge(merge(four, "main")).await.unwrap();
}

#[tokio::test]
async fn a_time_gives_a_limited_reader_only_the_present_history_of_its_refs() {
    let (node, client) = Node::with_lake().await;
    let (reader, writer) = (
        user(&node, "bo", &[["reader", "share-*", ""]]).await,
        user(&node, "cy", &[["writer", "share-*", ""]]).await,
    );
    branch_from(&client, "share-a", "main").await;
    change(&node, &client, "share-a", "public").await;
    let before = as_of_now(&node, "share-a");
    let withdrawn = change(&node, &client, "share-a", "private").await;
    let during = as_of_now(&node, "share-a");
    reset(&client, "share-a", "share-a~1").await.unwrap();

    assert_eq!(paths(&reader, &before).await, ["public"]);
    let refusal = reader.stat_object(&lake(), &reference(&during), &path("private")).await.unwrap_err();
    assert_eq!((refusal.code(), refusal.subject()), (Code::PermissionDenied, "fs:ReadObject"));
    assert_eq!(paths(&writer, &during).await, ["private", "public"], "a writer reads every commit");
    assert_eq!(code(report(&writer, &during).await), Code::PermissionDenied);
    branch_from(&client, "share-b", &withdrawn.to_hex()).await;
    assert_eq!(paths(&reader, &during).await, ["private", "public"]);
}

#[tokio::test]
async fn a_pattern_of_refs_gives_no_commit_whose_id_it_matches() {
    let (node, client) = Node::with_lake().await;
    let private = change(&node, &client, "main", "private").await.to_hex();
    let by_pattern = user(&node, "bo", &[["reader", &format!("{}*", &private[..1]), ""]]).await;
    for name in [&private[..6], &private] {
        // This fills the cache of refs.
        assert_eq!(paths(&client, name).await, ["private"]);
        let read = by_pattern.stat_object(&lake(), &reference(name), &path("private")).await;
        assert_eq!(code(read), Code::PermissionDenied, "{name}");
    }
    assert_eq!(paths(&user(&node, "cy", &[["reader", &private, ""]]).await, &private).await, ["private"]);
}

#[tokio::test]
async fn no_change_of_a_ref_brings_back_a_commit_that_its_user_may_not_read() {
    let (node, client) = Node::with_lake().await;
    let mut reads = statement("allow", &["fs:Read*", "fs:List*"], "*");
    reads["condition"] = json!({"StringLike": {"braid:Ref": ["share-*"]}});
    let changes = ["fs:CreateBranch", "fs:CreateCommit", "fs:WriteObject", "fs:DeleteObject"];
    let partner = node.client_with_policy(&[reads, statement("allow", &changes, "*")]).await;
    for name in ["share-a", "share-b", "share-c"] {
        branch_from(&client, name, "main").await;
    }
    change(&node, &client, "share-b", "private").await;
    let during = as_of_now(&node, "share-b");
    for name in ["share-b", "share-c"] {
        client.delete_branch(&lake(), &branch(name)).await.unwrap();
    }
    let restore = |name| partner.restore_branch(RestoreBranch::new(lake(), branch(name)));
    assert_eq!(code(restore("share-b").await), Code::PermissionDenied);
    assert_eq!(code(partner.merge(merge(&during, "share-a")).await), Code::PermissionDenied);
    restore("share-c").await.unwrap();
}

#[tokio::test]
async fn a_closed_pull_request_shows_a_limited_reader_no_withdrawn_commit() {
    let (node, client) = Node::with_lake().await;
    let reader = user(&node, "bo", &[["reader", "share-*", ""]]).await;
    let [source, destination] =
        [branch_from(&client, "share-a", "main").await, branch_from(&client, "share-b", "main").await];
    change(&node, &client, "share-a", "private").await;
    let pull = CreatePullRequest {
        repository: lake(),
        title: "t".into(),
        description: String::new(),
        source,
        destination,
    };
    let id = client.create_pull_request(pull).await.unwrap().id;
    let status = Some(PullRequestStatus::Closed);
    client
        .update_pull_request(UpdatePullRequest {
            repository: lake(),
            id,
            title: None,
            description: None,
            status,
        })
        .await
        .unwrap();
    let commits = || reader.list_pull_request_commits(ListPullRequestCommits::new(lake(), id));
    assert_eq!(commits().await.unwrap().commits.len(), 1);
    reset(&client, "share-a", "main").await.unwrap();
    assert_eq!(code(commits().await), Code::PermissionDenied);
}
