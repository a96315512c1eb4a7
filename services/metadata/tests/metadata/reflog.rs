//! The reflog, deleted branches and the last activity of branches.

use std::time::Duration;

use braid_client::{Client, CreateBranch, CreateTag, ListReflog, RestoreBranch, Rollback};
use braid_types::{Code, TagName};
use futures::TryStreamExt;

use super::audit::records;
use super::contract::statement;
use super::ref_guards::{change, user};
use super::support::*;

const MINUTE: Duration = Duration::from_secs(60);

/// Returns each entry as `NAME ACTION`, read in pages of two.
async fn entries(client: &Client, select: impl FnOnce(&mut ListReflog)) -> Vec<String> {
    let mut request = ListReflog::new(lake());
    request.page_size = Some(2);
    select(&mut request);
    client
        .reflog(request)
        .map_ok(|entry| format!("{} {}", entry.name, entry.action))
        .try_collect()
        .await
        .unwrap()
}

/// Moves the clock, so that the entries of different refs have an order.
fn later(node: &Node) {
    node.installation.clock.advance(MINUTE);
}

async fn create_and_delete(node: &Node, client: &Client, name: &str) {
    later(node);
    let created = branch_from(client, name, "main").await;
    later(node);
    client.delete_branch(&lake(), &created).await.unwrap();
}

async fn create_tag(node: &Node, client: &Client, name: &str) -> TagName {
    later(node);
    let tag = CreateTag { repository: lake(), name: name.parse().unwrap(), reference: reference("main") };
    client.create_tag(tag).await.unwrap().name
}

fn restore(name: &str) -> RestoreBranch {
    RestoreBranch::new(lake(), branch(name))
}

#[tokio::test]
async fn deletions_name_the_commit_that_the_reflog_has() {
    let (node, client) = Node::with_lake().await;
    let tag = create_tag(&node, &client, "v1").await;
    let tagged = client.get_tag(&lake(), &tag).await.unwrap().commit_id;
    assert_eq!(client.delete_tag_returning_commit(&lake(), &tag).await.unwrap(), Some(tagged));
    later(&node);
    let side = branch_from(&client, "side", "main").await;
    let head = change(&node, &client, "side", "a").await;
    assert_eq!(client.delete_branch_returning_head(&lake(), &side).await.unwrap(), Some(head));

    let all = ["side delete", "side commit", "side create", "v1 delete", "v1 create", "main create"];
    assert_eq!(entries(&client, |_| ()).await, all);
    assert_eq!(entries(&client, |request| request.name = Some("side".into())).await, all[..3]);
    let newest = client.list_reflog(ListReflog::new(lake())).await.unwrap().items.remove(0);
    assert_eq!((newest.user.as_str(), newest.old_commit_id, newest.commit_id), ("ada", Some(head), None));
    for (name, expected) in [("typo", Code::RefNotFound), ("a b", Code::InvalidName)] {
        let mut request = ListReflog::new(lake());
        request.name = Some(name.into());
        assert_eq!(code(client.list_reflog(request).await), expected);
    }
}

#[tokio::test]
async fn a_rollback_has_its_own_name() {
    let (node, client) = Node::with_lake().await;
    change(&node, &client, "main", "a").await;
    client.rollback(Rollback::new(lake(), main_branch(), reference("main~1"))).await.unwrap();
    let of_main = entries(&client, |request| request.name = Some("main".into())).await;
    assert_eq!(of_main, ["main rollback", "main commit", "main create"]);
}

#[tokio::test]
async fn a_reader_of_some_refs_learns_nothing_of_others() {
    let (node, client) = Node::with_lake().await;
    for name in ["dev-1", "secret", "dev-2", "secret"] {
        create_and_delete(&node, &client, name).await;
    }
    create_tag(&node, &client, "secret-tag").await;
    let bo = user(&node, "bo", &[["reader", "dev-*", ""]]).await;
    assert_eq!(entries(&bo, |_| ()).await, ["dev-2 delete", "dev-2 create", "dev-1 delete", "dev-1 create"]);
    assert_eq!(
        entries(&bo, |request| request.deleted_branches = true).await,
        ["dev-2 delete", "dev-1 delete"]
    );
    for present_or_not in ["secret", "absent"] {
        let mut request = ListReflog::new(lake());
        request.name = Some(present_or_not.into());
        assert_eq!(code(bo.list_reflog(request).await), Code::PermissionDenied);
    }
    for deleted_branches in [false, true] {
        let mut request = ListReflog::new(lake());
        request.page_size = Some(1);
        request.deleted_branches = deleted_branches;
        while let Some(token) = bo.list_reflog(request.clone()).await.unwrap().next_page_token {
            assert!(!token.contains(&hex::encode("secret")), "{token}");
            request.page_token = Some(token);
        }
    }
}

