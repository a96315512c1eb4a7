//! Ed25519 signatures, which anyone can verify with a public key.
//!
//! Each *purpose* has a random key. It is sealed under the master key, so it stays the same when that is rotated.

use std::fmt;
use std::str::FromStr;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Mode, ScanOptions, Transaction};
use braid_types::{Code, Error};
use bytes::Bytes;
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use zeroize::Zeroizing;

use crate::change::{Change, carry_out};
use crate::key_ring::KeyRing;
use crate::{AuthError, Keys, record};

const FORMAT: u8 = 1;
/// More than there will ever be.
const MAX_PURPOSES: usize = 1000;

/// A private key.
pub struct Signer {
    seed: Zeroizing<Vec<u8>>,
    pair: Ed25519KeyPair,
}

/// The public half of a [`Signer`]. Its text is 64 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PublicKey(pub [u8; 32]);

impl Signer {
    fn from_seed(seed: Zeroizing<Vec<u8>>) -> Option<Self> {
        Ed25519KeyPair::from_seed_unchecked(&seed).ok().map(|pair| Self { seed, pair })
    }

    /// Returns the key that verifies its signatures.
    pub fn public_key(&self) -> PublicKey {
        PublicKey(self.pair.public_key().as_ref().try_into().expect("an Ed25519 key has 32 bytes"))
    }

    /// Returns the signature of a message.
    pub fn sign(&self, message: &[u8]) -> [u8; 64] {
        self.pair.sign(message).as_ref().try_into().expect("an Ed25519 signature has 64 bytes")
    }
}

impl PublicKey {
    /// Returns whether its private key has signed this message.
    pub fn verifies(&self, message: &[u8], signature: &[u8]) -> bool {
        UnparsedPublicKey::new(&ED25519, self.0).verify(message, signature).is_ok()
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl FromStr for PublicKey {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let mut key = [0; 32];
        hex::decode_to_slice(text, &mut key).map(|()| Self(key)).map_err(|_| {
            Error::new(Code::InvalidArgument, "public_key", "a public key is 64 hexadecimal digits")
        })
    }
}

#[boxed]
impl Keys {
    /// Returns a new key, which is not stored yet.
    pub fn new_signer(&self) -> Signer {
        let seed = Zeroizing::new(self.random.bytes::<32>());
        Signer::from_seed(Zeroizing::new(seed.to_vec())).expect("any 32 bytes are a seed")
    }

    /// Returns the key for a purpose, and stores a new one if there is none. It needs a store that allows signed erasures or audit logs.
    pub async fn signer_for(&self, purpose: &str) -> Result<Signer, AuthError> {
        carry_out(&self.kv, "signing key", &EnsureSigner { keys: self, purpose }).await
    }

    /// Returns the public key for a purpose, if it has one.
    pub async fn public_key(&self, purpose: &str) -> Result<Option<PublicKey>, AuthError> {
        let txn = self.kv.begin(Mode::Optimistic).await?;
        Ok(self.stored_signer(&*txn, purpose).await?.map(|signer| signer.public_key()))
    }

    /// Makes `signer` the key for a purpose when `txn` commits.
    pub async fn store_signer(
        &self,
        txn: &mut dyn Transaction,
        purpose: &str,
        signer: &Signer,
    ) -> Result<(), AuthError> {
        put(&self.ring, txn, purpose, &signer.seed).await
    }

    /// Returns the key for a purpose; `None` if `txn` sees none.
    ///
    /// # Errors
    /// [`AuthError::Corrupt`] if it was changed; [`AuthError::WrongMasterKey`] if the store was resealed under a key that this
    /// process lacks.
    pub async fn stored_signer(
        &self,
        txn: &dyn Transaction,
        purpose: &str,
    ) -> Result<Option<Signer>, AuthError> {
        let Some(row) = txn.get(&key(purpose)).await? else { return Ok(None) };
        if let Some(signer) = open(&self.ring, purpose, &row).and_then(Signer::from_seed) {
            return Ok(Some(signer));
        }
        self.ring.sealer_in_use(txn).await?;
        Err(AuthError::Corrupt {
            record: owner(purpose),
            reason: "the master key does not open it".to_owned(),
        })
    }
}

struct EnsureSigner<'a> {
    keys: &'a Keys,
    purpose: &'a str,
}

