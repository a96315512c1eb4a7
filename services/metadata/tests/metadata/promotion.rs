//! Who may promote a directory.

use braid_client::{
    Client, CommitInfo, ExpectedState, HeadChange, Merge, MergeStrategy, Preview, Promote, Publish,
    ReportStatus, SetChecks,
};
use braid_types::{Code, Error, Reason};

use super::audit::records;
use super::contract::statement;
use super::ref_guards::{change, protect, user};
use super::support::*;

/// Returns a lake whose branch `job` has added `mine/a` and `theirs/a`, and whose `main` has `mine/old`.
async fn with_job() -> (Node, Client) {
    let (node, client) = Node::with_lake().await;
    branch_from(&client, "job", "main").await;
    for (on, at) in [("job", "mine/a"), ("job", "theirs/a"), ("main", "mine/old")] {
        change(&node, &client, on, at).await;
    }
    (node, client)
}

fn of(directory: &str) -> HeadChange {
    HeadChange::Promote(Promote::new(lake(), reference("job"), main_branch(), path(directory)))
}

async fn promote(client: &Client, directory: &str) -> Result<CommitInfo, Error> {
    client.publish(Publish::new(of(directory), ExpectedState::new(None, None, None::<String>))).await
}

#[tokio::test]
async fn a_protected_branch_accepts_it_as_a_merge() {
    let (_node, client) = with_job().await;
    protect(&client, "main").await;
    let made = promote(&client, "mine/").await.unwrap();
    assert_eq!(made.commit.message, "Promote 'mine/' from 'job' to 'main'");
    assert_eq!(paths(&client, "main").await, ["mine/a"]);
    assert_eq!(records(&client, |request| request.action = "MergeBranch".into()).await.len(), 1);
}

#[tokio::test]
async fn it_needs_the_permission_for_each_path_that_it_changes() {
    let (node, client) = with_job().await;
    let reader = user(&node, "cy", &[["reader", "", ""]]).await;
    assert_eq!(code(promote(&reader, "mine/").await), Code::PermissionDenied);
    let bo = user(&node, "bo", &[["writer", "", "mine/"]]).await;
    for hidden in ["theirs/", "theirs/a", "theirs/missing"] {
        assert_eq!(code(promote(&bo, hidden).await), Code::PermissionDenied);
    }
    promote(&bo, "mine/").await.unwrap();
    assert_eq!(paths(&client, "main").await, ["mine/a"]);
}

#[tokio::test]
async fn it_reveals_nothing_of_a_ref_that_the_caller_may_not_read() {
    let (node, _) = with_job().await;
    let mut hidden = statement("deny", &["fs:ReadObject"], "*");
    hidden["condition"] = serde_json::json!({"StringLike": {"braid:Ref": ["job"]}});
    let limited = node.client_with_policy(&[statement("allow", &["*"], "*"), hidden]).await;
    assert_eq!(code(promote(&limited, "mine/").await), Code::PermissionDenied);
    assert_eq!(code(limited.preview(Preview::new(of("mine/"))).await), Code::PermissionDenied);
}

#[tokio::test]
async fn it_passes_required_checks_and_approvals() {
    for rule in ["type: append_only", "type: approvals"] {
        let (_node, client) = with_job().await;
        let mut checks = SetChecks::new(lake());
        checks.replace_document = true;
        checks.document = format!("checks: [{{name: gate, branches: [main], {rule}}}]");
        client.set_checks(checks).await.unwrap();
        assert_eq!(
            promote(&client, "mine/").await.unwrap_err().reason(),
            Some(Reason::CheckFailed),
            "{rule}"
        );
    }
}

#[tokio::test]
async fn a_status_counts_only_for_a_source_that_has_all_of_the_destination() {
    for up_to_date in [false, true] {
        let (_node, client) = with_job().await;
        let mut checks = SetChecks::new(lake());
        checks.replace_document = true;
        checks.document = format!(
            "checks: [{{name: gate, branches: [main], type: status, status: ci, users: [ada], up_to_date: {up_to_date}}}]"
        );
        client.set_checks(checks).await.unwrap();
        let status = || ReportStatus::new(lake(), reference("job"), "ci".into(), "success".into());
        client.report_status(status()).await.unwrap();
        assert_eq!(promote(&client, "mine/").await.unwrap_err().reason(), Some(Reason::CheckFailed));
        let update = Merge {
            repository: lake(),
            source: reference("main"),
            destination: "job".parse().unwrap(),
            strategy: MergeStrategy::Refuse,
            message: None,
            metadata: Default::default(),
            squash: false,
            allow_empty: false,
            choices: Vec::new(),
        };
        client.merge(update).await.unwrap();
        client.report_status(status()).await.unwrap();
        assert_eq!(promote(&client, "mine/").await.is_ok(), !up_to_date);
    }
}
