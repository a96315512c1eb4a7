use std::time::Duration;

use braid_kv::{KvError, KvRead, Mode, Outcome, forward_kv};
use braid_types::{Code, Error};
use futures::future::join_all;
use parking_lot::Mutex;

use super::*;
use crate::tests::Installation;

#[tokio::test]
async fn a_key_tells_its_user() {
    let installation = Installation::new();
    let keys = installation.open().await.unwrap();
    let key = keys.create("ada").await.unwrap();
    let principal = keys.authenticate(&key.id, key.secret.expose(), None).await.unwrap();
    assert_eq!((principal.user.as_str(), &principal.key_id), ("ada", &key.id));
    let elsewhere = installation.open().await.unwrap();
    assert_eq!(elsewhere.authenticate(&key.id, key.secret.expose(), None).await.unwrap().user, "ada");
}

#[tokio::test]
async fn a_wrong_id_and_a_wrong_secret_are_refused_alike() {
    let keys = Installation::new().open().await.unwrap();
    let (one, two) = (keys.create("a").await.unwrap(), keys.create("b").await.unwrap());
    for (id, secret) in [
        (&one.id[..], two.secret.expose()),
        (&one.id, ""),
        ("", one.secret.expose()),
        ("BRDA0000000000000000", one.secret.expose()),
    ] {
        let error = keys.authenticate(id, secret, None).await.unwrap_err();
        assert_eq!(error, AuthError::Unauthenticated);
        assert_eq!(Error::from(error).code(), Code::Unauthenticated);
    }
}

#[tokio::test]
async fn user_names_are_checked() {
    let keys = Installation::new().open().await.unwrap();
    for name in ["", "a\0b", "a\nb", &"x".repeat(256)] {
        let error = Error::from(keys.create(name).await.unwrap_err());
        assert_eq!(error.code(), Code::InvalidName, "{name:?}");
    }
    keys.create(&"x".repeat(255)).await.unwrap();
}

#[tokio::test]
async fn secrets_are_not_stored_in_the_clear() {
    let installation = Installation::new();
    let keys = installation.open().await.unwrap();
    let key = keys.create("ada").await.unwrap();
    let stored = installation.get(&record::key(&key.id)).await;
    let secret = key.secret.expose().as_bytes();
    assert!(!stored.windows(8).any(|window| secret.windows(8).any(|part| part == window)));
}

#[tokio::test]
async fn a_record_that_was_tampered_with_is_refused_by_name() {
    let installation = Installation::new();
    let keys = installation.open().await.unwrap();
    let (ada, eve) = (keys.create("ada").await.unwrap(), keys.create("eve").await.unwrap());
    let eves = installation.get(&record::key(&eve.id)).await;
    let mut stored = StoredKey::decode_value(&eve.id, &eves).unwrap();
    stored.user = "ada".to_owned();
    let mut flipped = eves.to_vec();
    *flipped.last_mut().unwrap() ^= 1;
    for (id, value) in [
        (&ada.id, eves.clone()),
        (&eve.id, stored.encode_value()),
        (&eve.id, eves.slice(..eves.len() / 2)),
        (&eve.id, Bytes::new()),
    ] {
        installation.put(record::key(id), value).await;
        let error = keys.authenticate(id, eve.secret.expose(), None).await.unwrap_err();
        assert!(matches!(&error, AuthError::Corrupt { record, .. } if record.contains(id)), "{error}");
        assert_eq!(Error::from(error).code(), Code::Corrupt);
    }
}

#[tokio::test]
async fn another_master_key_does_not_start() {
    let mut installation = Installation::new();
    installation.open().await.unwrap();
    installation.open().await.unwrap();
    installation.master = MasterKey::generate(&*installation.random);
    assert_eq!(installation.open().await.err(), Some(AuthError::WrongMasterKey));
}

#[tokio::test]
async fn concurrent_first_starts_agree_on_one_master_key() {
    let installation = Installation::new();
    let masters: Vec<_> = (0..8).map(|_| MasterKey::generate(&*installation.random)).collect();
    let starts = masters
        .iter()
        .map(|master| Keys::open(Arc::clone(&installation.kv), master, installation.random.clone()));
    let opened = join_all(starts).await;
    assert_eq!(opened.iter().filter(|keys| keys.is_ok()).count(), 1);
    assert!(opened.iter().all(|keys| matches!(keys, Ok(_) | Err(AuthError::WrongMasterKey))));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exactly_one_is_given_the_first_administrators_key() {
    let installation = Installation::new();
    let nodes = [installation.open().await.unwrap(), installation.open().await.unwrap()].map(Arc::new);
    let asking = (0..32).map(|index| {
        let keys = Arc::clone(&nodes[index % 2]);
        tokio::spawn(async move { keys.create_first_admin().await.unwrap() })
    });
    let given: Vec<_> = join_all(asking).await.into_iter().filter_map(Result::unwrap).collect();
    let [key] = &given[..] else { panic!("{} were given a key", given.len()) };
    let principal = nodes[1].authenticate(&key.id, key.secret.expose(), None).await.unwrap();
    assert_eq!(principal.user, "admin");
    assert!(nodes[0].create_first_admin().await.unwrap().is_none());
}

#[tokio::test]
async fn a_key_read_a_moment_ago_is_not_read_again() {
    let installation = Installation::new();
    let keys = installation.open().await.unwrap();
    let key = keys.create("ada").await.unwrap();
    keys.authenticate(&key.id, key.secret.expose(), None).await.unwrap();
    let mut txn = installation.kv.begin(Mode::Optimistic).await.unwrap();
    txn.delete(record::key(&key.id));
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    keys.authenticate(&key.id, key.secret.expose(), None).await.unwrap();
    let wrong = keys.authenticate(&key.id, "wrong", None).await.unwrap_err();
    assert_eq!(wrong, AuthError::Unauthenticated, "the cache is no way around the secret");
    installation.clock.advance(Duration::from_secs(10));
    let gone = keys.authenticate(&key.id, key.secret.expose(), None).await.unwrap_err();
    assert_eq!(gone, AuthError::Unauthenticated);
}

/// A store whose commits succeed, but whose first few commit responses are lost.
struct Forgetful {
    inner: Arc<dyn Kv>,
    answers_lost: Arc<Mutex<u32>>,
}

struct ForgetfulTransaction {
    inner: Box<dyn Transaction>,
    answers_lost: Arc<Mutex<u32>>,
}

#[braid_boxed::boxed]
impl Kv for Forgetful {
    forward_kv!(inner: snapshot, snapshot_at, confirm_durable, lineage, destroy, clock, lanes, max_snapshot_age, close);

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        let inner = self.inner.begin(mode).await?;
        Ok(Box::new(ForgetfulTransaction { inner, answers_lost: Arc::clone(&self.answers_lost) }))
    }
}

