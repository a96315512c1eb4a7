//! Commits on a branch with changes that their user may not make.

use braid_client::{Client, CreateBranch, Warnings, Watch};
use braid_types::{Code, ResetScope, WatchFrom};
use futures::TryStreamExt;

use super::ref_guards::user;
use super::rights::{bo_denied, merge};
use super::support::*;

async fn create(client: &Client, name: &str) {
    let request =
        CreateBranch { repository: lake(), name: branch(name), source: reference("main"), hidden: false };
    client.create_branch(request).await.unwrap();
}

#[tokio::test]
async fn a_commit_leaves_and_names_what_its_user_may_not_write() {
    let (node, admin) = Node::with_lake().await;
    let warnings = Warnings::default();
    let finance = user(&node, "fay", &[["writer", "", "finance/"], ["reader", "", "ml/open/"]]).await;
    let finance = finance.collecting_warnings(&warnings);
    let ml = user(&node, "max", &[["writer", "", "ml/"]]).await;
    let report = branch("report");
    create(&finance, "report").await;
    node.write(&finance, &report, "finance/a", "1").await;
    for at in ["ml/hidden", "ml/open/b"] {
        node.write(&ml, &report, at, "1").await;
    }

    let first = commit(&finance, &report, "report").await.unwrap();
    assert_eq!(paths(&admin, "report@").await, ["finance/a"]);
    assert_eq!(paths(&admin, "report").await, ["finance/a", "ml/hidden", "ml/open/b"]);
    assert!(!first.commit.metadata.contains_key(".braid.writers"));
    let said = warnings.take().concat();
    assert!(said.starts_with("changes by 'max' at 'ml/open/b' and other paths stay uncommitted"), "{said}");
    let refusal = commit(&finance, &report, "again").await.unwrap_err();
    assert_eq!(refusal.code(), Code::NothingToCommit);
    assert!(refusal.message().contains("'ml/open/b'") && !refusal.message().contains("hidden"), "{refusal}");

    let second = commit(&admin, &report, "the rest").await.unwrap();
    assert_eq!(second.commit.metadata[".braid.writers"], r#"["max"]"#);
    let events = admin.watch(Watch {
        repository: lake(),
        filter: None,
        from: WatchFrom::Earliest,
        consumer: None,
        until_now: true,
    });
    let puts = events.try_filter(|event| std::future::ready(!event.path.is_empty()));
    let commits: Vec<_> = puts.map_ok(|event| event.commit).try_collect().await.unwrap();
    assert_eq!(commits, [first.id, second.id, second.id].map(Some));
}

#[tokio::test]
async fn a_deletion_needs_its_own_permission_to_be_committed() {
    let (node, admin) = Node::with_lake().await;
    node.write(&admin, &main_branch(), "kept", "1").await;
    commit(&admin, &main_branch(), "first").await.unwrap();
    let bo = bo_denied(&node, "fs:DeleteObject", "*").await;
    admin.delete_object(&lake(), &main_branch(), &path("kept")).await.unwrap();
    node.write(&admin, &main_branch(), "new", "1").await;
    commit(&bo, &main_branch(), "second").await.unwrap();
    assert_eq!(paths(&admin, "main@").await, ["kept", "new"]);
    assert_eq!(paths(&admin, "main").await, ["new"]);
}

#[tokio::test]
async fn only_the_creator_of_a_branch_discards_what_it_may_not_write() {
    let (node, admin) = Node::with_lake().await;
    let finance = user(&node, "fay", &[["writer", "", "finance/"]]).await;
    let colleague = user(&node, "flo", &[["writer", "*", "finance/"]]).await;
    let ml = user(&node, "max", &[["writer", "", "ml/"]]).await;
    let report = branch("report");
    create(&finance, "report").await;
    node.write(&finance, &report, "finance/a", "1").await;
    node.write(&ml, &report, "ml/planted", "1").await;
    commit(&finance, &report, "report").await.unwrap();

    assert_eq!(code(colleague.reset_branch(&lake(), &report, ResetScope::All).await), Code::PermissionDenied);
    assert_eq!(code(colleague.delete_branch(&lake(), &report).await), Code::PermissionDenied);
    finance.reset_branch(&lake(), &report, ResetScope::All).await.unwrap();
    assert_eq!(paths(&admin, "report").await, ["finance/a"]);

    node.write(&ml, &report, "ml/planted", "1").await;
    finance.merge(merge("report", "main")).await.unwrap();
    finance.delete_branch(&lake(), &report).await.unwrap();
    assert_eq!(paths(&admin, "main").await, ["finance/a"]);
}
