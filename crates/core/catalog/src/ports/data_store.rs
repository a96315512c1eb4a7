//! The catalog's interface to the objects that a repository owns.

use braid_boxed::boxed;
use braid_types::{Deletions, Error, Result};

/// An object that a repository owns in its storage namespace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredObject {
    /// Its key in the namespace, or its full address if it is elsewhere.
    pub key: String,
    /// Its size in bytes.
    pub size: u64,
    /// When it was written, in Unix seconds.
    pub written: i64,
}

/// The object store from which a repository's data is deleted.
#[boxed]
pub trait DataStore: Send + Sync + 'static {
    /// Rejects a namespace that another installation holds. An unclaimed one is accepted.
    ///
    /// # Errors
    /// [`Code::NamespaceInUse`](braid_types::Code::NamespaceInUse).
    async fn check_holder(&self, namespace: &str) -> Result<()>;

    /// Returns the address prefixes of all data of the namespace's repository.
    fn own_places(&self, namespace: &str) -> Result<Vec<String>>;

    /// Lists a page of the repository's own objects after `after`, in key order; empty at the end. The marker
    /// of the namespace's holder and the notice of the deletion are excluded.
    async fn own_objects(&self, namespace: &str, after: Option<&str>) -> Result<Vec<StoredObject>>;

    /// Deletes the objects with these keys. Missing ones are ignored. Returns an error for each key that the store refuses to
    /// delete, with that key as its subject.
    async fn delete(&self, namespace: &str, keys: Vec<String>) -> Result<Deletions<Error>>;

    /// Releases a namespace that is now empty.
    async fn release(&self, namespace: &str) -> Result<Deletions<Error>>;
}
