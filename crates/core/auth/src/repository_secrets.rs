//! The secrets of repositories, for their hooks and checks. They are sealed under the master key, as those of access keys are.

use std::collections::{BTreeMap, BTreeSet};

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions, Transaction, scan_all};
use braid_types::{Code, Error, RepositoryId, RepositoryName, Time};
use bytes::Bytes;

use crate::change::{Change, carry_out};
use crate::key_ring::KeyRing;
use crate::record;
use crate::record::secrets::{self, StoredSecret};
use crate::server_bindings::{load_bindings, save_bindings};
use crate::{AuthError, Keys, Secret};

/// Maximum number of a repository's secrets, and the sizes of a name and of a value.
const SECRETS: usize = 100;
const NAME_BYTES: usize = 255;
const VALUE_BYTES: usize = 48 << 10;

/// One repository. A later one with the same name has another id.
#[derive(Debug, Clone, Copy)]
pub struct SecretOwner<'a> {
    /// Its name.
    pub name: &'a RepositoryName,
    /// Its id.
    pub id: RepositoryId,
}

impl SecretOwner<'_> {
    fn key(self, secret: &str) -> Bytes {
        secrets::key(self.name, self.id, secret)
    }

    fn range(self) -> KeyRange {
        KeyRange::prefix(&self.key(""))
    }
}

/// A secret, without its value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SecretInfo {
    /// Its name.
    pub name: String,
    /// Who has set it.
    pub user: String,
    /// When that was.
    pub time: Time,
    /// A digest of the sealed value, which is sealed differently each time.
    pub revision: String,
}

/// Refuses a name that `{{ ENV.NAME }}` cannot have.
pub(crate) fn check_name(name: &str) -> Result<(), Error> {
    let is_word = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    if is_word && (1..=NAME_BYTES).contains(&name.len()) {
        return Ok(());
    }
    // The text is not quoted, because it may be a value in the wrong place.
    let message = format!(
        "the name of a secret has 1 to {NAME_BYTES} letters, digits and underscores, such as LAKEFSACTION_KEY"
    );
    Err(Error::new(Code::InvalidArgument, "name", message))
}

impl Keys {
    /// Stores or replaces a secret on behalf of `user`.
    #[boxed]
    pub async fn set_secret(
        &self,
        owner: SecretOwner<'_>,
        name: &str,
        value: &Secret,
        user: &str,
    ) -> Result<(), AuthError> {
        check_name(name)?;
        let bytes = value.expose().len();
        if !(1..=VALUE_BYTES).contains(&bytes) {
            let message = format!(
                "the value of a secret has 1 to {VALUE_BYTES} bytes, and that of '{name}' has {bytes}"
            );
            return Err(Error::new(Code::InvalidArgument, "value", message).into());
        }
        carry_out(&self.kv, "secret", &SetSecret { keys: self, owner, name, value, user }).await
    }

    /// Deletes a secret.
    ///
    /// # Errors
    /// One with [`Code::SettingNotFound`] if there is none.
    #[boxed]
    pub async fn delete_secret(&self, owner: SecretOwner<'_>, name: &str) -> Result<(), AuthError> {
        check_name(name)?;
        carry_out(&self.kv, "secret", &DeleteSecret { owner, name }).await
    }

    /// Lists a repository's secrets by name.
    #[boxed]
    pub async fn secrets(&self, owner: SecretOwner<'_>) -> Result<Vec<SecretInfo>, AuthError> {
        let rows = scan_all(&*self.reads().await?, owner.range()).await?;
        let info = |(key, row): (&Bytes, &Bytes)| {
            let StoredSecret { user, seconds, sealed } = record::decode("secret", row)?;
            let (_, name) = secrets::parse_key(owner.name, key)?;
            let revision = hex::encode(&record::digest(&[&hex::encode(sealed)])[..8]);
            Ok(SecretInfo { name, user, time: Time::from_seconds(seconds), revision })
        };
        rows.iter().map(info).collect()
    }

    /// Returns the values of those of these secrets that exist. Only a run of a hook may get them.
    #[boxed]
    pub async fn open_secrets(
        &self,
        owner: SecretOwner<'_>,
        names: &BTreeSet<String>,
    ) -> Result<BTreeMap<String, Secret>, AuthError> {
        let names: Vec<_> = names.iter().filter(|name| check_name(name).is_ok()).collect();
        let keys: Vec<_> = names.iter().map(|name| owner.key(name)).collect();
        let rows = self.kv.snapshot().await?.get_many(&keys).await?;
        let mut values = BTreeMap::new();
        for ((name, key), row) in names.into_iter().zip(&keys).zip(rows) {
            if let Some(row) = row {
                values.insert(name.clone(), open(&self.ring, key, &record::decode("secret", &row)?)?);
            }
        }
        Ok(values)
    }

    /// Returns the ids of the repositories with this name that have secrets or bindings.
    #[boxed]
    pub async fn secret_owners(&self, name: &RepositoryName) -> Result<BTreeSet<RepositoryId>, AuthError> {
        let txn = self.reads().await?;
        let mut ids = load_bindings(&*txn).await?.ids_of(name);
        for (key, _) in scan_all(&*txn, secrets::range_of_name(name)).await? {
            ids.insert(secrets::parse_key(name, &key)?.0);
        }
        Ok(ids)
    }

    /// Deletes the secrets of a deleted repository, and takes it out of all bindings.
    #[boxed]
    pub async fn forget_secret_owner(&self, owner: SecretOwner<'_>) -> Result<(), AuthError> {
        carry_out(&self.kv, "secrets", &Forget(owner)).await
    }
}

