use braid_client::{
    AddGrant, AttachPolicy, Client, ClientConfig, CreateGroup, CreatePolicy, CreateToken,
    CreateUserWithGrants, Credentials, DeleteRepository, Grant, ListAccessKeys, ListRepositoryGrants,
    ListTokens, ListUsers, RemoveGrant, ResumeUser, RevokeAllTokens, RevokeToken, SignOut, Subject,
    SuspendUser, TemporaryCredentials, Warnings, Watch,
};
use braid_metadata::{AccessRequests, Settings, convert_access};
use braid_types::{Code, WatchFrom};
use futures::TryStreamExt;

use super::contract::statement;
use super::rights::bo;
use super::support::*;

fn user(name: &str) -> Subject {
    Subject::User(name.to_owned())
}

fn role(name: &str, repository: &str) -> Grant {
    Grant::new(name, repository, "", "")
}

/// Returns a reader's token, and a client with it.
async fn job(node: &Node, maker: &Client) -> (TemporaryCredentials, Client) {
    let made = maker.create_token(CreateToken::new(role("reader", "lake"), None)).await.unwrap();
    let credentials = Some(Credentials::token(made.token.expose()).unwrap());
    let client = node.connect(&ClientConfig { credentials, ..node.config() });
    (made, client)
}

async fn deny(client: &Client, name: &str, action: &str, resource: &str) {
    let document = serde_json::json!({"statement": [statement("deny", &[action], resource)]});
    client.create_policy(CreatePolicy::new("deny", document.to_string())).await.unwrap();
    client.attach_policy(AttachPolicy::new(user(name), "deny")).await.unwrap();
}

#[tokio::test]
async fn users_have_keys_that_work_until_they_are_deleted() {
    let node = Node::start().await;
    let client = node.client();
    client.create_user("grace").await.unwrap();
    assert_eq!(code(client.create_user("grace").await), Code::UserExists);
    assert_eq!(code(client.create_user("").await), Code::InvalidName);
    let users = client.list_users(ListUsers { after: "ada".into(), ..ListUsers::default() }).await.unwrap();
    assert_eq!((users.users[0].name.as_str(), users.users.len(), users.more), ("grace", 1, false));

    let made = client.create_access_key("grace").await.unwrap();
    assert_eq!(client.get_access_key("grace", &made.key.id).await.unwrap(), made.key);
    let list = ListAccessKeys { user: "grace".into(), ..ListAccessKeys::default() };
    let keys = client.list_access_keys(list).await.unwrap().keys;
    assert_eq!((keys.len(), &keys[0]), (1, &made.key));
    let grace = node.client_as(&made.key.id, made.secret.expose());
    assert_eq!(grace.who_am_i().await.unwrap().user, "grace");
    assert_eq!(code(client.delete_access_key("ada", &made.key.id).await), Code::KeyNotFound);
    client.delete_access_key("grace", &made.key.id).await.unwrap();
    assert_eq!(code(grace.who_am_i().await), Code::Unauthenticated);

    client.delete_user("grace").await.unwrap();
    assert_eq!(code(client.get_user("grace").await), Code::UserNotFound);
    assert_eq!(code(client.create_access_key("grace").await), Code::UserNotFound);
}

#[tokio::test]
async fn a_call_within_the_process_is_made_for_whom_it_says() {
    let installation = Installation::new();
    let metadata = metadata(&installation, Settings::default()).await;
    let (random, clock) = (installation.random.clone(), installation.clock.clone());
    let client = Client::over(metadata.in_process(), &ClientConfig::new(""), random, clock).unwrap();
    assert_eq!(code(client.who_am_i().await), Code::Unauthenticated, "nobody is nobody");
    let acting = client.with_extension(ada());
    assert_eq!(acting.who_am_i().await.unwrap().user, "ada");
    create_lake(&acting).await;
    assert_eq!(commit(&acting, &main_branch(), "m").await.unwrap_err().code(), Code::NothingToCommit);
    let first = acting.get_commit(&lake(), &reference("main")).await.unwrap();
    assert_eq!(first.commit.committer, "ada");
    assert_eq!(code(client.who_am_i().await), Code::Unauthenticated, "the other client is as it was");
}

