//! The master keys of a process, one of which seals the stored secrets.
//!
//! All secrets are sealed under one master key at any time: the one that opens the check record. So a process that can open the check
//! record can open every secret, and a key that is dropped too early stops the process at its start.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Kv, ScanOptions, Transaction};
use braid_types::{IdentityHasher, Random};
use bytes::Bytes;

use crate::change::{Change, carry_out};
use crate::record::{self, StoredKey};
use crate::repository_secrets::reseal_secrets;
use crate::seal::Sealer;
use crate::signatures::reseal_signers;
use crate::{AuthError, MasterKey, NewKey, Secret};

/// Plaintext and owner of the check record.
const CHECK_TEXT: &[u8] = b"braid";
const CHECK_OWNER: &str = "check";

/// Number of access keys read per request.
const PAGE: usize = 1_000;

/// Seals and opens the secrets of access keys and of repositories.
pub(crate) struct KeyRing {
    /// One sealer per master key, in the same order.
    pub(crate) sealers: Vec<Sealer>,
    pub(crate) random: Arc<dyn Random>,
    pub(crate) installation: String,
}

impl KeyRing {
    /// Checks that one of the master keys is the store's. A new store is bound to the first.
    pub(crate) async fn open(
        kv: &Arc<dyn Kv>,
        master: &MasterKey,
        random: Arc<dyn Random>,
    ) -> Result<Self, AuthError> {
        let masters: Vec<MasterKey> = master.each().collect();
        let sealers: Vec<Sealer> = masters.iter().map(Sealer::new).collect();
        let snapshot = kv.snapshot().await?;
        let check = match snapshot.get(record::CHECK).await? {
            Some(check) => check,
            None => carry_out(kv, "check", &Check { sealed: &new_check(&sealers[0], &*random) }).await?,
        };
        let in_use = opener_of(&sealers, &check)?;
        let installation = match snapshot.get(record::INSTALLATION).await? {
            Some(id) => id,
            None => {
                carry_out(kv, "installation", &KeepId(installation_name(&masters[in_use]).into())).await?
            }
        };
        let installation = String::from_utf8_lossy(&installation).into_owned();
        Ok(Self { sealers, random, installation })
    }

    /// Seals the secret of a key that `txn` stores. The seal covers the user and the id, so that a record
    /// cannot be reassigned to another user.
    pub(crate) async fn seal(
        &self,
        txn: &mut dyn Transaction,
        user: &str,
        key: &NewKey,
    ) -> Result<Vec<u8>, AuthError> {
        self.seal_for(txn, &owner(&key.id, user), &key.secret).await
    }

    /// Seals a secret that `txn` stores. Only the same `owner` opens it.
    pub(crate) async fn seal_for(
        &self,
        txn: &mut dyn Transaction,
        owner: &str,
        secret: &Secret,
    ) -> Result<Vec<u8>, AuthError> {
        let sealer = self.sealer_in_use(txn).await?;
        // A concurrent reseal would miss this key. Outside a rotation, new keys need not conflict with each other.
        if self.sealers.len() > 1 {
            txn.lock(Bytes::from_static(record::CHECK));
        }
        Ok(sealer.seal(owner, secret.expose().as_bytes(), &*self.random))
    }

    /// Opens a secret that was sealed for `owner`.
    pub(crate) fn open_for(&self, owner: &str, sealed: &[u8]) -> Option<Secret> {
        let plain = self.sealers.iter().find_map(|sealer| sealer.open(owner, sealed).ok())?;
        String::from_utf8(plain.to_vec()).ok().map(Secret::new)
    }

    /// Unseals the secret of a stored key.
    pub(crate) fn unseal(&self, id: &str, stored: &StoredKey) -> Result<Secret, AuthError> {
        self.open_for(&owner(id, &stored.user), &stored.sealed_secret).ok_or_else(|| AuthError::Corrupt {
            record: format!("access key {id}"),
            reason: "its secret was not sealed for it under this master key".to_owned(),
        })
    }

