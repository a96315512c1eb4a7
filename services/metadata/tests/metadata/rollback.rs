//! Returning a branch to another ref by a new commit.

use std::time::Duration;

use braid_client::{
    Body, Client, CommitInfo, CreateTag, ExpectedState, HeadChange, Preview, Publish, Retention, Rollback,
    SetChecks, UpdateOptions, UploadOptions,
};
use braid_types::{Code, CommitId, Error, Reason, RepositoryOptions};

use super::audit::records;
use super::collections::collect;
use super::contract::statement;
use super::ref_guards::{change, protect, user};
use super::support::*;

/// Returns a lake whose tag `v1` has `mine/a`. Since then, `main` has got these paths in one commit each.
async fn lake_with(later: &[&str]) -> (Node, Client) {
    let (node, client) = Node::with_lake().await;
    change(&node, &client, "main", "mine/a").await;
    let tag = CreateTag { repository: lake(), name: "v1".parse().unwrap(), reference: reference("main") };
    client.create_tag(tag).await.unwrap();
    for at in later {
        change(&node, &client, "main", at).await;
    }
    (node, client)
}

fn to(target: &str) -> Rollback {
    Rollback::new(lake(), main_branch(), reference(target))
}

async fn head(client: &Client, at: &str) -> CommitInfo {
    client.get_commit(&lake(), &reference(at)).await.unwrap()
}

#[track_caller]
fn reason(result: Result<CommitInfo, Error>) -> Option<Reason> {
    result.unwrap_err().reason()
}

#[tokio::test]
async fn a_protected_branch_gets_the_tree_of_a_tag_by_one_commit() {
    let (node, client) = lake_with(&["b"]).await;
    node.write(&client, &main_branch(), "mine/a", "changed").await;
    let before = commit(&client, &main_branch(), "Change").await.unwrap().id;
    protect(&client, "main").await;
    let made = client.rollback(to("v1")).await.unwrap();
    let tagged = head(&client, "v1").await;
    assert_eq!(made, head(&client, "main").await);
    assert_eq!(made.commit.parents, [before]);
    assert_eq!(made.commit.metarange, tagged.commit.metarange);
    assert_eq!(made.commit.message, "Roll back 'main' to 'v1'");
    assert_eq!(made.commit.metadata[".braid.rollback.target"], tagged.id.to_hex());
    let recorded = records(&client, |request| request.action = "RevertBranch".into()).await;
    assert_eq!(recorded, ["ada fs:RevertBranch  ok"]);

    assert_eq!(code(client.rollback(to("v1")).await), Code::NothingToCommit);
    client.rollback(to("main~1")).await.unwrap();
    assert_eq!(paths(&client, "main").await, ["b", "mine/a"]);
}

#[tokio::test]
async fn uncommitted_changes_are_neither_lost_nor_taken() {
    let (node, client) = lake_with(&["b"]).await;
    let side = branch_from(&client, "side", "v1").await;
    node.write(&client, &side, "staged", "1").await;
    assert_eq!(code(client.rollback(to("side$")).await), Code::InvalidArgument);
    node.write(&client, &main_branch(), "staged", "1").await;
    assert_eq!(code(client.rollback(to("v1")).await), Code::DirtyBranch);
}

#[tokio::test]
async fn an_object_that_was_uploaded_again_keeps_its_newer_address() {
    let (node, client) = lake_with(&[]).await;
    node.write(&client, &main_branch(), "mine/a", "main").await;
    change(&node, &client, "main", "b").await;
    let newer = entry(&client, "main", "mine/a").await.address;
    assert_ne!(newer, entry(&client, "v1", "mine/a").await.address);
    client.rollback(to("v1")).await.unwrap();
    assert_eq!(entry(&client, "main", "mine/a").await.address, newer);
    assert_eq!(code(client.rollback(to("v1")).await), Code::NothingToCommit);
}

#[tokio::test]
async fn an_expired_commit_is_refused() {
    let (node, client) = lake_with(&["b", "c"]).await;
    client.set_retention(&lake(), Retention { default_days: 1, branches: Vec::new() }).await.unwrap();
    node.installation.clock.advance(Duration::from_secs(3 * 24 * 3600));
    collect(&client).await;
    let refusal = client.rollback(to("main~1")).await.unwrap_err();
    assert_eq!(refusal.code(), Code::DataNotFound);
    assert!(refusal.message().contains("expired"), "{refusal}");
}