#[tokio::test]
async fn nobody_can_say_so_over_a_connection() {
    let node = Node::start().await;
    let client = node.connect(&node.config()).with_extension(ada());
    assert_eq!(code(client.who_am_i().await), Code::Unauthenticated);
}

#[tokio::test]
async fn a_watch_ends_when_its_access_key_is_deleted() {
    let (node, client) = Node::with_lake().await;
    client
        .create_user_with_grants(CreateUserWithGrants::new("grace", vec![role("reader", "lake")]))
        .await
        .unwrap();
    let made = client.create_access_key("grace").await.unwrap();
    let watch =
        Watch { repository: lake(), filter: None, from: WatchFrom::Latest, consumer: None, until_now: false };
    let mut events = node.client_as(&made.key.id, made.secret.expose()).watch(watch);
    events.try_next().await.unwrap();

    client.delete_access_key("grace", &made.key.id).await.unwrap();
    node.write(&client, &main_branch(), "secret", "data").await;
    assert_eq!(code(events.try_next().await), Code::Unauthenticated);
}

#[tokio::test]
async fn a_watch_ends_when_its_token_is_revoked_or_its_user_suspended() {
    for way in 0..4 {
        let (node, client) = Node::with_lake().await;
        let bo = bo(&node, role("reader", "lake")).await;
        let (made, job) = job(&node, &bo).await;
        let watch = Watch {
            repository: lake(),
            filter: None,
            from: WatchFrom::Latest,
            consumer: None,
            until_now: false,
        };
        let mut events = job.watch(watch);
        events.try_next().await.unwrap();
        match way {
            0 => bo.revoke_token(RevokeToken::new("", made.id)).await.unwrap(),
            1 => client.revoke_all_tokens(RevokeAllTokens::new("bo")).await.unwrap(),
            2 => assert!(node.connect(&node.config()).sign_out(SignOut::new(made.token)).await.unwrap()),
            _ => client.suspend_user(SuspendUser::new("bo")).await.unwrap(),
        }
        node.write(&client, &main_branch(), "secret", "data").await;
        assert_eq!(code(events.try_next().await), Code::Unauthenticated, "{way}");
        assert_eq!(bo.who_am_i().await.is_ok(), way < 3);
        client.resume_user(ResumeUser::new("bo")).await.unwrap();
        assert!(bo.list_tokens(ListTokens::default()).await.unwrap().tokens.is_empty(), "{way}");
    }
}

#[tokio::test]
async fn tokens_are_managed_by_their_user_and_administrators_but_not_by_a_job() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, role("admin", "lake")).await;
    let ((of_ada, _), (of_bo, job)) = (job(&node, &client).await, job(&node, &bo).await);
    let request = ListTokens { user: "bo".into(), ..ListTokens::default() };
    let listed = client.list_tokens(request).await.unwrap().tokens;
    assert_eq!((listed.len(), &listed[0].id), (1, &of_bo.id));
    assert_eq!(listed[0].scopes, [role("reader", "lake")]);
    assert_eq!(code(bo.revoke_token(RevokeToken::new("ada", &of_ada.id)).await), Code::PermissionDenied);
    assert_eq!(code(bo.revoke_token(RevokeToken::new("", &of_ada.id)).await), Code::KeyNotFound);
    assert_eq!(code(job.list_tokens(ListTokens::default()).await), Code::PermissionDenied);
    assert_eq!(code(job.revoke_all_tokens(RevokeAllTokens::new("")).await), Code::PermissionDenied);
}