#[tokio::test]
async fn it_shows_no_ref_that_a_policy_keeps_from_being_listed_or_read() {
    let (node, client) = Node::with_lake().await;
    create_tag(&node, &client, "v1").await;
    for (denied, shown) in
        [("fs:ListTags", "main create"), ("fs:ReadTag", "main create"), ("fs:ListBranches", "v1 create")]
    {
        let statements = [statement("allow", &["*"], "*"), statement("deny", &[denied], "*")];
        assert_eq!(entries(&node.client_with_policy(&statements).await, |_| ()).await, [shown], "{denied}");
    }
}

#[tokio::test]
async fn a_transaction_tells_nothing_of_an_earlier_one_of_its_name() {
    let (node, client) = Node::with_lake().await;
    let name = "tx-0f8fad5b-d9cb-469f-a165-70867728950e";
    create_and_delete(&node, &client, name).await;
    branch_from(&client, "dev", "main").await;
    let mut on_dev = statement("allow", &["fs:*"], "*");
    on_dev["condition"] = serde_json::json!({"StringLike": {"braid:Ref": ["dev"]}});
    let limited = node.client_with_policy(&[on_dev]).await;
    let begin =
        CreateBranch { repository: lake(), name: branch(name), source: reference("dev"), hidden: true };
    limited.create_branch(begin).await.unwrap();
    assert_eq!(entries(&client, |request| request.name = Some(name.into())).await.len(), 3);
    assert_eq!(entries(&limited, |request| request.name = Some(name.into())).await, [""; 0]);
}

#[tokio::test]
async fn hidden_branches_are_shown_on_request() {
    let (node, client) = Node::with_lake().await;
    later(&node);
    let hidden =
        CreateBranch { repository: lake(), name: branch("job"), source: reference("main"), hidden: true };
    client.create_branch(hidden).await.unwrap();
    assert_eq!(entries(&client, |_| ()).await, ["main create"]);
    assert_eq!(
        entries(&client, |request| request.include_hidden = true).await,
        ["job create", "main create"]
    );
    assert_eq!(entries(&client, |request| request.name = Some("job".into())).await, ["job create"]);
}

#[tokio::test]
async fn each_deleted_branch_is_listed_once_in_full_pages() {
    let (node, client) = Node::with_lake().await;
    for name in ["a", "b", "nightly", "nightly", "back", "nightly"] {
        create_and_delete(&node, &client, name).await;
    }
    client.restore_branch(restore("back")).await.unwrap();
    let deleted = entries(&client, |request| request.deleted_branches = true).await;
    assert_eq!(deleted, ["nightly delete", "b delete", "a delete"]);
    let mut request = ListReflog::new(lake());
    request.deleted_branches = true;
    request.page_size = Some(2);
    assert_eq!(client.list_reflog(request).await.unwrap().items.len(), 2);
}

#[tokio::test]
async fn restoring_a_branch_needs_the_permission_to_create_it_and_is_audited() {
    let (node, client) = Node::with_lake().await;
    let bo = user(&node, "bo", &[["writer", "dev-*", ""]]).await;
    let deleted = branch_from(&client, "dev-1", "main").await;
    let head = change(&node, &client, "dev-1", "a").await;
    client.delete_branch(&lake(), &deleted).await.unwrap();
    create_and_delete(&node, &client, "release").await;
    assert_eq!(code(bo.restore_branch(restore("release")).await), Code::PermissionDenied);
    assert_eq!(bo.restore_branch(restore("dev-1")).await.unwrap().commit_id, head);
    assert_eq!(paths(&client, "dev-1").await, ["a"]);
    let recorded = records(&client, |request| request.user = "bo".into()).await;
    assert_eq!(recorded, ["bo fs:CreateBranch  permission_denied", "bo fs:CreateBranch  ok"]);
    assert_eq!(code(bo.restore_branch(restore("dev-1")).await), Code::BranchExists);
    assert_eq!(code(bo.restore_branch(restore("dev-2")).await), Code::BranchNotFound);
}

#[tokio::test]
async fn a_list_has_the_time_at_which_each_branch_last_moved() {
    let (node, client) = Node::with_lake().await;
    later(&node);
    branch_from(&client, "idle", "main").await;
    later(&node);
    change(&node, &client, "main", "a").await;
    let listed =
        client.branch_details(&lake(), "").map_ok(|branch| branch.last_activity.unwrap().whole_seconds());
    assert_eq!(listed.try_collect::<Vec<_>>().await.unwrap(), [START.plus(MINUTE), START.plus(2 * MINUTE)]);
}