    /// Returns the sealer of the master key that the store is bound to.
    pub(crate) async fn sealer_in_use(&self, txn: &dyn Transaction) -> Result<&Sealer, AuthError> {
        let check = txn.get(record::CHECK).await?.unwrap_or_default();
        Ok(&self.sealers[opener_of(&self.sealers, &check)?])
    }

    /// Seals all secrets under the first master key; returns the number of access keys.
    pub(crate) async fn reseal(&self, kv: &Arc<dyn Kv>) -> Result<usize, AuthError> {
        carry_out(kv, "access keys", &Reseal(self)).await
    }
}

impl MasterKey {
    /// Returns the position of the key that a [key check](crate::Keys::key_check) was sealed under, if it is one of these.
    pub fn position_of(&self, key_check: &[u8]) -> Option<usize> {
        self.each().position(|key| Sealer::new(&key).open(CHECK_OWNER, key_check).is_ok())
    }
}

struct Reseal<'a>(&'a KeyRing);

#[boxed]
impl Change for Reseal<'_> {
    type Answer = usize;

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<usize, AuthError> {
        let ring = self.0;
        txn.put(Bytes::from_static(record::CHECK), new_check(&ring.sealers[0], &*ring.random));
        reseal_secrets(ring, txn).await?;
        reseal_signers(ring, txn).await?;
        let (mut rest, mut count) = (KeyRange::prefix(&record::key("")), 0);
        loop {
            let page = txn.scan(&rest, ScanOptions::first(PAGE)).await?;
            let Some((last, _)) = page.last() else { return Ok(count) };
            rest = rest.after(last);
            count += page.len();
            for (key, value) in page {
                let id = record::parse_key(&key)?;
                let mut stored = StoredKey::decode_value(&id, &value)?;
                let opened = NewKey { secret: ring.unseal(&id, &stored)?, id };
                stored.sealed_secret = ring.seal(txn, &stored.user, &opened).await?;
                txn.put(key, stored.encode_value());
            }
        }
    }
}

/// Writes the check record, a sealed known text, unless it exists. A new installation gets its id with it.
struct Check<'a> {
    sealed: &'a Bytes,
}

#[boxed]
impl Change for Check<'_> {
    type Answer = Bytes;

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<Bytes, AuthError> {
        let key = Bytes::from_static(record::CHECK);
        if let Some(found) = txn.get(&key).await? {
            return Ok(found);
        }
        txn.insert(key, self.sealed.clone());
        // The seal has a random nonce, so its hash is a random id.
        let id = hex::encode(&IdentityHasher::new().bytes(self.sealed).finish()[..16]);
        KeepId(id.into()).attempt(txn, false).await?;
        Ok(self.sealed.clone())
    }
}

/// Returns the stored id of the installation. Stores this one if there is none.
struct KeepId(Bytes);

#[boxed]
impl Change for KeepId {
    type Answer = Bytes;

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<Bytes, AuthError> {
        if let Some(found) = txn.get(record::INSTALLATION).await? {
            return Ok(found);
        }
        txn.insert(Bytes::from_static(record::INSTALLATION), self.0.clone());
        Ok(self.0.clone())
    }
}

fn new_check(sealer: &Sealer, random: &dyn Random) -> Bytes {
    sealer.seal(CHECK_OWNER, CHECK_TEXT, random).into()
}

/// Returns the position of the sealer that opens the check record.
fn opener_of(sealers: &[Sealer], check: &[u8]) -> Result<usize, AuthError> {
    sealers.iter().position(|sealer| sealer.open(CHECK_OWNER, check).is_ok()).ok_or(AuthError::WrongMasterKey)
}

/// Derives the id of an installation that was created before data format 4 from its initial master key. The id
/// is stored in storage namespaces and reveals nothing about the key.
fn installation_name(first: &MasterKey) -> String {
    let hash = IdentityHasher::new().string("installation").bytes(&first.derive("upload intents")).finish();
    hex::encode(&hash[..16])
}

/// Returns the owner that a secret is sealed for. Ids contain no spaces, so no two keys have the same owner.
fn owner(id: &str, user: &str) -> String {
    format!("{id} {user}")
}
