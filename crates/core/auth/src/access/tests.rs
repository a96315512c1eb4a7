use std::time::Duration;

use braid_policy::Document;
use braid_types::Clock;

use super::AccessChange::*;
use super::*;
use crate::Freshness;
use crate::tests::{Installation, on_lake, owner, reads, reason};

fn user(name: &str) -> Subject {
    Subject::User(name.to_owned())
}

fn deny(action: &str) -> Document {
    Document::parse(&format!(
        r#"{{"statement": [{{"effect": "deny", "action": ["{action}"], "resource": "*"}}]}}"#
    ))
    .unwrap()
}

async fn apply<const N: usize>(keys: &Keys, changes: [AccessChange; N]) {
    for change in changes {
        keys.change_access(&change).await.unwrap();
    }
}

#[tokio::test]
async fn a_user_has_only_what_a_grant_a_policy_or_a_group_gives() {
    let (role, policy, group) =
        (on_lake("reader", "", ""), || "FSReadAll".to_owned(), || "Viewers".to_owned());
    for (give, take) in [
        (Grant(user("ada"), role.clone()), Revoke(user("ada"), role)),
        (Attach(user("ada"), policy()), Detach(user("ada"), policy())),
        (AddMember(group(), "ada".into()), RemoveMember(group(), "ada".into())),
    ] {
        let (_, keys, key) = Installation::with_users().await;
        keys.demote("ada").await;
        keys.change_access(&take).await.unwrap_err();
        assert!(!reads(&owner(&keys, &key).await.unwrap()));
        apply(&keys, [give]).await;
        let ada = owner(&keys, &key).await.unwrap();
        assert!(reads(&ada) && !ada.rights.is_full());
        apply(&keys, [take]).await;
        assert!(!reads(&owner(&keys, &key).await.unwrap()));
    }
}

#[tokio::test]
async fn another_node_follows_within_ten_seconds_and_at_once_if_it_asks() {
    let (installation, keys, key) = Installation::with_users().await;
    keys.demote("ada").await;
    apply(&keys, [AddMember("Viewers".into(), "ada".into()), CreatePolicy("p".into(), deny("fs:ListTags"))])
        .await;
    apply(&keys, [Attach(Subject::Group("Viewers".into()), "p".into())]).await;
    let (slow, asking) = (installation.open().await.unwrap(), installation.open().await.unwrap());
    let (_, ada) = (owner(&slow, &key).await.unwrap(), owner(&asking, &key).await.unwrap());
    apply(&keys, [UpdatePolicy("p".into(), deny("fs:ReadObject"))]).await;
    assert!(reads(&ada) && !reads(&asking.refresh(&ada, Freshness::Latest).await.unwrap()));
    assert!(reads(&owner(&slow, &key).await.unwrap()), "it does not read the store for each request");
    installation.clock.advance(Duration::from_secs(10));
    assert!(!reads(&owner(&slow, &key).await.unwrap()));
    keys.delete_key("ada", &key.id).await.unwrap();
    asking.refresh(&ada, Freshness::Latest).await.unwrap_err();
}

#[tokio::test]
async fn what_is_created_under_a_former_name_inherits_nothing() {
    let (_, keys, key) = Installation::with_users().await;
    keys.demote("ada").await;
    let (group, create) = (Subject::Group("g".into()), CreateGroup("g".into(), String::new()));
    let policy = CreatePolicy("p".into(), deny("fs:ListTags"));
    apply(
        &keys,
        [
            create.clone(),
            policy.clone(),
            AddMember("g".into(), "ada".into()),
            Attach(user("ada"), "p".into()),
        ],
    )
    .await;
    apply(
        &keys,
        [
            DeleteGroup("g".into()),
            DeletePolicy("p".into()),
            create,
            policy,
            Grant(group, on_lake("reader", "", "")),
        ],
    )
    .await;
    assert_eq!(Access { id: 0, ..keys.access(&user("ada"), true).await.unwrap() }, Access::default());

    apply(&keys, [AddMember("g".into(), "ada".into())]).await;
    let ada = owner(&keys, &key).await.unwrap();
    let session = keys.begin_session(&ada);
    keys.delete_user("ada").await.unwrap();
    keys.create_user("ada", &[]).await.unwrap();
    assert_eq!(Access { id: 0, ..keys.access(&user("ada"), true).await.unwrap() }, Access::default());
    assert!(keys.members("g", Span { limit: 9, ..Span::default() }).await.unwrap().items.is_empty());
    assert!(owner(&keys, &key).await.is_err() && keys.bearer(&session.token).await.is_err());
    keys.author(&ada.author().unwrap()).await.unwrap_err();
}