impl KvRead for ForgetfulTransaction {
    forward_kv!(inner: timestamp, get, get_many, scan);
}

#[braid_boxed::boxed]
impl Transaction for ForgetfulTransaction {
    forward_kv!(inner: put, delete, insert, lock, lock_for_update);

    async fn commit(self: Box<Self>) -> Outcome {
        let outcome = self.inner.commit().await;
        let mut left = self.answers_lost.lock();
        if *left == 0 {
            return outcome;
        }
        *left -= 1;
        Outcome::Unknown("the answer was lost".to_owned())
    }
}

#[tokio::test]
async fn a_lost_answer_does_not_lose_the_first_administrators_key() {
    let installation = Installation::new();
    let kv = Forgetful { inner: Arc::clone(&installation.kv), answers_lost: Arc::new(Mutex::new(1)) };
    let answers_lost = Arc::clone(&kv.answers_lost);
    let open = Keys::open(Arc::new(kv), &installation.master, installation.random.clone());
    let keys = open.await.unwrap();
    *answers_lost.lock() = 1;
    let key = keys.create_first_admin().await.unwrap().expect("nobody else asked");
    keys.authenticate(&key.id, key.secret.expose(), None).await.unwrap();
}

#[tokio::test]
async fn a_rotation_keeps_all_access_keys_and_the_name_of_the_installation() {
    let installation = Installation::new();
    let old = installation.open_with("1").await.unwrap();
    let mut created = Vec::new();
    for user in 0..1_001 {
        created.push(old.create(&user.to_string()).await.unwrap());
    }
    let (behind, ahead) =
        (installation.open_with("12").await.unwrap(), installation.open_with("21").await.unwrap());
    let early = ahead.create("ada").await.unwrap();
    old.authenticate(&early.id, early.secret.expose(), None).await.unwrap();
    assert_eq!(installation.open_with("2").await.err(), Some(AuthError::WrongMasterKey));

    assert_eq!(ahead.reseal().await, Ok(1_002));
    created.extend([early, behind.create_key_of("ada", None).await.unwrap()]);
    assert_eq!(old.create("ada").await.err(), Some(AuthError::WrongMasterKey));
    assert_eq!(installation.open_with("1").await.err(), Some(AuthError::WrongMasterKey));
    let new = installation.open_with("2").await.unwrap();
    for key in created {
        new.authenticate(&key.id, key.secret.expose(), None).await.unwrap();
    }
    assert_eq!([behind.installation(), ahead.installation(), new.installation()], [old.installation(); 3]);
}

#[tokio::test]
async fn a_key_that_is_created_during_a_reseal_does_not_stay_under_the_old_master_key() {
    let installation = Installation::new();
    installation.open_with("1").await.unwrap();
    let keys = installation.open_with("21").await.unwrap();
    let mut txn = installation.kv.begin(Mode::Optimistic).await.unwrap();
    keys.put(&mut *txn, "ada", &keys.new_key(), None).await.unwrap();
    keys.reseal().await.unwrap();
    assert!(matches!(txn.commit().await, Outcome::Conflict(_)));
}

#[tokio::test]
async fn installations_with_the_same_master_key_have_different_ids() {
    let (first, mut second) = (Installation::new(), Installation::new());
    second.random = first.random.clone();
    let id = first.open_with("1").await.unwrap().installation().to_owned();
    assert_ne!(second.open_with("1").await.unwrap().installation(), id);
    assert_eq!(first.open_with("1").await.unwrap().installation(), id);
}

#[tokio::test]
async fn an_older_installation_stores_the_id_that_its_namespaces_have() {
    let (installation, id) = (Installation::new(), "647ccfc4156f4451a359135f23db1f87");
    installation.open_with("1").await.unwrap();
    let mut txn = installation.kv.begin(Mode::Optimistic).await.unwrap();
    txn.delete(record::INSTALLATION.into());
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    assert_eq!(installation.open_with("21").await.unwrap().installation(), id);
    assert_eq!(installation.get(record::INSTALLATION).await, id.as_bytes());
}
