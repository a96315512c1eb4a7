//! What the catalog asks of the place where committed data lives.

use std::sync::Arc;

use async_trait::async_trait;
use braid_files::FileStore;
use braid_tree::{FileId, RangeStore};
use braid_types::{Code, Error, Result};

use crate::refs_dump::RefsManifest;

/// A folder of a storage namespace for files other than trees and data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Folder {
    /// Packs of history.
    Packs,
    /// The ledger of the garbage collection.
    Gc,
    /// Lists of roots for lakeFS's Spark job.
    GcExports,
    /// Sealed segments of the change feed.
    Events,
    /// Search indexes of ranges.
    Search,
    /// Copies of inline objects, for presigned URLs.
    Inline,
}

impl Folder {
    /// The folder's key in the namespace.
    pub fn key(self) -> &'static str {
        match self {
            Self::Packs => "_braid/packs/",
            Self::Gc => "_braid/gc/",
            Self::Events => "_braid/events/",
            Self::Search => "_braid/search/",
            Self::Inline => "_braid/inline/",
            Self::GcExports => "_lakefs/retention/gc/",
        }
    }
}

/// Opens storage namespaces.
#[async_trait]
pub trait Storage: Send + Sync + 'static {
    /// Takes a namespace for this installation. Taking it again is fine, also after a crash in the middle.
    ///
    /// # Errors
    /// [`braid_types::Code::NamespaceInUse`] if another installation (of Braid or lakeFS) holds it;
    /// [`braid_types::Code::InvalidArgument`] if no such place can be reached.
    async fn claim(&self, namespace: &str) -> Result<()>;

    /// Takes a namespace for this installation, whoever holds it.
    async fn take_over(&self, namespace: &str) -> Result<()>;

    /// Keeps the manifest of a dump of references in a namespace, in place of any before.
    async fn put_refs_manifest(&self, namespace: &str, manifest: &RefsManifest) -> Result<()>;

    /// The manifest that is kept in a namespace, by whomever; `None` if there is none.
    ///
    /// # Errors
    /// [`braid_types::Code::Corrupt`] if it cannot be read.
    async fn refs_manifest(&self, namespace: &str) -> Result<Option<RefsManifest>>;

    /// The ranges and metaranges of a namespace.
    async fn ranges(&self, namespace: &str) -> Result<Arc<dyn RangeStore>>;

    /// The same for commits, if those may be answered before their files are durable: then what is written here must be
    /// [made durable](Self::make_durable) later.
    async fn fast_ranges(&self, namespace: &str) -> Result<Option<Arc<dyn RangeStore>>> {
        let _ = namespace;
        Ok(None)
    }

    /// The files in a folder of a namespace.
    fn files(&self, namespace: &str, folder: Folder) -> Result<Arc<dyn FileStore>> {
        Err(Error::new(
            Code::InvalidArgument,
            namespace,
            format!("storage namespace '{namespace}' has no folder '{}'", folder.key()),
        ))
    }

    /// Makes files durable that were written to the [fast ranges](Self::fast_ranges).
    ///
    /// # Errors
    /// [`braid_types::Code::Corrupt`] if one of them is lost.
    async fn make_durable(&self, namespace: &str, files: &[FileId]) -> Result<()> {
        let _ = (namespace, files);
        Ok(())
    }
}
