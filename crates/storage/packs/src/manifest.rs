//! The list of a repository's packs.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_files::{FileStore, Footer, Part, read_checked};
use braid_types::Result;
use bytes::Bytes;
use prost::Message;
use xxhash_rust::xxh3::xxh3_64;

/// Number of bytes that are asked for of a manifest's file.
const MAX_BYTES: u64 = 1 << 30;

/// The files that make up one version of a repository's packs.
#[derive(Clone, PartialEq, Message)]
pub struct Manifest {
    /// Grows by one with each manifest of the repository.
    #[prost(uint64, tag = "1")]
    pub version: u64,
    /// Oldest first.
    #[prost(message, repeated, tag = "2")]
    pub(crate) graph: Vec<Run>,
    #[prost(message, repeated, tag = "3")]
    pub(crate) paths: Vec<Run>,
    /// At most one.
    #[prost(message, repeated, tag = "4")]
    pub(crate) prefixes: Vec<Run>,
    /// The number of changes that the prefix rows stand for.
    #[prost(uint64, tag = "5")]
    pub(crate) prefix_paths: u64,
    /// The file that tells other readers of path packs that there are prefix rows.
    #[prost(string, optional, tag = "6")]
    pub(crate) notice: Option<String>,
    #[prost(message, repeated, tag = "7")]
    pub(crate) relocations: Vec<Run>,
    /// The position from which on all relocations have rows; `None` if they are not recorded.
    #[prost(uint32, optional, tag = "8")]
    pub relocations_from: Option<u32>,
    /// Whether the graph has the links of rollbacks. Release 0.5 writes none, and drops this field when it packs.
    #[prost(bool, tag = "9")]
    pub has_rollbacks: bool,
}

/// Files whose rows are sorted from the first file to the last.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Run {
    #[prost(message, repeated, tag = "1")]
    pub(crate) files: Vec<PackFile>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct PackFile {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(uint64, tag = "2")]
    pub(crate) bytes: u64,
    #[prost(uint64, tag = "3")]
    pub(crate) rows: u64,
    #[prost(uint64, tag = "4")]
    pub(crate) footer_start: u64,
    #[prost(fixed64, tag = "5")]
    pub(crate) footer_checksum: u64,
    /// Empty in a graph pack.
    #[prost(bytes = "bytes", tag = "6")]
    pub(crate) first_path: Bytes,
    #[prost(bytes = "bytes", tag = "7")]
    pub(crate) last_path: Bytes,
}

impl PackFile {
    pub(crate) async fn footer(&self, store: &dyn FileStore) -> Result<Arc<Footer>> {
        Footer::read(store, &self.footer_part()).await
    }

    fn footer_part(&self) -> Part {
        Part {
            name: self.name.clone(),
            start: self.footer_start,
            end: self.bytes,
            checksum: self.footer_checksum,
        }
    }
}

impl Run {
    pub(crate) fn rows(&self) -> u64 {
        self.files.iter().map(|file| file.rows).sum()
    }
}

pub(crate) fn files(runs: &[Run]) -> impl Iterator<Item = &PackFile> {
    runs.iter().flat_map(|run| &run.files)
}

impl Manifest {
    /// Returns the number of packed commits.
    pub fn commits(&self) -> u64 {
        self.graph.iter().map(Run::rows).sum()
    }

    /// Returns the number of changes in the packed commits.
    pub fn changes(&self) -> u64 {
        self.paths.iter().map(Run::rows).sum::<u64>() + self.prefix_paths
    }

    /// Returns whether it has prefix rows, which releases up to 0.4 would overlook.
    pub fn has_prefixes(&self) -> bool {
        !self.prefixes.is_empty()
    }

    /// Returns the total size of the files.
    pub fn bytes(&self) -> u64 {
        self.files().map(|file| file.bytes).sum()
    }

    /// Returns where each file has its footer.
    pub fn footers(&self) -> Vec<Part> {
        self.files().map(PackFile::footer_part).collect()
    }

    /// Returns the next manifest, without any packs.
    #[must_use]
    pub fn emptied(&self) -> Self {
        Self { version: self.version + 1, ..Self::default() }
    }

    pub(crate) fn files(&self) -> impl Iterator<Item = &PackFile> {
        files(&self.graph)
            .chain(files(&self.paths))
            .chain(files(&self.prefixes))
            .chain(files(&self.relocations))
    }

    fn used_names(&self) -> HashSet<String> {
        self.files().map(|file| file.name.clone()).chain(self.notice.clone()).chain([self.name()]).collect()
    }

    /// Returns the files that can be deleted: those replaced by a merge, or left by a failed builder or an
    /// earlier repository. This must be the newest manifest, read after the files were listed. Files for the
    /// next manifest are kept, since their builder may be running.
    pub fn unused(&self, mut listed: Vec<String>) -> Vec<String> {
        let used = self.used_names();
        listed.retain(|name| {
            !used.contains(&**name) && version_in(name).is_some_and(|version| version != self.version + 1)
        });
        listed
    }

    /// Returns those of the listed files that this manifest is the first to use.
    pub fn added(&self, listed: &[String]) -> Vec<String> {
        let used = self.used_names();
        let is_added =
            |name: &&String| used.contains(name.as_str()) && version_in(name) == Some(self.version);
        listed.iter().filter(is_added).cloned().collect()
    }

    /// Writes the manifest beside its files, where a restore finds it.
    #[boxed]
    pub async fn save(&self, store: &dyn FileStore) -> Result<()> {
        store.write(&self.name(), self.encode_to_vec().into()).await
    }

    /// Reads the saved manifests that are intact, the newest first. Their files may be gone.
    #[boxed]
    pub async fn saved(store: &dyn FileStore) -> Result<Vec<Self>> {
        let mut found = Vec::new();
        for name in store.list().await?.into_iter().filter(|name| name.starts_with("manifests/")) {
            let check = |file| Self::decode(file).ok().filter(|manifest| manifest.name() == name).ok_or(());
            found.extend(read_checked(store, &name, 0..MAX_BYTES, check).await?);
        }
        found.sort_unstable_by_key(|manifest| Reverse(manifest.version));
        Ok(found)
    }

    /// Returns the name of its file, which includes its checksum.
    fn name(&self) -> String {
        format!("manifests/{}-{:016x}.pb", self.version, xxh3_64(&self.encode_to_vec()))
    }
}

/// Returns the name of a builder's file for the manifest of this version.
pub(crate) fn file_name(folder: &str, version: u64, builder: u128, number: u32) -> String {
    format!("{folder}/{version}-{builder:032x}-{number}.parquet")
}

fn version_in(name: &str) -> Option<u64> {
    let (_, stem) = name.strip_suffix(".parquet").or(name.strip_suffix(".pb"))?.split_once('/')?;
    stem.split_once('-').filter(|_| !stem.contains('/'))?.0.parse().ok()
}
