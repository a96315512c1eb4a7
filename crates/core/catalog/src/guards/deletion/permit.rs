//! The calls that delete or replace files, once the guard has allowed it.
#![expect(clippy::disallowed_methods, reason = "only the deletion guard creates a permit")]

use braid_boxed::boxed;
use braid_types::{Deletions, Error, Result};

use crate::context::Context;
use crate::model::refs_dump::RefsManifest;
use crate::ports::data_store::DataStore;
use crate::ports::storage::Folder;
use crate::ports::table_store::{TableGarbage, TableStore};

/// Permission to delete or replace one batch of files in one namespace. See [`DeletionGuard`](crate::guards::deletion::DeletionGuard).
pub struct DeletionPermit<'a> {
    context: &'a Context,
    namespace: &'a str,
}

impl<'a> DeletionPermit<'a> {
    pub(super) fn new(context: &'a Context, namespace: &'a str) -> Self {
        Self { context, namespace }
    }

    /// Deletes files of a folder. Missing ones are ignored.
    #[boxed]
    pub async fn delete_files(&self, folder: Folder, names: &[String]) -> Result<()> {
        self.context.parts.storage.files(self.namespace, folder)?.delete(names).await
    }

    /// Deletes objects by their keys or addresses, and the fast copies of the trees among them. A failure has its key as the subject.
    pub async fn delete_objects(&self, store: &dyn DataStore, keys: Vec<String>) -> Result<Deletions<Error>> {
        store.delete(self.namespace, keys).await
    }

    /// Deletes the files that say whose namespace this is.
    pub async fn release(&self, store: &dyn DataStore) -> Result<Deletions<Error>> {
        store.release(self.namespace).await
    }

    /// Makes a dump the namespace's latest.
    pub async fn replace_dump(&self, manifest: &RefsManifest) -> Result<()> {
        self.context.parts.storage.put_refs_manifest(self.namespace, manifest).await
    }

    /// Replaces the list of the files that no table reaches.
    pub async fn replace_table_garbage(&self, tables: &dyn TableStore, garbage: &TableGarbage) -> Result<()> {
        tables.set_garbage(self.namespace, garbage).await
    }
}
