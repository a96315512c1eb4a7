//! The interface to the buckets that are imported, and to their inventories.

use braid_boxed::boxed;
use braid_types::{Result, Time};
use futures::stream::BoxStream;

use crate::model::import_source::ImportSource;

/// An object store to import from.
#[boxed]
pub trait ImportStore: Send + Sync + 'static {
    /// Rejects a source that is unreachable or in `namespace`, the repository's own.
    ///
    /// # Errors
    /// [`braid_types::Code::InvalidArgument`] names the source and the rule.
    fn check(&self, namespace: &str, source: &ImportSource) -> Result<()>;

    /// Lists objects whose addresses begin with `uri` and are greater than `after`, in the store's order.
    /// Returns one page of any size, which is empty at the end.
    async fn list(&self, uri: &str, after: Option<&str>) -> Result<Vec<Importable>>;

    /// Lists all objects whose addresses begin with `uri`, in any order. Called only if that of
    /// [`list`](Self::list) turns out not to be byte order.
    async fn list_all(&self, uri: &str) -> Result<Vec<Importable>> {
        let mut objects: Vec<Importable> = Vec::new();
        loop {
            let mut page = self.list(uri, objects.last().map(|last| last.address.as_str())).await?;
            if page.is_empty() {
                return Ok(objects);
            }
            objects.append(&mut page);
        }
    }

    /// Returns the first address that begins with `uri` and is greater than `after`. Its object need not be importable.
    async fn first(&self, uri: &str, after: Option<&str>) -> Result<Option<String>> {
        Ok(self.list(uri, after).await?.into_iter().next().map(|object| object.address))
    }

    /// Returns whether any process can begin a listing of `uri` anywhere, at the cost of one page.
    fn can_seek(&self, uri: &str) -> bool {
        let _ = uri;
        true
    }

    /// Returns the reader of inventories, if this store has any.
    fn inventories(&self) -> Option<&dyn InventoryStore> {
        None
    }

    /// Looks up one object.
    async fn find(&self, uri: &str) -> Result<Importable>;
}

/// An object that can be imported.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Importable {
    /// Its full address, such as `s3://bucket/key`.
    pub address: String,
    /// Its size in bytes.
    pub size: u64,
    /// Its entity tag, without quotes.
    pub etag: String,
    /// Its MIME type; may be empty.
    pub content_type: String,
    /// Its modification time.
    pub mtime: Time,
}

/// Reads inventories: files that list the objects of a bucket. They are users' input.
#[boxed]
pub trait InventoryStore: Send + Sync {
    /// Rejects the address of a manifest unless its folder could be imported into a repository with this `namespace`.
    fn check_manifest(&self, namespace: &str, manifest: &str) -> Result<()>;

    /// Reads the manifest at an address, and verifies that it is intact and is about the bucket of `uri`.
    async fn manifest(&self, address: &str, uri: &str) -> Result<InventoryManifest>;

    /// Returns pages of those objects in a file that a listing of `uri` would have had, in any order. Unless the file is intact, the
    /// stream ends with an error.
    fn objects(&self, file: &InventoryFile, uri: &str)
    -> Result<BoxStream<'static, Result<Vec<Importable>>>>;
}

/// What an inventory says about itself.
#[derive(Debug, Clone)]
pub struct InventoryManifest {
    /// Its files.
    pub files: Vec<InventoryFile>,
    /// When the store began to make it, if that is known.
    pub created: Option<Time>,
}

/// A file of an inventory, as its manifest describes it.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct InventoryFile {
    /// Its full address.
    #[prost(string, tag = "1")]
    pub address: String,
    /// Its size in bytes.
    #[prost(uint64, tag = "2")]
    pub size: u64,
    /// Its MD5 in hexadecimal.
    #[prost(string, tag = "3")]
    pub md5: String,
    /// The names of its columns if it is CSV; `None` for Parquet.
    #[prost(string, optional, tag = "4")]
    pub csv_schema: Option<String>,
}
