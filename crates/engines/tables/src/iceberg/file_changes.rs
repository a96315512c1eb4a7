//! Reading the manifests of a table within a limit.

use std::collections::{HashMap, HashSet};

use braid_boxed::boxed;
use braid_resources::memory_budget::{Budget, Reservation, budget};
use braid_types::Result;
use bytes::Bytes;
use futures::future::try_join_all;

use super::manifest::Manifest;
use super::manifest_list::{Listed, read_list};
use super::table::TableMetadata;
use crate::error::conflict;
use crate::memory::{FileListMemory, reserve_buffer};

/// Number of manifests that are read concurrently.
const READ_AT_ONCE: usize = 16;

/// How many times its stored size a manifest usually takes while it is decoded or copied.
const EXPANSION: u64 = 8;

/// Reads the files of a table.
#[boxed]
pub trait Files: Sync {
    /// Returns the file at a URI. Fails for one that is larger than [`FILE_BYTES`](crate::FILE_BYTES).
    async fn read(&self, uri: &str) -> Result<Bytes>;

    /// Returns the budget against which reading them counts.
    fn budget(&self) -> &'static Budget {
        budget()
    }
}

/// The manifests that were read for one table. They stay compressed until one is needed.
pub(crate) struct Manifests<'a> {
    files: &'a dyn Files,
    table: &'a TableMetadata,
    /// Each with whether its decompressed size was counted.
    read: HashMap<String, (Bytes, bool)>,
    bytes: usize,
    most_bytes: usize,
    memory: FileListMemory,
    /// The size of the largest, and the memory for decoding it.
    buffer: Option<(u64, Reservation)>,
}

/// Returns the manifests of `list` that `other` lacks.
pub(crate) fn unshared<'a>(list: &'a [Listed], other: &[Listed]) -> Vec<&'a Listed> {
    let other: HashSet<_> = other.iter().map(|listed| &listed.path).collect();
    list.iter().filter(|listed| !other.contains(&listed.path)).collect()
}

impl<'a> Manifests<'a> {
    pub(crate) fn new(files: &'a dyn Files, table: &'a TableMetadata, most_bytes: usize) -> Self {
        Self {
            files,
            table,
            read: HashMap::new(),
            bytes: 0,
            most_bytes,
            memory: FileListMemory::default(),
            buffer: None,
        }
    }

    pub(crate) fn budget(&self) -> &'static Budget {
        self.files.budget()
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
        let Some(uri) = uri else { return Ok(Vec::new()) };
        let mut list = read_list(&self.file(uri).await?)?;
        let mut bytes = 0;
        for listed in list.iter_mut().filter(|listed| listed.lacks_counts()) {
            let manifest = Manifest::read(&self.file(&listed.path).await?)?;
            bytes += manifest.size();
            self.check_size(bytes)?;
            manifest.count_into(listed)?;
        }
        Ok(list)
    }

    pub(crate) async fn load(&mut self, manifests: &[&Listed]) -> Result<()> {
        let new: Vec<_> = manifests.iter().filter(|listed| !self.read.contains_key(&listed.path)).collect();
        let mut largest = 0;
        for new in new.chunks(READ_AT_ONCE) {
            // The sizes in the list refuse too much before it is read, and the real ones count if they are larger.
            let claimed = |listed: &Listed| listed.length.clamp(0, crate::FILE_BYTES as i64) as usize;
            self.memory.add(self.budget(), new.iter().map(|listed| claimed(listed)).sum())?;
            let reads: Vec<_> = new.iter().map(|listed| self.file(&listed.path)).collect();
            for (file, listed) in try_join_all(reads).await?.into_iter().zip(new) {
                largest = largest.max(file.len() as u64);
                self.keep(listed, file.len().saturating_sub(claimed(listed)), file)?;
            }
        }
        if largest > self.buffer.as_ref().map_or(0, |(size, _)| *size) {
            self.buffer = None;
            self.buffer = Some((largest, reserve_buffer(self.budget(), largest * EXPANSION).await?));
        }
        Ok(())
    }

    /// Keeps a manifest that was written.
    pub(crate) fn add(&mut self, listed: &Listed, file: &[u8]) -> Result<()> {
        // The merge holds it a second time.
        self.keep(listed, 2 * file.len(), Bytes::copy_from_slice(file))
    }

    fn keep(&mut self, listed: &Listed, uncounted: usize, file: Bytes) -> Result<()> {
        self.memory.add(self.budget(), uncounted)?;
        self.bytes += file.len();
        self.read.insert(listed.path.clone(), (file, false));
        self.check_size(self.bytes)
    }

    fn check_size(&self, bytes: usize) -> Result<()> {
        if bytes > self.most_bytes {
            return Err(conflict(format_args!(
                "it needs more than {} bytes of manifests to be read",
                self.most_bytes
            )));
        }
        Ok(())
    }

    /// Decodes a manifest that was loaded.
    pub(crate) fn get(&mut self, listed: &Listed) -> Result<Manifest> {
        let (file, is_counted) = self.read.get_mut(&listed.path).expect("it was loaded");
        let manifest = Manifest::read(file)?;
        if !std::mem::replace(is_counted, true) {
            self.bytes += manifest.size();
        }
        self.check_size(self.bytes).map(|()| manifest)
    }
}
