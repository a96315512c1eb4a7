//! What limited roles may do to refs.

use braid_client::{
    Client, CreateBranch, CreateTag, CreateUserWithGrants, Grant, Merge, MergeStrategy, MoveDirectory,
    SetBranchProtection,
};
use braid_types::{Code, CommitId, Error, TagName};

use super::rights::merge;
use super::support::*;

const TRANSACTION: &str = "tx-0f8fad5b-d9cb-469f-a165-70867728950e";

pub(super) async fn user(node: &Node, name: &str, grants: &[[&str; 3]]) -> Client {
    let grants = grants.iter().map(|[role, reference, path]| Grant::new(*role, "lake", *reference, *path));
    node.client()
        .create_user_with_grants(CreateUserWithGrants::new(name, grants.collect::<Vec<_>>()))
        .await
        .unwrap();
    let made = node.client().create_access_key(name).await.unwrap();
    node.client_as(&made.key.id, made.secret.expose())
}

pub(super) async fn change(node: &Node, client: &Client, on: &str, at: &str) -> CommitId {
    node.write(client, &branch(on), at, on).await;
    commit(client, &branch(on), at).await.unwrap().id
}

async fn create(client: &Client, name: &str, source: &str, hidden: bool) -> Result<(), Error> {
    let request = CreateBranch { repository: lake(), name: branch(name), source: reference(source), hidden };
    client.create_branch(request).await.map(drop)
}

async fn delete(client: &Client, name: &str) -> Result<(), Error> {
    client.delete_branch(&lake(), &branch(name)).await.map(drop)
}

pub(super) async fn protect(client: &Client, pattern: &str) {
    let request =
        SetBranchProtection { repository: lake(), patterns: vec![pattern.to_owned()], if_revision: None };
    client.set_branch_protection(request).await.unwrap();
}

#[tokio::test]
async fn deleting_a_protected_branch_needs_the_permission_to_unprotect_it() {
    let (node, client) = Node::with_lake().await;
    branch_from(&client, "release-1", "main").await;
    protect(&client, "release-*").await;
    let refusal = delete(&user(&node, "bo", &[["writer", "", ""]]).await, "release-1").await.unwrap_err();
    assert_eq!(
        (refusal.code(), refusal.subject()),
        (Code::PermissionDenied, "branches:SetBranchProtectionRules")
    );
    delete(&user(&node, "cy", &[["maintainer", "", ""]]).await, "release-1").await.unwrap();
}

#[tokio::test]
async fn a_writer_of_some_paths_deletes_no_work_of_others() {
    let (node, client) = Node::with_lake().await;
    let bo = user(&node, "bo", &[["writer", "dev-*", "mine/"]]).await;
    branch_from(&client, "dev-1", "main").await;
    node.write(&client, &branch("dev-1"), "theirs/a", "1").await;
    assert_eq!(code(delete(&bo, "dev-1").await), Code::PermissionDenied);
    commit(&client, &branch("dev-1"), "theirs").await.unwrap();
    assert_eq!(code(delete(&bo, "dev-1").await), Code::PermissionDenied);
    client.merge(merge("dev-1", "main")).await.unwrap();
    change(&node, &bo, "dev-1", "mine/a").await;
    delete(&bo, "dev-1").await.unwrap();
}

#[tokio::test]
async fn a_writer_of_some_paths_on_all_refs_deletes_only_the_branches_that_it_has_created() {
    let (node, client) = Node::with_lake().await;
    let (bo, cy) = (
        user(&node, "bo", &[["writer", "", "mine/"]]).await,
        user(&node, "cy", &[["writer", "", "mine/"]]).await,
    );
    for (creator, name) in [(&client, "admins"), (&cy, "cys"), (&bo, "bos")] {
        branch_from(creator, name, "main").await;
    }
    for name in ["admins", "cys", "none"] {
        assert_eq!(code(delete(&bo, name).await), Code::PermissionDenied);
    }
    delete(&bo, "bos").await.unwrap();
}