#[boxed]
impl Change for EnsureSigner<'_> {
    type Answer = Signer;

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<Signer, AuthError> {
        if let Some(signer) = self.keys.stored_signer(txn, self.purpose).await? {
            return Ok(signer);
        }
        let signer = self.keys.new_signer();
        self.keys.store_signer(txn, self.purpose, &signer).await?;
        Ok(signer)
    }
}

/// Seals all signing keys under the master key that `txn` uses. One that was changed stays as it is, and prevents no rotation.
pub(crate) async fn reseal_signers(ring: &KeyRing, txn: &mut dyn Transaction) -> Result<(), AuthError> {
    for (key, row) in txn.scan(&KeyRange::prefix(record::SIGNERS), ScanOptions::first(MAX_PURPOSES)).await? {
        let purpose = record::name_after(record::SIGNERS, &key)?;
        if let Some(seed) = open(ring, &purpose, &row) {
            put(ring, txn, &purpose, &seed).await?;
        }
    }
    Ok(())
}

async fn put(ring: &KeyRing, txn: &mut dyn Transaction, purpose: &str, seed: &[u8]) -> Result<(), AuthError> {
    let sealed = ring.sealer_in_use(txn).await?.seal(&owner(purpose), seed, &*ring.random);
    // A concurrent reseal would miss this key.
    txn.lock(Bytes::from_static(record::CHECK));
    txn.put(key(purpose), [&[FORMAT][..], &sealed].concat().into());
    Ok(())
}

fn open(ring: &KeyRing, purpose: &str, row: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let sealed = row.strip_prefix(&[FORMAT])?;
    ring.sealers.iter().find_map(|sealer| sealer.open(&owner(purpose), sealed).ok())
}

fn key(purpose: &str) -> Bytes {
    [record::SIGNERS, purpose.as_bytes()].concat().into()
}

/// It begins with a space, so that no access key has the same owner.
fn owner(purpose: &str) -> String {
    format!(" signing key for the {purpose}")
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use braid_kv::{Kv, Memory, MemorySettings, Outcome};
    use braid_types::{SeededRandom, SystemClock};

    use super::*;

    #[tokio::test]
    async fn a_key_outlives_a_rotation_and_serves_only_its_purpose() {
        let kv: Arc<dyn Kv> = Arc::new(Memory::new(MemorySettings::default(), Arc::new(SystemClock)));
        let open = async |digits: &[&str]| {
            let master: Vec<_> = digits.iter().map(|digit| digit.repeat(64)).collect();
            let master = master.join(",").parse().unwrap();
            Keys::open(kv.clone(), &master, Arc::new(SeededRandom::new(1))).await.unwrap()
        };
        let old = open(&["1"]).await;
        let signer = old.new_signer();
        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        old.store_signer(&mut *txn, "test", &signer).await.unwrap();
        let row = txn.get(&key("test")).await.unwrap().unwrap();
        txn.put(key("copy"), row);
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));

        open(&["2", "1"]).await.reseal().await.unwrap();
        let new = open(&["2"]).await;
        let txn = kv.begin(Mode::Optimistic).await.unwrap();
        let signature = new.stored_signer(&*txn, "test").await.unwrap().unwrap().sign(b"text");
        let public: PublicKey = signer.public_key().to_string().parse().unwrap();
        assert!(public.verifies(b"text", &signature) && !public.verifies(b"other", &signature));
        assert!(matches!(new.stored_signer(&*txn, "none").await, Ok(None)));
        assert!(matches!(new.stored_signer(&*txn, "copy").await, Err(AuthError::Corrupt { .. })));
        assert!(matches!(old.stored_signer(&*txn, "test").await, Err(AuthError::WrongMasterKey)));
    }
}
