use std::sync::Arc;

use braid_policy::{Action, Resource};
use braid_types::{Clock, ManualClock};

use super::*;
use crate::cache::TIME_TO_LIVE;
use crate::tests::{Installation, on_lake, owner, reads, reason, sign_in, token};
use crate::{AccessChange, Span, Subject};

const ALL: Span<'static> = Span { prefix: "", after: "", limit: 100 };

/// Returns a listed token of a reader, and its holder.
async fn issue(keys: &Keys, maker: &Principal) -> (TemporaryCredentials, Principal) {
    let made = keys.issue_token(maker, &keys.new_token_id(), on_lake("reader", "", ""), None).await.unwrap();
    let holder = keys.bearer(&made.bearer.token).await.unwrap();
    (made, holder)
}

async fn listed(keys: &Keys, user: &str) -> Vec<String> {
    keys.tokens_of(user, ALL).await.unwrap().items.into_iter().map(|token| token.id).collect()
}

#[tokio::test]
async fn a_session_lasts_a_week_and_no_longer_than_its_key() {
    let (installation, keys, key) = Installation::with_users().await;
    let ada = owner(&keys, &key).await.unwrap();
    let session = keys.begin_session(&ada);
    let principal = keys.bearer(&session.token).await.unwrap();
    assert_eq!((principal.user.as_str(), &principal.key_id), ("ada", &key.id));
    installation.clock.advance(LOGIN_LIFETIME - Duration::from_secs(1));
    assert!(keys.bearer(&session.token).await.is_ok());
    installation.clock.advance(Duration::from_secs(1));
    assert!(keys.bearer(&session.token).await.is_err());
    let other = keys.begin_session(&ada);
    keys.delete_key("ada", &key.id).await.unwrap();
    assert!(keys.bearer(&other.token).await.is_err());
}

#[tokio::test]
async fn tokens_last_while_their_master_key_is_accepted() {
    let installation = Installation::new();
    let old = installation.open_with("1").await.unwrap();
    let ada = owner(&old, &old.create("ada").await.unwrap()).await.unwrap();
    let (session, job) =
        (old.begin_session(&ada), old.temporary_credentials(&ada, on_lake("reader", "", ""), None).unwrap());
    let both = installation.open_with("21").await.unwrap();
    both.bearer(&session.token).await.unwrap();
    assert!(both.signing_key(&job.key.id).await.unwrap().secret.is(job.key.secret.expose()));
    both.signer(&job.key.id, Some(&job.session_token)).await.unwrap();
    both.reseal().await.unwrap();
    installation.open_with("2").await.unwrap().bearer(&session.token).await.unwrap_err();
}

#[tokio::test]
async fn a_token_is_accepted_only_from_this_installation_and_for_its_purpose() {
    let (_, keys, key) = Installation::with_users().await;
    let ada = owner(&keys, &key).await.unwrap();
    let forged = Installation::new().open_with("2").await.unwrap().begin_session(&ada).token;
    let unsigned = format!("eyJhbGciOiJub25lIn0.{}.", forged.split('.').nth(1).unwrap());
    let [job, other] =
        [(); 2].map(|()| keys.temporary_credentials(&ada, on_lake("reader", "", ""), None).unwrap());
    for wrong in ["", "a.b.c", &forged, &unsigned, &job.session_token, &keys.sign_state("ada".into())] {
        assert!(keys.bearer(wrong).await.is_err(), "{wrong}");
    }
    for wrong in [None, Some(&*other.session_token), Some(&*job.bearer.token)] {
        keys.signer(&job.key.id, wrong).await.unwrap_err();
    }
    owner(&keys, &job.key).await.unwrap_err();
    assert_eq!(keys.verify_state(&job.bearer.token), None);
}

#[tokio::test]
async fn no_chain_of_tokens_is_wider_or_longer_than_its_maker() {
    let (_, keys, key) = Installation::with_users().await;
    keys.demote("ada").await;
    let grant = AccessChange::Grant(Subject::User("ada".into()), on_lake("writer", "dev-*", "a/"));
    keys.change_access(&grant).await.unwrap();
    let resources =
        [("main", "a/1"), ("dev-1", "a/1"), ("dev-1", "a/b/1"), ("dev-2", "a/b/1"), ("dev-1", "b")];
    let mut resources = resources.map(|(reference, path)| Resource::Object("lake", reference, path)).to_vec();
    resources.extend([
        Resource::Ref("lake", "dev-1"),
        Resource::Repository("lake"),
        Resource::User("ada"),
        Resource::Installation,
    ]);
    let scopes = [
        ("reader", "", ""),
        ("writer", "", ""),
        ("writer", "dev-1", "a/b/"),
        ("writer", "main", "b"),
        ("reader", "dev-2", "a/"),
    ];
    for chain in 0..scopes.len().pow(3) {
        let mut maker = owner(&keys, &key).await.unwrap();
        for step in 0..3 {
            let (role, reference, path) = scopes[chain / scopes.len().pow(step) % scopes.len()];
            let job = keys.temporary_credentials(&maker, on_lake(role, reference, path), None).unwrap();
            let bearer = keys.bearer(&job.bearer.token).await.unwrap();
            let signer = keys.signer(&job.key.id, Some(&job.session_token)).await.unwrap();
            let session = keys.bearer(&keys.begin_session(&bearer).token).await.unwrap();
            for needed in
                Action::ALL.iter().flat_map(|action| resources.iter().map(|resource| action.on(*resource)))
            {
                let [by_maker, by_bearer, by_signer, by_session] =
                    [&maker, &bearer, &signer, &session].map(|one| one.rights.allows(&needed));
                assert!(
                    (by_maker || !by_bearer) && [by_signer, by_session] == [by_bearer; 2],
                    "{chain}: {needed}"
                );
            }
            assert!(!bearer.rights.allows(&Action::CreateCredentials.on(Resource::User("ada"))));
            assert_eq!(session.expires, bearer.expires);
            let longer = Some(DEFAULT_LIFETIME + Duration::from_secs(1));
            assert!(keys.temporary_credentials(&bearer, on_lake("reader", "", ""), longer).is_err());
            maker = bearer;
        }
    }
}