#[tokio::test]
async fn the_admin_of_a_repository_changes_grants_there_and_nothing_beyond() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, role("admin", "lak?")).await;
    let grants = vec![role("reader", "other"), role("reader", "*")];
    client.create_user_with_grants(CreateUserWithGrants::new("cy", grants)).await.unwrap();
    for subject in [user("cy"), Subject::Group("Viewers".into())] {
        bo.add_grant(AddGrant::new(subject, role("writer", "lake"))).await.unwrap();
    }
    for beyond in [role("reader", "other"), role("reader", "*"), role("reader", "lak?"), role("admin", "")] {
        let added = bo.add_grant(AddGrant::new(user("cy"), beyond.clone())).await;
        let removed = bo.remove_grant(RemoveGrant::new(user("cy"), beyond)).await;
        assert_eq!([code(added), code(removed)], [Code::PermissionDenied; 2]);
    }
    // A role takes nothing away from an administrator.
    bo.add_grant(AddGrant::new(user("ada"), role("reader", "lake"))).await.unwrap();
    client.remove_grant(RemoveGrant::new(user("ada"), role("reader", "lake"))).await.unwrap();

    bo.remove_grant(RemoveGrant::new(user("cy"), role("writer", "lake"))).await.unwrap();
    let listed: Vec<_> =
        bo.list_repository_grants(ListRepositoryGrants::new(lake())).try_collect().await.unwrap();
    let listed: Vec<_> =
        listed.iter().map(|one| (one.subject.name(), one.grant.repository.as_str())).collect();
    assert_eq!(listed, [("Viewers", "lake"), ("bo", "lak?"), ("cy", "*")]);
    assert_eq!(code(bo.list_grants().try_next().await), Code::PermissionDenied);
    let mut elsewhere = bo.list_repository_grants(ListRepositoryGrants::new(repository("other")));
    assert_eq!(code(elsewhere.try_next().await), Code::PermissionDenied);
}

#[tokio::test]
async fn a_role_from_the_admin_of_a_repository_lets_nobody_create_keys() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, role("admin", "lake")).await;
    client.create_user_with_grants(CreateUserWithGrants::new("cy", Vec::new())).await.unwrap();
    let key = client.create_access_key("cy").await.unwrap();
    let cy = node.client_as(&key.key.id, key.secret.expose());
    // The grant of an administrator of the installation replaces the other, but not the reverse.
    for (giver, may_create) in [(&bo, false), (&client, true), (&bo, true)] {
        giver.add_grant(AddGrant::new(user("cy"), role("reader", "lake"))).await.unwrap();
        cy.get_repository(&lake()).await.unwrap();
        assert_eq!(cy.create_access_key("cy").await.is_ok(), may_create);
    }
}

#[tokio::test]
async fn no_deny_is_got_round_by_the_admin_of_a_repository() {
    for (action, resource, is_part_given) in [
        ("fs:ReadObject", "arn:lakefs:fs:::repository/lake/object/hr/*", true),
        ("auth:AttachPolicy", "arn:lakefs:auth:::user/cy", false),
    ] {
        let (node, client) = Node::with_lake().await;
        let bo = bo(&node, role("admin", "lake")).await;
        client.create_user_with_grants(CreateUserWithGrants::new("cy", Vec::new())).await.unwrap();
        deny(&client, "bo", action, resource).await;
        let give = |path: &'static str| {
            bo.add_grant(AddGrant::new(user("cy"), Grant::new("reader", "lake", "", path)))
        };
        assert_eq!(code(give("").await), Code::PermissionDenied, "{action}");
        assert_eq!(give("ml/").await.is_ok(), is_part_given, "{action}");
    }
}

