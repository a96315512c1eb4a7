//! What users with limited rights can do and see.

use std::time::Duration;

use braid_client::{
    AddGrant, CherryPick, Client, CreateExpiringAccessKey, CreateUserWithGrants, Grant, ListItem,
    ListObjects, Merge, MergeStrategy, MoveDirectory, RemoveGrant, Revert, Subject, Watch,
};
use braid_types::{Code, Error, Reason, ResetScope, WatchFrom};
use futures::TryStreamExt;

use super::support::*;
use braid_metadata::Settings;

/// Creates the user `bo`, and returns its client.
pub(super) async fn bo(node: &Node, grant: Grant) -> Client {
    node.client().create_user_with_grants(CreateUserWithGrants::new("bo", vec![grant])).await.unwrap();
    let made = node.client().create_access_key("bo").await.unwrap();
    node.client_as(&made.key.id, made.secret.expose())
}

/// Creates the user `bo`, who may do everything except one action on one resource.
pub(super) async fn bo_denied(node: &Node, action: &str, resource: &str) -> Client {
    let bo = bo(node, Grant::new("admin", "*", "", "")).await;
    let document =
        serde_json::json!({"statement": [super::contract::statement("deny", &[action], resource)]});
    node.client().create_policy(braid_client::CreatePolicy::new("deny", document.to_string())).await.unwrap();
    node.client()
        .attach_policy(braid_client::AttachPolicy::new(Subject::User("bo".into()), "deny"))
        .await
        .unwrap();
    bo
}

pub(super) fn merge(source: &str, destination: &str) -> Merge {
    let (source, destination, strategy) = (reference(source), branch(destination), MergeStrategy::Refuse);
    Merge {
        repository: lake(),
        source,
        destination,
        strategy,
        message: None,
        metadata: [].into(),
        squash: false,
        allow_empty: false,
        choices: Vec::new(),
    }
}

#[tokio::test]
async fn a_refusal_names_the_missing_permission_and_changes_nothing() {
    let (node, client) = Node::with_lake().await;
    for name in ["a", "b"] {
        node.write(&client, &main_branch(), name, "data").await;
    }
    let bo = bo(&node, Grant::new("writer", "lake", "", "a")).await;
    let error = bo.delete_objects(&lake(), &main_branch(), vec![path("a"), path("b")]).await.unwrap_err();
    assert_eq!(error.message(), "user 'bo' lacks the permission fs:DeleteObject on 'lake/main/b'");
    assert_eq!(error.reason(), Some(Reason::MissingPermission));
    assert!(bo.delete_object(&lake(), &main_branch(), &path("a")).await.unwrap());
    for present_or_not in ["b", "c"] {
        assert_eq!(
            code(bo.stat_object(&lake(), &reference("main"), &path(present_or_not)).await),
            Code::PermissionDenied
        );
    }
}

#[tokio::test]
async fn every_way_to_change_a_branch_is_held_to_the_paths_that_it_changes() {
    for (changed, is_allowed) in [("mine/b", true), ("theirs/b", false)] {
        let (node, client) = Node::with_lake().await;
        for name in ["mine/d/a", "theirs/a"] {
            node.write(&client, &main_branch(), name, "data").await;
        }
        commit(&client, &main_branch(), "base").await.unwrap();
        let source = branch_from(&client, "source", "main").await;
        node.write(&client, &source, changed, "data").await;
        commit(&client, &source, "change").await.unwrap();
        let bo = bo(&node, Grant::new("writer", "lake", "", "mine/")).await;
        for way in ["merge", "three-way", "pick", "revert", "hard", "reset", "move"] {
            let on = branch_from(&client, way, if way == "revert" { "source" } else { "main" }).await;
            if let Some(at) = [("three-way", "theirs/c"), ("reset", changed)]
                .into_iter()
                .find_map(|(name, at)| (name == way).then_some(at))
            {
                node.write(&client, &on, at, "data").await;
            }
            if way == "three-way" {
                commit(&client, &on, "another").await.unwrap();
            }
            let (before, repository, branch, reference) =
                (paths(&client, way).await, lake(), on, reference("source"));
            let (parent_number, message, metadata) = (None, None, [].into());
            let result: Result<(), Error> = match way {
                "pick" => bo
                    .cherry_pick(CherryPick {
                        repository,
                        branch,
                        reference,
                        parent_number,
                        message,
                        metadata,
                        strategy: MergeStrategy::Refuse,
                        choices: Vec::new(),
                        allow_empty: false,
                    })
                    .await
                    .map(drop),
                "revert" => bo
                    .revert(Revert {
                        repository,
                        branch,
                        reference,
                        parent_number,
                        allow_empty: false,
                        message,
                        metadata,
                        strategy: MergeStrategy::Refuse,
                        choices: Vec::new(),
                    })
                    .await
                    .map(drop),
                "hard" => bo.hard_reset_branch(&repository, &branch, &reference).await.map(drop),
                "reset" => bo.reset_branch(&repository, &branch, ResetScope::All).await.map(drop),
                "move" => {
                    let (source, destination) = (prefix("mine/d/"), prefix(&format!("{changed}/")));
                    bo.move_directory(MoveDirectory {
                        repository,
                        branch,
                        source,
                        destination,
                        overwrite: false,
                    })
                    .await
                }
                _ => bo.merge(merge("source", way)).await.map(drop),
            };
            let is_refused = result.as_ref().is_err_and(|error| error.code() == Code::PermissionDenied);
            assert_eq!(is_refused, !is_allowed, "{way} of {changed}: {result:?}");
            assert_eq!(paths(&client, way).await != before, is_allowed, "{way} of {changed}");
        }
    }
}