#[tokio::test]
async fn a_choice_of_sides_needs_the_permission_for_its_path() {
    for (conflict, is_allowed) in [("mine/a", true), ("theirs/a", false)] {
        let (node, client) = Node::with_lake().await;
        let bo = user(&node, "bo", &[["writer", "", "mine/"]]).await;
        branch_from(&client, "side", "main").await;
        for on in ["main", "side"] {
            change(&node, &client, on, conflict).await;
        }
        let merged =
            bo.merge(Merge { strategy: MergeStrategy::DestinationWins, ..merge("side", "main") }).await;
        assert_eq!(merged.err().map(|error| error.code()), (!is_allowed).then_some(Code::PermissionDenied));
    }
}

#[tokio::test]
async fn a_table_that_is_kept_whole_drops_no_change_of_other_paths() {
    let (node, client) = Node::with_lake().await;
    let bo = user(&node, "bo", &[["writer", "", "t/_delta_log/"]]).await;
    branch_from(&client, "side", "main").await;
    for on in ["main", "side"] {
        change(&node, &client, on, "t/_delta_log/00000000000000000001.json").await;
    }
    change(&node, &client, "side", "t/rows.parquet").await;
    let merged = bo.merge(Merge { strategy: MergeStrategy::DestinationWins, ..merge("side", "main") }).await;
    assert_eq!(code(merged), Code::PermissionDenied);
}

#[tokio::test]
async fn a_writer_of_some_paths_updates_only_a_working_branch_and_only_with_what_has_landed() {
    let (node, client) = Node::with_lake().await;
    let bo = user(&node, "bo", &[["writer", "", "mine/"]]).await;
    for (creator, name) in
        [(&bo, "work"), (&bo, "shared"), (&bo, "release"), (&client, "production"), (&client, "theirs")]
    {
        branch_from(creator, name, "main").await;
    }
    protect(&client, "release").await;
    for (on, at) in [
        ("main", "theirs/landed"),
        ("theirs", "theirs/unmerged"),
        ("shared", "theirs/shared"),
        ("work", "mine/a"),
    ] {
        change(&node, &client, on, at).await;
    }
    for (source, destination) in
        [("theirs", "work"), ("main", "shared"), ("main", "release"), ("main", "production")]
    {
        assert_eq!(
            code(bo.merge(merge(source, destination)).await),
            Code::PermissionDenied,
            "{source} {destination}"
        );
    }
    assert_eq!(code(bo.merge(Merge { squash: true, ..merge("main", "work") }).await), Code::PermissionDenied);
    bo.merge(merge("main", "work")).await.unwrap();
    bo.merge(merge("work", "main")).await.unwrap();
    assert_eq!(paths(&client, "main").await, ["mine/a", "theirs/landed"]);
}

#[tokio::test]
async fn no_ref_is_made_to_show_what_its_source_hides() {
    let (node, client) = Node::with_lake().await;
    let bo = user(&node, "bo", &[["reader", "pub-*", ""], ["writer", "", "scratch/"]]).await;
    let public = change(&node, &client, "main", "open").await.to_hex();
    branch_from(&client, "pub-1", "main").await;
    change(&node, &client, "main", "secret").await;
    branch_from(&client, "other", "main").await;
    client.delete_object(&lake(), &branch("other"), &path("secret")).await.unwrap();
    change(&node, &client, "other", "scratch/a").await;

    assert_eq!(code(create(&bo, "pub-me", "main", false).await), Code::PermissionDenied);
    let tag = CreateTag {
        repository: lake(),
        name: TagName::new("pub-tag").unwrap(),
        reference: reference("main"),
    };
    assert_eq!(code(bo.create_tag(tag).await), Code::PermissionDenied);
    // This changes only `scratch/`, but `pub-1^2^` would have the secret.
    assert_eq!(code(bo.merge(merge("other", "pub-1")).await), Code::PermissionDenied);
    for (name, source) in [("pub-2", "pub-1"), ("pub-3", &public), ("private", "main")] {
        create(&bo, name, source, false).await.unwrap();
    }
}