#[tokio::test]
async fn a_revoked_token_takes_along_all_that_was_made_from_it_on_every_node() {
    let (fixture, keys, key) = Installation::with_users().await;
    let (other, ada) = (fixture.open().await.unwrap(), owner(&keys, &key).await.unwrap());
    let (session, signed_in) = keys.issue_session(&ada).await.unwrap();
    let (child, of_child) = issue(&keys, &signed_in).await;
    let (grandchild, _) = issue(&keys, &of_child).await;
    let of_table = keys.temporary_credentials(&of_child, on_lake("writer", "", ""), None).unwrap();
    let renewed = keys.begin_session(&of_child);
    let watching = other.bearer(&grandchild.bearer.token).await.unwrap();
    assert_eq!(listed(&keys, "ada").await.len(), 3);

    keys.revoke_token("ada", of_child.token_id()).await.unwrap();
    fixture.clock.advance(TIME_TO_LIVE);
    for node in [&keys, &other] {
        for made in [&child, &grandchild, &of_table] {
            assert_eq!(reason(node.bearer(&made.bearer.token).await), Some(Reason::TokenRefused));
            node.signer(&made.key.id, Some(&made.session_token)).await.unwrap_err();
        }
        node.bearer(&renewed.token).await.unwrap_err();
        node.refresh(&watching, Freshness::Cached).await.unwrap_err();
        node.bearer(&session.token).await.unwrap();
    }
    assert_eq!(listed(&keys, "ada").await, [signed_in.token_id()]);
    keys.revoke_token("root", signed_in.token_id()).await.unwrap_err();
}

#[tokio::test]
async fn a_token_that_is_known_to_be_valid_needs_no_store() {
    let (fixture, keys, key) = Installation::with_users().await;
    let ada = owner(&keys, &key).await.unwrap();
    let ((job, _), (ended, _)) = (issue(&keys, &ada).await, keys.issue_session(&ada).await.unwrap());
    keys.sign_out(&ended.token).await.unwrap().unwrap();
    keys.bearer(&job.bearer.token).await.unwrap();
    fixture.kv.close().await;
    keys.bearer(&job.bearer.token).await.unwrap();
}

#[tokio::test]
async fn tokens_without_an_id_sign_out_alone_and_end_with_all_others() {
    let (fixture, keys, key) = Installation::with_users().await;
    let ada = owner(&keys, &key).await.unwrap();
    let first = keys.begin_session(&ada);
    fixture.clock.advance(Duration::from_secs(1));
    let second = keys.begin_session(&ada);
    let claims = keys.tokens.verify(&second.token, &[LOGIN]).unwrap();
    assert!(claims.ids.is_empty() && claims.epoch.is_none(), "it is what c70d8e5 issues");
    let (child, _) = issue(&keys, &keys.bearer(&first.token).await.unwrap()).await;

    assert_eq!(keys.sign_out(&first.token).await.unwrap().unwrap().user, "ada");
    for invalid in [first.token.as_str(), child.bearer.token.as_str(), "forged"] {
        assert!(keys.sign_out(invalid).await.unwrap().is_none());
    }
    keys.bearer(&second.token).await.unwrap();

    keys.revoke_all_tokens("ada").await.unwrap();
    keys.bearer(&second.token).await.unwrap_err();
}

#[tokio::test]
async fn a_session_that_begins_after_all_were_revoked_works_on_nodes_that_do_not_know_that_yet() {
    let (fixture, keys, key) = Installation::with_users().await;
    let (issuing, serving) = (fixture.open().await.unwrap(), fixture.open().await.unwrap());
    let (ada, _) = (owner(&issuing, &key).await.unwrap(), owner(&serving, &key).await.unwrap());
    issuing.issue_session(&ada).await.unwrap();
    keys.revoke_all_tokens("ada").await.unwrap();
    let (session, holder) = issuing.issue_session(&ada).await.unwrap();
    serving.bearer(&session.token).await.unwrap();
    assert_eq!(listed(&keys, "ada").await, [holder.token_id()]);
}

