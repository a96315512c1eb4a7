//! The chain, which shows tampering with segments.
//!
//! Each segment has a *link* with the hashes of its row, of its file and of the link before. The *head* says where the chain begins
//! and ends, and what has expired. Both are signed, and change in the transaction that changes the segments. The key is stored in
//! the transaction that first stores the head, so one without the other shows tampering too.

use braid_auth::{AuthError, Keys, PublicKey, Signer};
use braid_kv::Transaction;
use braid_types::Result;
use bytes::Bytes;
use prost::Message;
use ring::digest::{SHA256, digest};

use crate::keys;

/// The purpose of the signing key.
pub(crate) const PURPOSE: &str = "audit log";
const FORMAT: u8 = 1;

/// A value that is stored as a format byte, a signature, and protobuf.
pub(crate) trait Signed: Message + Default {
    /// What the signed text begins with, so that no row passes for one of another kind.
    const CONTEXT: &'static [u8];

    fn signed_by(&self, signer: &Signer) -> Bytes {
        let message = self.encode_to_vec();
        [&[FORMAT][..], &signer.sign(&[Self::CONTEXT, &message].concat()), &message].concat().into()
    }

    /// Returns `None` unless `key` has signed the row.
    fn verified(row: &[u8], key: &PublicKey) -> Option<Self> {
        let (signature, message) = row.strip_prefix(&[FORMAT])?.split_at_checked(64)?;
        key.verifies(&[Self::CONTEXT, message].concat(), signature).then(|| Self::decode(message).ok())?
    }
}

/// The ends of the chain. Times are Unix seconds.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Head {
    /// Number of links that have expired. The first link has the number 1.
    #[prost(uint64, tag = "1")]
    pub(crate) pruned: u64,
    /// The number of the newest link.
    #[prost(uint64, tag = "2")]
    pub(crate) last: u64,
    /// The hash of that link's row; that of the public key while there is none.
    #[prost(bytes = "vec", tag = "3")]
    pub(crate) last_hash: Vec<u8>,
    /// Retention removes the segments whose records are all from before this time, in microseconds.
    #[prost(uint64, tag = "4")]
    pub(crate) expired_before: u64,
    #[prost(int64, tag = "5")]
    pub(crate) began: i64,
    /// Whether it replaces a chain whose head or key was tampered with.
    #[prost(bool, tag = "6")]
    pub(crate) follows_break: bool,
}

/// The place of one segment in the chain.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Link {
    #[prost(uint64, tag = "1")]
    pub(crate) number: u64,
    /// The hash of the previous link's row.
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) previous: Vec<u8>,
    /// The key of the segment's row.
    #[prost(bytes = "bytes", tag = "3")]
    pub(crate) key: Bytes,
    #[prost(bytes = "vec", tag = "4")]
    pub(crate) row_hash: Vec<u8>,
    /// Empty for a file that could not be read when it was adopted.
    #[prost(bytes = "vec", tag = "5")]
    pub(crate) file_hash: Vec<u8>,
    /// Whether the segment is older than the chain.
    #[prost(bool, tag = "6")]
    pub(crate) is_adopted: bool,
}

/// A file that the original of a restored installation has sealed after the backup.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct ForeignFile {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
}

impl Signed for Head {
    const CONTEXT: &'static [u8] = b"braid audit head\0";
}

impl Signed for Link {
    const CONTEXT: &'static [u8] = b"braid audit link\0";
}

impl Signed for ForeignFile {
    const CONTEXT: &'static [u8] = b"braid audit foreign file\0";
}

pub(crate) fn hash(bytes: &[u8]) -> Vec<u8> {
    digest(&SHA256, bytes).as_ref().to_vec()
}

impl Head {
    /// Returns whether retention accounts for the absence of a link's segment.
    pub(crate) fn has_expired(&self, link: &Link) -> bool {
        link.key < keys::segment(keys::batch_id(self.expired_before, 0), "")
    }
}

impl Link {
    /// Returns the link of a segment's row, which has no place yet.
    pub(crate) fn of(key: Bytes, row: &[u8], file_hash: Vec<u8>) -> Self {
        Self { key, row_hash: hash(row), file_hash, ..Self::default() }
    }
}

/// A chain with an authentic head.
pub(crate) struct Chain {
    pub(crate) signer: Signer,
    pub(crate) head: Head,
}

/// What the store has of a chain.
pub(crate) enum Stored {
    Nothing,
    Intact(Box<Chain>),
    /// A head without a key, as a restore without secrets leaves it.
    Keyless,
    /// The key was changed, or the head is missing or was changed.
    Broken,
}

impl Stored {
    pub(crate) async fn load(keys: &Keys, txn: &dyn Transaction) -> Result<Self> {
        let row = txn.get(keys::HEAD).await?;
        let signer = match keys.stored_signer(txn, PURPOSE).await {
            Err(AuthError::Corrupt { .. }) => return Ok(Self::Broken),
            signer => signer?,
        };
        let Some(signer) = signer else {
            return Ok(if row.is_some() { Self::Keyless } else { Self::Nothing });
        };
        let head = row.and_then(|row| Head::verified(&row, &signer.public_key()));
        Ok(head.map_or(Self::Broken, |head| Self::Intact(Box::new(Chain { signer, head }))))
    }
}

impl Chain {
    /// Writes a link after the last one. It counts once the head is [saved](Self::save).
    pub(crate) fn append(&mut self, txn: &mut dyn Transaction, link: Link) {
        self.head.last += 1;
        let link = Link { number: self.head.last, previous: self.head.last_hash.clone(), ..link };
        let row = link.signed_by(&self.signer);
        self.head.last_hash = hash(&row);
        txn.put(self.link_key(link.number), row);
    }

    pub(crate) fn save(&self, txn: &mut dyn Transaction) {
        txn.put(keys::HEAD.into(), self.head.signed_by(&self.signer));
    }

    pub(crate) fn link_key(&self, number: u64) -> Bytes {
        keys::link(&self.signer.public_key(), number)
    }

    /// Returns `None` unless the row is the authentic link with this number.
    pub(crate) fn link(&self, number: u64, row: &[u8]) -> Option<Link> {
        Link::verified(row, &self.signer.public_key()).filter(|link| link.number == number)
    }
}