#[tokio::test]
async fn a_reader_of_a_ref_reads_its_commits_by_their_ids_and_no_others() {
    let (node, client) = Node::with_lake().await;
    let bo = user(&node, "bo", &[["reader", "main", ""]]).await;
    let own = [change(&node, &client, "main", "a").await, change(&node, &client, "main", "b").await];
    branch_from(&client, "main-2", "main").await;
    let other = change(&node, &client, "main-2", "c").await;
    assert_eq!(paths(&bo, &own[0].to_hex()).await, ["a"]);
    assert_eq!(paths(&bo, &own[1].to_hex()).await, ["a", "b"]);
    for id in [other, CommitId::from_bytes([7; 32])] {
        assert_eq!(code(bo.stat_object(&lake(), &at_commit(&id), &path("a")).await), Code::PermissionDenied);
    }
}

#[tokio::test]
async fn a_commit_shows_as_much_by_its_id_as_by_its_ref() {
    let (node, client) = Node::with_lake().await;
    let bo = user(&node, "bo", &[["reader", "main", ""], ["writer", "", "mine/"]]).await;
    change(&node, &client, "main", "mine/a").await;
    let on_main = change(&node, &client, "main", "theirs/a").await;
    branch_from(&client, "side", "main").await;
    let elsewhere = change(&node, &client, "side", "theirs/b").await;
    assert_eq!(paths(&bo, &on_main.to_hex()).await, ["mine/a", "theirs/a"]);
    assert_eq!(paths(&bo, &elsewhere.to_hex()).await, ["mine/a"]);
}

#[tokio::test]
async fn a_transaction_has_the_permissions_of_its_branch_for_its_creator_alone() {
    let (node, client) = Node::with_lake().await;
    let grant = ["writer", "dev", "mine/"];
    let (bo, cy) = (user(&node, "bo", &[grant]).await, user(&node, "cy", &[grant]).await);
    branch_from(&client, "dev", "main").await;
    for (source, hidden) in [("main", true), ("dev", false)] {
        assert_eq!(code(create(&bo, TRANSACTION, source, hidden).await), Code::PermissionDenied);
    }
    create(&bo, TRANSACTION, "dev", true).await.unwrap();
    change(&node, &bo, TRANSACTION, "mine/a").await;
    for (client, at) in [(&cy, "mine/a"), (&bo, "theirs/a")] {
        assert_eq!(
            code(client.delete_object(&lake(), &branch(TRANSACTION), &path(at)).await),
            Code::PermissionDenied
        );
    }
    bo.merge(merge(TRANSACTION, "dev")).await.unwrap();
    delete(&bo, TRANSACTION).await.unwrap();
    assert_eq!(paths(&client, "dev").await, ["mine/a"]);
}

#[tokio::test]
async fn a_transaction_takes_no_commit_that_its_branch_would_show_more_of() {
    let (node, client) = Node::with_lake().await;
    let bo = user(&node, "bo", &[["writer", "", "mine/"], ["reader", "sandbox", ""]]).await;
    branch_from(&client, "sandbox", "main").await;
    change(&node, &client, "main", "secret").await;
    for name in ["plain", TRANSACTION] {
        create(&bo, name, "sandbox", false).await.unwrap();
    }
    bo.merge(merge("main", "plain")).await.unwrap();
    assert_eq!(code(bo.merge(merge("main", TRANSACTION)).await), Code::PermissionDenied);
}

#[tokio::test]
async fn a_new_user_does_not_own_the_branches_of_a_deleted_one_with_its_name() {
    let (node, client) = Node::with_lake().await;
    let grants = [["writer", "", "mine/"]];
    create(&user(&node, "bo", &grants).await, "work", "main", false).await.unwrap();
    client.delete_user("bo").await.unwrap();
    assert_eq!(code(delete(&user(&node, "bo", &grants).await, "work").await), Code::PermissionDenied);
}

#[tokio::test]
async fn only_a_maintainer_moves_a_directory_among_the_hooks() {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "mine/a.yaml", "1").await;
    let (source, destination) = (prefix("mine/"), prefix("_lakefs_actions/"));
    let request =
        MoveDirectory { repository: lake(), branch: main_branch(), source, destination, overwrite: false };
    let bo = user(&node, "bo", &[["writer", "", ""]]).await;
    assert_eq!(code(bo.move_directory(request.clone()).await), Code::PermissionDenied);
    user(&node, "cy", &[["maintainer", "", ""]]).await.move_directory(request).await.unwrap();
}
