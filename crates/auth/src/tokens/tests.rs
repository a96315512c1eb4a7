use braid_policy::{Action, Resource};

use super::*;
use crate::tests::{Installation, on_lake, owner};
use crate::{AccessChange, Subject};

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