#[tokio::test]
async fn a_grant_that_gives_nothing_is_refused_or_warned_of() {
    let (node, warnings) = (Node::start().await, Warnings::default());
    let client = node.client().collecting_warnings(&warnings);
    bo(&node, role("reader", "*")).await;
    for path in ["ml/*", "/ml/"] {
        let grant = Grant::new("reader", "lake", "", path);
        let codes = [
            code(client.add_grant(AddGrant::new(user("bo"), grant.clone())).await),
            code(client.create_user_with_grants(CreateUserWithGrants::new("cy", vec![grant.clone()])).await),
            code(client.create_token(CreateToken::new(grant, None)).await),
        ];
        assert_eq!(codes, [Code::InvalidArgument; 3], "{path}");
    }
    create_lake(&client).await;
    client.add_grant(AddGrant::new(user("bo"), role("writer", "lake"))).await.unwrap();
    assert!(warnings.take().is_empty());
    client.add_grant(AddGrant::new(user("bo"), role("writer", "laek"))).await.unwrap();
    assert!(warnings.take().concat().contains("there is no repository 'laek'"));
    for (pattern, is_warned_of) in [("la*", false), ("*ke", false), ("le*", true), ("la*x", true)] {
        client.add_grant(AddGrant::new(user("bo"), role("reader", pattern))).await.unwrap();
        assert_eq!(warnings.take().concat().contains("no repository matches"), is_warned_of, "{pattern}");
    }
}

#[tokio::test]
async fn the_roles_on_a_repository_end_with_it_and_patterns_stay() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, role("admin", "lake")).await;
    let group = Subject::Group("Viewers".to_owned());
    for repository in ["lake", "la*", "lakes"] {
        client.add_grant(AddGrant::new(group.clone(), role("reader", repository))).await.unwrap();
    }
    let read = async || bo.get_commit(&lake(), &reference("main")).await;
    read().await.unwrap();

    bo.delete_repository(DeleteRepository::new(lake())).await.unwrap();
    create_lake(&client).await;
    assert_eq!(code(read().await), Code::PermissionDenied);
    let left: Vec<_> =
        client.list_grants().map_ok(|given| given.grant.repository).try_collect().await.unwrap();
    assert_eq!(left, ["la*", "lakes", ""]);
    client.add_grant(AddGrant::new(user("bo"), role("reader", "lake"))).await.unwrap();
    read().await.unwrap();
}

#[tokio::test]
async fn the_tokens_on_a_repository_and_the_group_of_its_hooks_end_with_it() {
    let (node, client) = Node::with_lake().await;
    let (_, job) = job(&node, &client).await;
    let wide = client.create_token(CreateToken::new(role("reader", "la*"), None)).await.unwrap();
    let credentials = Some(Credentials::token(wide.token.expose()).unwrap());
    let wide = node.connect(&ClientConfig { credentials, ..node.config() });
    for group in ["hooks:lake", "hooks:lakes"] {
        client.create_group(CreateGroup::new(group, "")).await.unwrap();
    }
    job.get_repository(&lake()).await.unwrap();

    client.delete_repository(DeleteRepository::new(lake())).await.unwrap();
    create_lake(&client).await;
    assert_eq!(code(job.get_repository(&lake()).await), Code::Unauthenticated);
    wide.get_repository(&lake()).await.unwrap();
    client.create_group(CreateGroup::new("hooks:lake", "")).await.unwrap();
    client.create_group(CreateGroup::new("hooks:lakes", "")).await.unwrap_err();
}

#[tokio::test]
async fn an_upgrade_names_what_it_changes_in_permissions() {
    let metadata = metadata(&Installation::new(), Settings::default()).await;
    let (service, said) = (metadata.service(), parking_lot::Mutex::new(Vec::new()));
    let caller = braid_metadata::Caller::new(ada());
    let grants = [("gone", ""), ("*", "team1"), ("*", "team2/")];
    let grants = grants.map(|(repository, path)| Grant::new("reader", repository, "", path));
    service.create_user_with_grants(&caller, CreateUserWithGrants::new("bo", grants.to_vec())).await.unwrap();
    service.create_group(&caller, CreateGroup::new("hooks:gone", "")).await.unwrap();

    convert_access(&service, &|sentence| said.lock().push(sentence)).await.unwrap();
    let said = said.into_inner();
    assert!(
        said.len() == 3
            && said[2].starts_with("deleted the group 'hooks:gone'")
            && said[0].starts_with("revoked the role reader on 'gone'")
            && said[1].contains("'team1/'"),
        "{said:?}"
    );
    let access = service.get_access(&caller, braid_client::GetAccess::new(user("bo"), false)).await.unwrap();
    assert_eq!(access.grants, grants[1..]);
}
