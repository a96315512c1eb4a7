//! The files in which a take-over names the new primary.
//!
//! A file holds `id (8, big endian) | default storage location (UTF-8) | checksum (8)`. Before data format 4, it held
//! only the id.

use std::fmt;

use braid_boxed::boxed;
use braid_types::{Code, Error, IdentityHasher, Result};
use bytes::Bytes;

/// Number of times that a file is read before it counts as damaged. The damage may have happened in transit.
const ATTEMPTS: u32 = 3;

/// Access to the files that say who owns a location in the object store.
#[boxed]
pub trait OwnerStore: Send + Sync {
    /// Returns the id that this installation shares with those restored from its backups.
    fn installation(&self) -> &str;

    /// Returns the error to report if the marker of a namespace names an unrelated installation.
    async fn foreign_holder(&self, namespace: &str) -> Result<Option<Error>>;

    /// Reads a whole file. Returns `None` only if it does not exist, and no bytes if the store knows it to be damaged.
    async fn read_owner(&self, location: &str, key: &str) -> Result<Option<Bytes>>;

    /// Writes or replaces a file.
    async fn write_owner(&self, location: &str, key: &str, content: Bytes) -> Result<()>;
}

/// The installation that a file names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamespaceOwner {
    /// The installation's [owner id](crate::extend::Ownership::id).
    pub id: u64,
    /// The location in which its servers look for the next take-over; empty if that is unknown.
    pub storage: String,
}

impl NamespaceOwner {
    /// Returns the content of an owner file: the id, the location and a checksum.
    pub fn encode(&self) -> Bytes {
        with_checksum(&[&self.id.to_be_bytes()[..], self.storage.as_bytes()].concat())
    }

    /// Parses the content of an owner file; `None` if it is damaged.
    pub fn decode(file: &[u8]) -> Option<Self> {
        let (id, rest) = file.split_first_chunk::<8>()?;
        let storage = String::from_utf8(rest[..rest.len().saturating_sub(8)].to_vec()).ok()?;
        let owner = Self { id: u64::from_be_bytes(*id), storage };
        // No earlier version wrote the id 0, so eight zero bytes are damage.
        ((rest.is_empty() && owner.id != 0) || owner.encode() == file).then_some(owner)
    }
}

pub(super) fn with_checksum(body: &[u8]) -> Bytes {
    [body, &IdentityHasher::new().bytes(body).finish()[..8]].concat().into()
}

/// One owner file. It is displayed as its URI.
pub struct OwnerFile<'a> {
    store: &'a dyn OwnerStore,
    location: &'a str,
    key: String,
}

impl<'a> OwnerFile<'a> {
    pub(super) fn new(store: &'a dyn OwnerStore, location: &'a str, key: String) -> Self {
        Self { store, location, key }
    }

    /// Returns the file that says who may delete in a storage namespace, or in the folder of a backup.
    pub fn of_namespace(store: &'a dyn OwnerStore, location: &'a str) -> Self {
        Self { store, location, key: "_braid/gc/owner/id".to_owned() }
    }

    /// Returns the file in a default storage location that says who may accept writes.
    pub fn of_installation(store: &'a dyn OwnerStore, location: &'a str) -> Self {
        Self { store, location, key: format!("_braid/installations/{}", store.installation()) }
    }

    /// Returns the owner, or `None` if the file does not exist.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if the file is empty or damaged.
    pub async fn read(&self) -> Result<Option<NamespaceOwner>> {
        self.read_as(NamespaceOwner::decode).await
    }

    pub(super) async fn read_as<T>(&self, decode: fn(&[u8]) -> Option<T>) -> Result<Option<T>> {
        for _ in 0..ATTEMPTS {
            let Some(file) = self.store.read_owner(self.location, &self.key).await? else { return Ok(None) };
            if let Some(content) = decode(&file) {
                return Ok(Some(content));
            }
        }
        Err(self.unusable("is empty or damaged"))
    }

    /// Replaces the file with one that names `owner`.
    pub async fn write(&self, owner: &NamespaceOwner) -> Result<()> {
        self.write_bytes(owner.encode()).await
    }

    pub(super) async fn write_bytes(&self, content: Bytes) -> Result<()> {
        self.store.write_owner(self.location, &self.key, content).await
    }

    /// Returns the error for a file that does not name this installation.
    pub(crate) fn unusable(&self, problem: &str) -> Error {
        let message = format!(
            "the owner file '{self}' {problem}: if this installation should be the primary, run `braid backup take-over`"
        );
        Error::new(Code::PreconditionFailed, self.location, message)
    }
}

impl fmt::Display for OwnerFile<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.location.trim_end_matches('/'), self.key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_formats_are_read_and_a_changed_byte_is_noticed() {
        let owner = NamespaceOwner { id: 7, storage: "s3://lake".to_owned() };
        let file = owner.encode();
        assert_eq!(NamespaceOwner::decode(&file), Some(owner));
        assert_eq!(
            NamespaceOwner::decode(&file[..8]),
            Some(NamespaceOwner { id: 7, storage: String::new() })
        );
        assert_eq!((NamespaceOwner::decode(&[]), NamespaceOwner::decode(&[0; 8])), (None, None));
        for index in 0..file.len() {
            let mut damaged = file.to_vec();
            damaged[index] ^= 1;
            assert_eq!(NamespaceOwner::decode(&damaged), None, "{index}");
        }
    }
}
