use braid_kv::{Mode, Outcome};

use super::*;
use crate::tests::{Installation, on_lake, reads, reason, sign_in, token};
use crate::{AccessChange, Binding, Span, Subject, Upgraded};

const FIRST: &str = "https://first";
const SECOND: &str = "https://second";

/// Returns an installation with the group `ml`, whose members read.
async fn with_group() -> (Installation, Keys) {
    let (fixture, keys, _) = Installation::with_users().await;
    keys.change_access(&AccessChange::CreateGroup("ml".into(), String::new())).await.unwrap();
    let grant = AccessChange::Grant(Subject::Group("ml".into()), on_lake("reader", "", ""));
    keys.change_access(&grant).await.unwrap();
    (fixture, keys)
}

async fn with_issuers() -> (Installation, Keys) {
    let (fixture, keys) = with_group().await;
    assert_eq!(keys.prepare_issuers(FIRST).await.unwrap(), Upgraded::default());
    (fixture, keys)
}

fn binding(issuer: &str, claim: &str) -> Binding {
    Binding { issuer: issuer.to_owned(), claim: claim.to_owned() }
}

fn certificate(name: &str, holder: &str) -> ExternalUser {
    ExternalUser { identity: ExternalIdentity::Certificate(holder.to_owned()), ..token(name, "", "", &[]) }
}

async fn name_of(keys: &Keys, user: ExternalUser) -> String {
    keys.sign_in(user, Freshness::Cached).await.unwrap().principal.user
}

async fn groups_of(keys: &Keys, user: &str) -> Vec<String> {
    let access = keys.access(&Subject::User(user.to_owned()), false).await.unwrap();
    access.groups.into_iter().map(|group| group.name).collect()
}

/// Signs in the one user of an issuer, who is named like it. Returns its groups.
async fn claim(keys: &Keys, issuer: &str, claims: &[&str]) -> Vec<String> {
    sign_in(keys, token(issuer, issuer, "1", claims)).await.unwrap();
    groups_of(keys, issuer).await
}

/// Writes what a sign-in at release c70d8e5 does: the user, its memberships, and a revision with the fields known there.
async fn sign_in_at_older_version(
    fixture: &Installation,
    keys: &Keys,
    name: &str,
    origin: &str,
    groups: &[&str],
) {
    let mut txn = fixture.kv.begin(Mode::Optimistic).await.unwrap();
    let before = keys.new_user(StoredRights::default());
    let mut user = before.clone();
    origin.clone_into(&mut user.origin);
    for name in groups {
        let group = crate::access::load::<record::StoredGroup>(&*txn, name).await.unwrap();
        user.groups.push(Link { is_claimed: true, ..Link::new(name, group.id) });
    }
    save_user(&mut *txn, name, &before, &user);
    let known = StoredRevision::decode_value(txn.get(record::REVISION).await.unwrap().as_deref()).unwrap();
    let revision = StoredRevision { number: known.number + 1, is_indexed: false, ..known };
    txn.put(record::REVISION.into(), record::encode(&revision));
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
}

#[tokio::test]
async fn an_external_user_begins_with_nothing_and_has_the_groups_of_its_last_sign_in() {
    let (_, keys) = with_issuers().await;
    let with = async |claims: &[&str]| {
        keys.sign_in(token("id:bo", FIRST, "1", claims), Freshness::Latest).await.unwrap()
    };
    assert!(!reads(&with(&["unknown"]).await.principal));
    let joined = with(&["/ml"]).await;
    assert!(reads(&joined.principal));
    assert_eq!(joined.changes, [MembershipChange { group: "ml".into(), claims: vec!["/ml".into()] }]);
    assert!(with(&["ml"]).await.changes.is_empty());
    assert_eq!(with(&[]).await.changes, [MembershipChange { group: "ml".into(), claims: Vec::new() }]);
    assert!(!reads(&keys.refresh(&joined.principal, Freshness::Cached).await.unwrap()));
}

#[tokio::test]
async fn an_identity_keeps_its_first_name_and_nobody_else_gets_it() {
    let (fixture, keys) = with_issuers().await;
    let other = fixture.open().await.unwrap();
    let (one, two) = tokio::join!(
        name_of(&keys, token("id:bo", FIRST, "1", &[])),
        name_of(&other, token("id:Bo", FIRST, "1", &[]))
    );
    assert_eq!(one, two);
    assert_eq!(name_of(&keys, token("id:robert", FIRST, "1", &[])).await, one);
    for (name, issuer, subject, said) in [
        (one.as_str(), FIRST, "2", "braid user unbind"),
        (one.as_str(), SECOND, "1", "braid user unbind"),
        ("ada", FIRST, "3", "access keys"),
    ] {
        let error = Error::from(sign_in(&keys, token(name, issuer, subject, &[])).await.unwrap_err());
        assert!(error.reason() == Some(Reason::TokenRefused) && error.message().contains(said), "{error}");
    }
    keys.delete_user(&one).await.unwrap();
    assert_eq!(name_of(&keys, token("id:robert", FIRST, "1", &[])).await, "id:robert");
}