#[tokio::test]
async fn pages_of_any_size_have_exactly_the_visible_paths() {
    let (node, client) = Node::with_lake().await;
    let names = ["a", "b/1", "m/a/1", "m/x/1", "m/x/2", "m/x/3/4", "m/y", "n", "y/1", "z"];
    for (index, name) in names.into_iter().enumerate() {
        node.write(&client, &main_branch(), name, "data").await;
        if index == 3 {
            commit(&client, &main_branch(), "half").await.unwrap();
        }
    }
    let bo = bo(&node, Grant::new("reader", "lake", "", "m/x/")).await;
    client
        .add_grant(AddGrant::new(Subject::User("bo".into()), Grant::new("reader", "lake", "main", "y/")))
        .await
        .unwrap();
    for (within, delimiter, expected) in
        [("", None, "m/x/1 m/x/2 m/x/3/4 y/1"), ("", Some("/"), "m/ y/"), ("m/", Some("/"), "m/x/")]
    {
        for size in 1..5 {
            let (delimiter, page_size) = (delimiter.map(str::to_owned), Some(size));
            let mut request = ListObjects {
                repository: lake(),
                reference: reference("main"),
                prefix: prefix(within),
                delimiter,
                after: None,
                page_size,
                page_token: None,
            };
            let mut found = Vec::new();
            loop {
                let page = bo.list_objects(request.clone()).await.unwrap();
                assert!(
                    page.next_page_token.is_none() || page.items.len() == size as usize,
                    "only the last page is short"
                );
                found.extend(page.items.into_iter().map(|item| match item {
                    ListItem::Object(object) => object.path.to_string(),
                    ListItem::CommonPrefix(prefix) => prefix.to_string(),
                }));
                request.page_token = page.next_page_token;
                if request.page_token.is_none() {
                    break;
                }
            }
            assert_eq!(found.join(" "), expected, "pages of {size}");
        }
    }
}

#[tokio::test]
async fn a_watch_ends_with_the_right_to_it() {
    let (node, client) = Node::with_lake().await;
    let grant = Grant::new("reader", "lake", "", "");
    let watch =
        Watch { repository: lake(), filter: None, from: WatchFrom::Latest, consumer: None, until_now: false };
    let mut events = bo(&node, grant.clone()).await.watch(watch);
    events.try_next().await.unwrap();
    client.remove_grant(RemoveGrant::new(Subject::User("bo".into()), grant)).await.unwrap();
    node.write(&client, &main_branch(), "secret", "data").await;
    assert_eq!(code(events.try_next().await), Code::PermissionDenied);
}

#[tokio::test]
async fn a_new_user_has_no_permissions() {
    let (node, client) = Node::with_lake().await;
    client.create_user("cy").await.unwrap();
    let made = client.create_access_key("cy").await.unwrap();
    let cy = node.client_as(&made.key.id, made.secret.expose());
    assert_eq!(code(cy.get_commit(&lake(), &reference("main")).await), Code::PermissionDenied);
    assert_eq!(code(cy.create_access_key("ada").await), Code::PermissionDenied);
}

#[tokio::test]
async fn another_node_refuses_to_manage_users_at_once() {
    let (node, admin) = (Node::start().await, Grant::new("admin", "", "", ""));
    let other = node.installation.start(Settings::default()).await;
    let bo = bo(&other, admin.clone()).await;
    bo.create_user("one").await.unwrap();
    node.client().remove_grant(RemoveGrant::new(Subject::User("bo".into()), admin)).await.unwrap();
    assert_eq!(code(bo.create_user("two").await), Code::PermissionDenied);
}

#[tokio::test]
async fn a_key_creates_none_that_lasts_longer() {
    let (node, end) = (Node::start().await, START.plus(Duration::from_secs(60)));
    let made =
        node.client().create_expiring_access_key(CreateExpiringAccessKey::new("ada", end)).await.unwrap();
    let client = node.client_as(&made.key.id, made.secret.expose());
    assert_eq!(client.create_access_key("ada").await.unwrap().key.expires_at, Some(end));
    let later = CreateExpiringAccessKey::new("ada", end.plus(Duration::from_secs(1)));
    assert_eq!(code(client.create_expiring_access_key(later).await), Code::InvalidArgument);
}

#[tokio::test]
async fn a_ref_is_not_pinned_for_a_user_who_would_see_less_of_its_commit() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, Grant::new("reader", "lake", "", "open/")).await;
    let main = reference("main");
    assert_ne!(bo.pin(&lake(), &main, &prefix("")).await.unwrap(), main);
    let on_main = Grant::new("reader", "lake", "main", "");
    client.add_grant(AddGrant::new(Subject::User("bo".into()), on_main)).await.unwrap();
    assert_eq!(bo.pin(&lake(), &main, &prefix("")).await.unwrap(), main);
}