#[tokio::test]
async fn it_needs_the_permission_for_each_path_that_it_changes() {
    let (node, client) = lake_with(&["theirs/b", "mine/c"]).await;
    let reader = user(&node, "cy", &[["reader", "", ""]]).await;
    assert_eq!(code(reader.rollback(to("main~1")).await), Code::PermissionDenied);
    let bo = user(&node, "bo", &[["writer", "", "mine/"]]).await;
    assert_eq!(code(bo.rollback(to("v1")).await), Code::PermissionDenied);
    bo.rollback(to("main~1")).await.unwrap();
    assert_eq!(paths(&client, "main").await, ["mine/a", "theirs/b"]);
}

#[tokio::test]
async fn it_reveals_nothing_of_a_ref_that_the_caller_may_not_read() {
    let (node, client) = lake_with(&[]).await;
    branch_from(&client, "secret", "main").await;
    change(&node, &client, "secret", "salaries").await;
    let all = statement("allow", &["*"], "*");
    let mut hidden = statement("deny", &["fs:ReadObject"], "*");
    hidden["condition"] = serde_json::json!({"StringLike": {"braid:Ref": ["secret"]}});
    let limited = node.client_with_policy(&[all, hidden]).await;
    assert_eq!(code(limited.rollback(to("secret")).await), Code::PermissionDenied);
    client.rollback(to("secret")).await.unwrap();
}

#[tokio::test]
async fn it_passes_required_checks_and_approvals() {
    for rule in ["type: append_only", "type: approvals"] {
        let (_node, client) = lake_with(&["b"]).await;
        let mut checks = SetChecks::new(lake());
        checks.replace_document = true;
        checks.document = format!("checks: [{{name: gate, branches: [main], {rule}}}]");
        client.set_checks(checks).await.unwrap();
        assert_eq!(reason(client.rollback(to("v1")).await), Some(Reason::CheckFailed), "{rule}");
    }
}

#[tokio::test]
async fn it_cannot_remove_the_hook_that_guards_reverts() {
    let (_node, client) = lake_with(&[]).await;
    let action = "{name: guard, on: {pre-revert: {}}, hooks: [{id: refuse, type: lua, properties: {script: 'error(1)'}}]}";
    let options = RepositoryOptions { inline_limit: Some(1000), event_retention_days: None };
    client.update_options(UpdateOptions { repository: lake(), options }).await.unwrap();
    let file = path("_lakefs_actions/guard.yaml");
    let body = Body::Bytes(action.into());
    client.upload(&lake(), &main_branch(), &file, &body, &UploadOptions::default()).await.unwrap();
    commit(&client, &main_branch(), "Guard").await.unwrap();
    let mut checks = SetChecks::new(lake());
    checks.hooks = Some("on".into());
    client.set_checks(checks).await.unwrap();
    let refusal = client.rollback(to("v1")).await.unwrap_err();
    assert!(refusal.message().contains("hook 'refuse' of action 'guard' failed"), "{refusal}");
}

#[tokio::test]
async fn it_lands_what_its_preview_showed_or_nothing() {
    let (node, client) = lake_with(&["b"]).await;
    let rollback = HeadChange::Rollback(to("v1"));
    let shown = client.preview(Preview::new(rollback.clone())).await.unwrap();
    assert_eq!(paths(&client, &shown.id.to_hex()).await, ["mine/a"]);
    assert_eq!(code(client.rollback(to(&shown.id.to_hex())).await), Code::InvalidArgument);
    let onto = |head: CommitId| Publish::new(rollback.clone(), ExpectedState::new(head, None, None));
    let late = change(&node, &client, "main", "c").await;
    assert_eq!(reason(client.publish(onto(shown.commit.parents[0])).await), Some(Reason::UnexpectedState));
    assert_eq!(client.publish(onto(late)).await.unwrap().commit.metarange, shown.commit.metarange);
}
