//! The catalog's interface to the store of committed data.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_files::FileStore;
use braid_tree::{FileId, RangeStore, TreeError};
use braid_types::erasure::ErasedData;
use braid_types::{Code, Error, Random, Result, Time};

use crate::model::refs_dump::RefsManifest;
use crate::ports::owner_file::OwnerStore;
use crate::record::BackupRecord;

/// A folder of a storage namespace for files other than trees and data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Folder {
    /// Packs of history.
    Packs,
    /// The ledger of the garbage collection.
    Gc,
    /// Sealed segments of the change feed.
    Events,
    /// Search indexes of ranges.
    Search,
    /// Copies of inline objects, for presigned URLs.
    Inline,
    /// Supplements of dumps.
    Dumps,
    /// The files of Iceberg tables, in a folder for each.
    Tables,
    /// Flat copies of paged trees, for lakeFS. They share their folder with the ranges.
    FlatCopies,
    /// Segments of the audit log, which has a location of its own.
    Audit,
    /// The plans, records and receipts of erasures.
    Erasures,
    /// The filters by which erasures find data.
    Filters,
}

impl Folder {
    /// Returns the folder's key in the namespace.
    pub fn key(self) -> &'static str {
        match self {
            Self::Packs => "_braid/packs/",
            Self::Gc => "_braid/gc/",
            Self::Events => "_braid/events/",
            Self::Search => "_braid/search/",
            Self::Inline => "_braid/inline/",
            Self::Dumps => "_braid/dumps/",
            Self::Tables => "_braid/tables/",
            Self::FlatCopies => FileId::LAKEFS_FOLDER,
            Self::Erasures => "_braid/erasures/",
            Self::Filters => "_braid/filters/",
            Self::Audit => "segments/",
        }
    }
}

/// Opens storage namespaces.
#[boxed]
pub trait Storage: Send + Sync + 'static {
    /// Claims a namespace for this installation. Idempotent, even after a crash midway.
    ///
    /// # Errors
    /// [`braid_types::Code::NamespaceInUse`] if another installation (of Braid or lakeFS) holds it;
    /// [`braid_types::Code::InvalidArgument`] if the location is unreachable.
    async fn claim(&self, namespace: &str) -> Result<()>;

    /// Claims a namespace for this installation, even if another holds it.
    async fn take_over(&self, namespace: &str) -> Result<()>;

    /// Returns the store of owner files; `None` if no other installation can reach this storage.
    fn owners(&self) -> Option<&dyn OwnerStore> {
        None
    }

    /// Stores the manifest of a refs dump in a namespace, replacing any previous one.
    async fn put_refs_manifest(&self, namespace: &str, manifest: &RefsManifest) -> Result<()>;

    /// Reads the manifest in a namespace, regardless of its writer; `None` if there is none.
    ///
    /// # Errors
    /// [`braid_types::Code::Corrupt`] if it cannot be read.
    async fn refs_manifest(&self, namespace: &str) -> Result<Option<RefsManifest>>;

    /// Returns the store of a namespace's ranges and metaranges.
    async fn ranges(&self, namespace: &str) -> Result<Arc<dyn RangeStore>>;

    /// Returns whether a file of a tree is stored, whatever caches hold.
    async fn has_file(&self, namespace: &str, file: FileId) -> Result<bool> {
        match self.ranges(namespace).await?.file(file).await {
            Err(TreeError::Missing { .. }) => Ok(false),
            read => Ok(read.map(|_| true)?),
        }
    }

    /// Like [`has_file`](Self::has_file), but a file that is only in the [fast ranges](Self::fast_ranges) does not count.
    async fn has_durable_file(&self, namespace: &str, file: FileId) -> Result<bool> {
        self.has_file(namespace, file).await
    }

    /// Returns the time by the clock of a namespace's store; `None` if it has none.
    async fn now(&self, namespace: &str, random: &dyn Random) -> Result<Option<Time>> {
        let _ = (namespace, random);
        Ok(None)
    }

    /// Writes or removes the notice that a job is deleting in a namespace. A store that no request can reach late needs none.
    async fn set_deletion_notice(&self, namespace: &str, is_set: bool) -> Result<()> {
        let _ = (namespace, is_set);
        Ok(())
    }

    /// Returns the age of that notice by the clock of the namespace's store; `None` if there is none.
    async fn age_of_deletion_notice(&self, namespace: &str, random: &dyn Random) -> Result<Option<Duration>> {
        let _ = (namespace, random);
        Ok(None)
    }

    /// Lists this installation's backups in the folder `place`, or the backup that `place` is. Returns `None` if its bucket
    /// does not exist.
    async fn backups(&self, place: &str) -> Result<Option<Vec<BackupRecord>>> {
        let _ = place;
        Ok(None)
    }

    /// Returns the other names of an address prefix, if its bucket has been replaced by a replica, or is one.
    fn aliases(&self, prefix: &str) -> Vec<String> {
        let _ = prefix;
        Vec::new()
    }

    /// Returns all data that this process knows to be erased.
    fn erased_data(&self) -> Arc<ErasedData> {
        Arc::default()
    }

    /// Returns the other namespaces that would keep files in the same folders as this one.
    fn overlapping(&self, namespace: &str) -> Result<Vec<String>> {
        let _ = namespace;
        Ok(Vec::new())
    }

    /// Returns the range store for commits, if they may be acknowledged before their files are durable. Files
    /// written to it must be [made durable](Self::make_durable) later.
    async fn fast_ranges(&self, namespace: &str) -> Result<Option<Arc<dyn RangeStore>>> {
        let _ = namespace;
        Ok(None)
    }

    /// Returns the file store for a folder of a namespace.
    fn files(&self, namespace: &str, folder: Folder) -> Result<Arc<dyn FileStore>> {
        Err(Error::new(
            Code::InvalidArgument,
            namespace,
            format!("storage namespace '{namespace}' has no folder '{}'", folder.key()),
        ))
    }

    /// Makes files written to the [fast ranges](Self::fast_ranges) durable.
    ///
    /// # Errors
    /// [`braid_types::Code::Corrupt`] if one of them is lost.
    async fn make_durable(&self, namespace: &str, files: &[FileId]) -> Result<()> {
        let _ = (namespace, files);
        Ok(())
    }
}