#[tokio::test]
async fn without_a_binding_only_the_first_issuer_reaches_groups_and_only_ordinary_ones() {
    let (_, keys) = with_issuers().await;
    keys.prepare_issuers(SECOND).await.unwrap();
    let all = ["ml", "Admins", "/Admins", "Developers", "/teams/ml"];
    assert_eq!(claim(&keys, FIRST, &all).await, ["ml"]);
    assert!(claim(&keys, SECOND, &all).await.is_empty());

    keys.bind_group("ml", &binding(SECOND, "/teams/ml")).await.unwrap();
    keys.bind_group("Admins", &binding(FIRST, "Admins")).await.unwrap();
    assert_eq!(keys.bindings("ml").await.unwrap(), [binding(FIRST, "ml"), binding(SECOND, "/teams/ml")]);
    assert_eq!(claim(&keys, FIRST, &all).await, ["Admins", "ml"]);
    assert_eq!(claim(&keys, SECOND, &all).await, ["ml"]);
    assert!(claim(&keys, FIRST, &["/Admins", "/teams/ml"]).await.is_empty());

    keys.change_access(&AccessChange::DeleteGroup("ml".into())).await.unwrap();
    keys.change_access(&AccessChange::CreateGroup("ml".into(), String::new())).await.unwrap();
    assert!(claim(&keys, SECOND, &all).await.is_empty());
}

#[tokio::test]
async fn unbinding_ends_at_once_the_memberships_that_nothing_else_gives() {
    let (_, keys) = with_issuers().await;
    keys.bind_group("ml", &binding(FIRST, "other")).await.unwrap();
    let bo = sign_in(&keys, token("bo", FIRST, "bo", &["/ml"])).await.unwrap();
    for (name, claims) in [("cy", &["ml", "other"][..]), ("di", &["ml"][..])] {
        sign_in(&keys, token(name, FIRST, name, claims)).await.unwrap();
    }
    keys.change_access(&AccessChange::AddMember("ml".into(), "di".into())).await.unwrap();

    assert_eq!(keys.unbind_group("ml", &binding(FIRST, "ml")).await.unwrap(), ["bo"]);
    assert!(reads(&bo) && !reads(&keys.refresh(&bo, Freshness::Cached).await.unwrap()));
    assert!(!reads(&sign_in(&keys, token("bo", FIRST, "bo", &["ml"])).await.unwrap()));
    assert_eq!(keys.unbind_group("ml", &binding(FIRST, "other")).await.unwrap(), ["cy"]);
    let members = keys.members("ml", Span { limit: 9, ..Span::default() }).await.unwrap().items;
    assert!(members.len() == 1 && members[0].name == "di");
    let again = keys.unbind_group("ml", &binding(FIRST, "other")).await.unwrap_err();
    assert_eq!(Error::from(again).code(), Code::SettingNotFound);
}

#[tokio::test]
async fn the_last_administrator_keeps_its_binding_and_its_identity() {
    let (_, keys) = with_issuers().await;
    keys.bind_group("Admins", &binding(FIRST, "ops")).await.unwrap();
    claim(&keys, FIRST, &["ops"]).await;
    for name in ["root", "ada"] {
        keys.delete_user(name).await.unwrap();
    }
    let last = Some(Reason::LastAdministrator);
    assert_eq!(reason(keys.unbind_group("Admins", &binding(FIRST, "ops")).await), last);
    assert_eq!(reason(keys.unbind_user(FIRST).await), last);
}

#[tokio::test]
async fn a_token_that_comes_with_every_request_follows_bindings_and_yields_to_a_newer_one() {
    let (_, keys) = with_issuers().await;
    let is_reader = async |seconds: i64, claims: &[&str]| {
        let mut user = token("bo", FIRST, "1", claims);
        if let ExternalIdentity::Token { issued, .. } = &mut user.identity {
            *issued = Some(Time::from_seconds(seconds));
        }
        reads(&keys.sign_in(user, Freshness::Cached).await.unwrap().principal)
    };
    for _ in 0..3 {
        assert!(!is_reader(10, &["team"]).await);
    }
    keys.bind_group("ml", &binding(FIRST, "team")).await.unwrap();
    assert!(is_reader(10, &["team"]).await);
    assert!(!is_reader(20, &[]).await);
    assert!(!is_reader(10, &["team"]).await);
    assert!(is_reader(30, &["team"]).await);
}