#[tokio::test]
async fn the_last_administrator_cannot_be_removed_in_any_way() {
    let (installation, keys, key) = Installation::with_users().await;
    keys.demote("ada").await;
    let admins = || Subject::Group("Admins".into());
    apply(&keys, [AddMember("Admins".into(), "ada".into()), CreatePolicy("p".into(), deny("fs:ListTags"))])
        .await;
    apply(&keys, [Attach(admins(), "p".into()), CreatePolicy("q".into(), deny("auth:CreateUser"))]).await;
    keys.delete_user("root").await.unwrap();
    keys.create_key_of("ada", Some(installation.clock.now().plus(Duration::from_secs(60)))).await.unwrap();
    let last = Some(Reason::LastAdministrator);
    for change in [
        RemoveMember("Admins".into(), "ada".into()),
        Detach(admins(), "AuthFullAccess".into()),
        Attach(user("ada"), "q".into()),
        UpdatePolicy("p".into(), deny("auth:*")),
    ] {
        assert_eq!(reason(keys.change_access(&change).await), last, "{change:?}");
    }
    assert_eq!(
        [reason(keys.delete_user("ada").await), reason(keys.delete_key("ada", &key.id).await)],
        [last; 2]
    );
    keys.change_access(&DeleteGroup("Admins".into())).await.unwrap_err();
    assert!(owner(&keys, &key).await.unwrap().rights.can_administer());
}

#[tokio::test]
async fn two_administrators_cannot_remove_each_other() {
    let (installation, one, _) = Installation::with_users().await;
    let other = installation.open().await.unwrap();
    let (first, second) = tokio::join!(one.delete_user("ada"), other.delete_user("root"));
    assert!(first.is_ok() != second.is_ok(), "{first:?}, {second:?}");
}

#[tokio::test]
async fn failed_attempts_are_limited_by_address_whether_the_key_exists_or_not() {
    let (installation, keys, key) = Installation::with_users().await;
    let address = Some([192, 0, 2, 1].into());
    for id in [&key.id, "AKIAJ00000000000000Q"] {
        for _ in 0..100 {
            assert_eq!(
                keys.authenticate(id, "guess", address).await.unwrap_err(),
                AuthError::Unauthenticated
            );
        }
        assert_eq!(
            reason(keys.authenticate(id, key.secret.expose(), address).await),
            Some(Reason::TooManyAttempts)
        );
    }
    owner(&keys, &key).await.unwrap();
    installation.clock.advance(Duration::from_secs(60));
    keys.authenticate(&key.id, key.secret.expose(), address).await.unwrap();
}

#[tokio::test]
async fn a_key_ends_at_its_date_and_other_nodes_learn_its_last_use() {
    let (installation, keys, _) = Installation::with_users().await;
    let (now, other) = (installation.clock.now(), installation.open().await.unwrap());
    let key = keys.create_key_of("ada", Some(now.plus(Duration::from_secs(5)))).await.unwrap();
    assert_eq!(other.key_of("ada", &key.id).await.unwrap().last_used, None);
    let session = keys.begin_session(&owner(&keys, &key).await.unwrap());
    keys.save_last_uses().await.unwrap();
    assert_eq!(other.key_of("ada", &key.id).await.unwrap().last_used, Some(now));
    installation.clock.advance(Duration::from_secs(5));
    for refused in
        [owner(&keys, &key).await, keys.signer(&key.id, None).await, keys.bearer(&session.token).await]
    {
        assert_eq!(reason(refused), Some(Reason::CredentialsExpired));
    }
}

#[tokio::test]
async fn the_grants_on_a_repository_are_read_again_only_after_a_change_or_a_while() {
    let (installation, keys, _) = Installation::with_users().await;
    let (other, role) = (installation.open().await.unwrap(), on_lake("reader", "", ""));
    let count = async |name: &str| other.grants_on(&name.parse().unwrap()).await.unwrap().len();
    assert_eq!(count("lake").await, 0);
    apply(&keys, [Grant(user("ada"), role.clone())]).await;
    assert_eq!((count("lake").await, count("pond").await), (1, 0));
    keys.create_user("bo", &[role]).await.unwrap();
    assert_eq!(count("lake").await, 2);

    // This is how an older release creates a user.
    let mut txn = keys.reads().await.unwrap();
    txn.put(record::user("cy"), installation.get(&record::user("bo")).await);
    assert!(matches!(txn.commit().await, braid_kv::Outcome::Committed(_)));
    assert_eq!(count("lake").await, 2);
    installation.clock.advance(crate::cache::GRANTS_TIME_TO_LIVE);
    assert_eq!(count("lake").await, 3);
}
