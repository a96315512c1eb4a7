//! Reading the manifests of a table within a limit.

use std::collections::{HashMap, HashSet};

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;
use futures::future::try_join_all;

use super::manifest::Manifest;
use super::manifest_list::{Listed, read_list};
use super::table::TableMetadata;
use crate::error::conflict;

/// Number of manifests that are read concurrently.
const READ_AT_ONCE: usize = 16;

/// Reads the files of a table.
#[boxed]
pub trait Files: Sync {
    /// Returns the file at a URI. Fails for one that is larger than [`FILE_BYTES`](crate::FILE_BYTES).
    async fn read(&self, uri: &str) -> Result<Bytes>;
}

/// The manifests that were read for one table.
pub(crate) struct Manifests<'a> {
    files: &'a dyn Files,
    table: &'a TableMetadata,
    read: HashMap<String, Manifest>,
    bytes: usize,
    most_bytes: usize,
}

/// Returns the manifests of `list` that `other` lacks.
pub(crate) fn unshared<'a>(list: &'a [Listed], other: &[Listed]) -> Vec<&'a Listed> {
    let other: HashSet<_> = other.iter().map(|listed| &listed.path).collect();
    list.iter().filter(|listed| !other.contains(&listed.path)).collect()
}

impl<'a> Manifests<'a> {
    pub(crate) fn new(files: &'a dyn Files, table: &'a TableMetadata, most_bytes: usize) -> Self {
        Self { files, table, read: HashMap::new(), bytes: 0, most_bytes }
    }

    /// The server can read more than the table's writers may, so it follows no path out of the table.
    async fn file(&self, uri: &str) -> Result<Bytes> {
        if !self.table.owns(uri) {
            return Err(conflict(format_args!("'{uri}' is not in its location")));
        }
        self.files.read(uri).await
    }

    /// Returns the manifests of a version's current snapshot.
    pub(crate) async fn list(&self, version: &TableMetadata) -> Result<Vec<Listed>> {
        self.list_at(version.current_manifest_list()).await
    }

    pub(crate) async fn list_at(&self, uri: Option<&str>) -> Result<Vec<Listed>> {
        match uri {
            Some(uri) => read_list(&self.file(uri).await?),
            None => Ok(Vec::new()),
        }
    }

    pub(crate) async fn load(&mut self, manifests: &[&Listed]) -> Result<()> {
        let new: Vec<_> = manifests.iter().filter(|listed| !self.read.contains_key(&listed.path)).collect();
        for new in new.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = new.iter().map(|listed| self.file(&listed.path)).collect();
            for (file, listed) in try_join_all(reads).await?.into_iter().zip(new) {
                self.add(listed, &file)?;
            }
        }
        Ok(())
    }

    /// Keeps a manifest that was read or written.
    pub(crate) fn add(&mut self, listed: &Listed, file: &[u8]) -> Result<()> {
        let manifest = Manifest::read(file)?;
        self.bytes += manifest.size() + file.len();
        if self.bytes > self.most_bytes {
            return Err(conflict(format_args!(
                "it needs more than {} bytes of manifests to be read",
                self.most_bytes
            )));
        }
        self.read.insert(listed.path.clone(), manifest);
        Ok(())
    }

    /// Returns a manifest that was loaded.
    pub(crate) fn get(&self, listed: &Listed) -> &Manifest {
        &self.read[&listed.path]
    }
}