#[tokio::test]
async fn the_upgrade_binds_what_is_in_use_once() {
    let (fixture, keys) = with_group().await;
    keys.change_access(&AccessChange::CreateGroup("gone".into(), String::new())).await.unwrap();
    sign_in_at_older_version(&fixture, &keys, FIRST, "https://first 1", &["Admins", "ml"]).await;
    sign_in_at_older_version(&fixture, &keys, SECOND, "https://second 1", &["gone", "ml"]).await;
    sign_in_at_older_version(&fixture, &keys, "away", "https://first 2", &["Admins"]).await;
    keys.change_access(&AccessChange::DeleteGroup("gone".into())).await.unwrap();

    let other = fixture.open().await.unwrap();
    let (one, two) = tokio::join!(keys.prepare_issuers(FIRST), other.prepare_issuers(FIRST));
    let expected = [("Admins", FIRST), ("ml", FIRST), ("ml", SECOND)];
    let expected = expected.map(|(group, issuer)| (group.to_owned(), binding(issuer, group)));
    assert_eq!([one.unwrap().bindings, two.unwrap().bindings].concat(), expected);
    let all = ["/Admins", "Developers", "ml"];
    assert_eq!(claim(&keys, FIRST, &all).await, ["Admins", "ml"]);
    assert_eq!(claim(&keys, SECOND, &all).await, ["ml"]);

    assert_eq!(keys.unbind_group("Admins", &binding(FIRST, "Admins")).await.unwrap(), ["away", FIRST]);
    assert_eq!(other.prepare_issuers(FIRST).await.unwrap(), Upgraded::default());
    assert_eq!(claim(&keys, FIRST, &all).await, ["ml"]);
}

#[tokio::test]
async fn users_that_were_stored_without_an_index_are_found_too() {
    let (fixture, keys) = with_issuers().await;
    for subject in ["1", "2", "3", "4", "5"] {
        sign_in_at_older_version(&fixture, &keys, subject, &format!("{FIRST} {subject}"), &[]).await;
    }
    for subject in ["5", "4", "3", "2", "1"] {
        assert_eq!(name_of(&keys, token("renamed", FIRST, subject, &[])).await, subject);
    }
}

#[tokio::test]
async fn of_two_users_of_one_identity_the_next_sign_in_keeps_the_one_that_it_names() {
    let (fixture, keys) = with_group().await;
    for name in ["id:new", "id:old"] {
        sign_in_at_older_version(&fixture, &keys, name, "https://first 1", &[]).await;
    }
    assert_eq!(keys.prepare_issuers(FIRST).await.unwrap().duplicates, [["id:new", "id:old"]]);
    let named = |name: &str| token(name, FIRST, "1", &[]);
    assert!(sign_in(&keys, named("id:third")).await.unwrap_err().to_string().contains("'id:new', 'id:old'"));
    for name in ["id:old", "id:new", "id:third"] {
        assert_eq!(sign_in(&keys, named(name)).await.unwrap().user, "id:old");
    }
    keys.rebind_user("id:new", "id:old").await.unwrap();
    assert_eq!(sign_in(&keys, named("id:old")).await.unwrap().user, "id:new");
}

#[tokio::test]
async fn a_certificate_user_is_bound_at_its_next_sign_in_until_it_is_unbound() {
    let (fixture, keys) = with_group().await;
    sign_in_at_older_version(&fixture, &keys, "cert:job", record::CERTIFICATE, &[]).await;
    keys.change_access(&AccessChange::AddMember("ml".into(), "cert:job".into())).await.unwrap();
    keys.create_key_of("cert:job", None).await.unwrap();
    let with = async |holder: &str| keys.sign_in(certificate("cert:job", holder), Freshness::Cached).await;
    assert!(reads(&with("of one CA").await.unwrap().principal));
    assert_eq!(reason(with("of another").await), Some(Reason::CertificateRefused));

    keys.unbind_user("cert:job").await.unwrap();
    assert!(reads(&with("of another").await.unwrap().principal));
    assert_eq!(reason(with("of one CA").await), Some(Reason::CertificateRefused));
    keys.unbind_user("ada").await.unwrap_err();
}

#[tokio::test]
async fn a_user_takes_over_the_identity_of_another() {
    let (_, keys) = with_issuers().await;
    for (old, new) in [
        (token("id:old", FIRST, "1", &["ml"]), token("id:new", SECOND, "2", &[])),
        (certificate("cert:old", "old"), certificate("cert:new", "new")),
    ] {
        let (name, from) = (name_of(&keys, old.clone()).await, name_of(&keys, new.clone()).await);
        for (name, from) in [(name.as_str(), name.as_str()), (name.as_str(), "ada"), ("ada", from.as_str())] {
            keys.rebind_user(name, from).await.unwrap_err();
        }
        keys.rebind_user(&name, &from).await.unwrap();
        assert!(keys.user(&from).await.is_err() && groups_of(&keys, &name).await.is_empty());
        for _ in 0..2 {
            assert_eq!(name_of(&keys, new.clone()).await, name);
        }
        keys.sign_in(old, Freshness::Cached).await.unwrap_err();
    }
}