#[tokio::test]
async fn tokens_are_listed_oldest_first_while_they_and_their_keys_last() {
    let (fixture, keys, key) = Installation::with_users().await;
    let (ada, mut ids) = (owner(&keys, &key).await.unwrap(), Vec::new());
    for _ in 0..3 {
        ids.push(issue(&keys, &ada).await.1.token_id().to_owned());
        fixture.clock.advance(Duration::from_secs(60));
    }
    let page = keys.tokens_of("ada", Span { after: &ids[0], limit: 1, ..ALL }).await.unwrap();
    assert_eq!((&page.items[0].id, &page.items[0].key_id, page.more), (&ids[1], &key.id, true));
    fixture.clock.advance(DEFAULT_LIFETIME - Duration::from_secs(180));
    assert_eq!(listed(&keys, "ada").await, ids[1..]);
    keys.delete_key("ada", &key.id).await.unwrap();
    assert!(listed(&keys, "ada").await.is_empty());
}

#[tokio::test]
async fn the_rows_of_a_token_go_an_hour_after_its_end() {
    let (fixture, keys, key) = Installation::with_users().await;
    let (_, holder) = issue(&keys, &owner(&keys, &key).await.unwrap()).await;
    for is_kept in [true, false] {
        fixture.clock.advance(DEFAULT_LIFETIME + Duration::from_secs(1));
        assert_eq!(keys.has_expired_tokens().await.unwrap(), !is_kept);
        keys.forget_expired_tokens(keys.clock.now()).await.unwrap();
        let snapshot = fixture.kv.snapshot().await.unwrap();
        assert_eq!(snapshot.get(&record::token("ada", holder.token_id())).await.unwrap().is_some(), is_kept);
    }
    assert!(!keys.has_expired_tokens().await.unwrap());
}

#[tokio::test]
async fn what_a_former_identity_had_ends_when_its_user_is_unbound_or_rebound() {
    for is_rebound in [false, true] {
        let (_, keys, _) = Installation::with_users().await;
        let former = sign_in(&keys, token("bo", "https://one", "1", &[])).await.unwrap();
        sign_in(&keys, token("new", "https://one", "2", &[])).await.unwrap();
        let (session, _) = keys.issue_session(&former).await.unwrap();
        let changed =
            if is_rebound { keys.rebind_user("bo", "new").await } else { keys.unbind_user("bo").await };
        changed.unwrap();
        keys.bearer(&session.token).await.unwrap_err();
        keys.refresh(&former, Freshness::Cached).await.unwrap_err();
    }
}

#[tokio::test]
async fn a_user_without_permissions_controls_its_own_tokens_but_not_through_one() {
    let (_, keys, _) = Installation::with_users().await;
    let bo = sign_in(&keys, token("bo", "https://one", "1", &[])).await.unwrap();
    let (_, job) = issue(&keys, &bo).await;
    for action in [Action::ListTokens, Action::RevokeToken] {
        let may = |who: &Principal, user| who.rights.allows(&action.on(Resource::User(user)));
        assert_eq!([may(&bo, "bo"), may(&bo, "ada"), may(&job, "bo")], [true, false, false]);
    }
}

#[tokio::test]
async fn a_job_keeps_the_scope_of_its_token_and_outlasts_it_unless_it_is_revoked() {
    let (installation, keys, key) = Installation::with_users().await;
    let ada = owner(&keys, &key).await.unwrap();
    let made =
        keys.issue_token(&ada, &keys.new_token_id(), on_lake("reader", "other", ""), None).await.unwrap();
    let holder = keys.bearer(&made.bearer.token).await.unwrap();
    let recall = async |credentials: &[u8]| keys.caller_of_job("ada", ada.id(), credentials).await;
    let [scoped, by_key] = [&holder, &ada].map(Principal::job_credentials);
    assert!(reads(&recall(&by_key).await.unwrap()));
    installation.clock.advance(made.bearer.expires.since(keys.store_time()));
    keys.bearer(&made.bearer.token).await.unwrap_err();
    assert!(!reads(&recall(&scoped).await.unwrap()));
    keys.revoke_all_tokens("ada").await.unwrap();
    recall(&scoped).await.unwrap_err();
    recall(&by_key).await.unwrap();
    keys.caller_of_job("ada", ada.id().map(|id| id ^ 1), &[]).await.unwrap_err();
}

#[tokio::test(start_paused = true)]
async fn a_new_process_heeds_its_own_clock_until_it_can_trust_that_of_the_store() {
    let (installation, keys, key) = Installation::with_users().await;
    let machine = Arc::new(ManualClock::at(installation.clock.now()));
    installation.clock.advance(2 * LOGIN_LIFETIME);
    let keys = keys.with_machine_clock(machine.clone());
    let session = keys.begin_session(&owner(&keys, &key).await.unwrap());
    machine.advance(LOGIN_LIFETIME);
    assert_eq!(reason(keys.bearer(&session.token).await), Some(Reason::CredentialsExpired));
    tokio::time::advance(Duration::from_secs(15)).await;
    keys.bearer(&session.token).await.unwrap();
}