/// Seals all secrets again, under the key that opens the check record as `txn` has it.
pub(crate) async fn reseal_secrets(ring: &KeyRing, txn: &mut dyn Transaction) -> Result<(), AuthError> {
    for (key, row) in scan_all(txn, KeyRange::prefix(secrets::SECRETS)).await? {
        let stored: StoredSecret = record::decode("secret", &row)?;
        let sealed = ring.seal_for(txn, &hex::encode(&key), &open(ring, &key, &stored)?).await?;
        txn.put(key, record::encode(&StoredSecret { sealed, ..stored }));
    }
    Ok(())
}

fn open(ring: &KeyRing, key: &[u8], stored: &StoredSecret) -> Result<Secret, AuthError> {
    ring.open_for(&hex::encode(key), &stored.sealed).ok_or_else(|| AuthError::Corrupt {
        record: "secret of a repository".to_owned(),
        reason: "it was not sealed for that repository under this master key".to_owned(),
    })
}

struct SetSecret<'a> {
    keys: &'a Keys,
    owner: SecretOwner<'a>,
    name: &'a str,
    value: &'a Secret,
    user: &'a str,
}

#[boxed]
impl Change for SetSecret<'_> {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<(), AuthError> {
        let key = self.owner.key(self.name);
        let stored = txn.scan(&self.owner.range(), ScanOptions::first(SECRETS).keys_only()).await?;
        if stored.len() == SECRETS && txn.get(&key).await?.is_none() {
            let message =
                format!("repository '{}' has {SECRETS} secrets, which is the limit", self.owner.name);
            return Err(Error::new(Code::LimitExceeded, self.name, message).into());
        }
        let sealed = self.keys.ring.seal_for(txn, &hex::encode(&key), self.value).await?;
        let secret =
            StoredSecret { sealed, user: self.user.to_owned(), seconds: self.keys.clock.now().seconds };
        txn.put(key, record::encode(&secret));
        Ok(())
    }
}

struct DeleteSecret<'a> {
    owner: SecretOwner<'a>,
    name: &'a str,
}

#[boxed]
impl Change for DeleteSecret<'_> {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, again: bool) -> Result<(), AuthError> {
        let key = self.owner.key(self.name);
        if txn.get(&key).await?.is_none() && !again {
            let message = format!("repository '{}' has no secret '{}'", self.owner.name, self.name);
            return Err(Error::new(Code::SettingNotFound, self.name, message).into());
        }
        txn.delete(key);
        Ok(())
    }
}

struct Forget<'a>(SecretOwner<'a>);

#[boxed]
impl Change for Forget<'_> {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<(), AuthError> {
        for (key, _) in scan_all(txn, self.0.range()).await? {
            txn.delete(key);
        }
        let mut bindings = load_bindings(txn).await?;
        bindings.remove_repository(self.0.id);
        save_bindings(txn, &bindings);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Installation;

    fn owner(name: &RepositoryName, id: u8) -> SecretOwner<'_> {
        SecretOwner { name, id: RepositoryId::from_bytes([id; 16]) }
    }

    async fn set(keys: &Keys, owner: SecretOwner<'_>, name: &str, value: &str) -> Result<(), Error> {
        Ok(keys.set_secret(owner, name, &Secret::new(value.to_owned()), "ada").await?)
    }

    async fn value(keys: &Keys, owner: SecretOwner<'_>) -> Result<Option<String>, AuthError> {
        let values = keys.open_secrets(owner, &["KEY".to_owned()].into()).await?;
        Ok(values.get("KEY").map(|value| value.expose().to_owned()))
    }

    #[tokio::test]
    async fn a_secret_is_sealed_for_its_repository_and_outlives_a_rotation() {
        let fixture = Installation::new();
        let lake = "lake".parse().unwrap();
        let keys = fixture.open_with("1").await.unwrap();
        set(&keys, owner(&lake, 1), "KEY", "planted").await.unwrap();
        let row = fixture.get(&owner(&lake, 1).key("KEY")).await;
        assert!(!row.windows(7).any(|part| part == b"planted"));
        assert_eq!(value(&keys, owner(&lake, 2)).await.unwrap(), None);

        fixture.open_with("21").await.unwrap().reseal().await.unwrap();
        let keys = fixture.open_with("2").await.unwrap();
        assert_eq!(value(&keys, owner(&lake, 1)).await.unwrap().unwrap(), "planted");

        fixture.put(owner(&lake, 2).key("KEY"), fixture.get(&owner(&lake, 1).key("KEY")).await).await;
        value(&keys, owner(&lake, 2)).await.unwrap_err();
        keys.forget_secret_owner(owner(&lake, 2)).await.unwrap();
        assert_eq!(keys.secret_owners(&lake).await.unwrap(), [owner(&lake, 1).id].into());
    }

    #[tokio::test]
    async fn what_cannot_be_used_or_kept_is_refused() {
        let fixture = Installation::new();
        let lake = "lake".parse().unwrap();
        let keys = fixture.open().await.unwrap();
        for (name, value) in
            [("", "a"), ("KEY=planted", "a"), ("KEY", ""), ("KEY", &"a".repeat(VALUE_BYTES + 1))]
        {
            let error = set(&keys, owner(&lake, 1), name, value).await.unwrap_err();
            assert!(error.code() == Code::InvalidArgument && !error.message().contains("planted"), "{error}");
        }
        for number in 0..SECRETS {
            set(&keys, owner(&lake, 1), &format!("S{number}"), "a").await.unwrap();
        }
        assert_eq!(set(&keys, owner(&lake, 1), "MORE", "a").await.unwrap_err().code(), Code::LimitExceeded);
        set(&keys, owner(&lake, 1), "S0", "b").await.unwrap();
        assert_eq!(keys.secrets(owner(&lake, 1)).await.unwrap().len(), SECRETS);
    }
}
