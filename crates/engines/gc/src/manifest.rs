//! The manifest, which names the runs of one version of a ledger. Times are Unix seconds.

use std::collections::{BTreeMap, HashSet};

use braid_files::Part;
use braid_types::Garbage;
use prost::Message;

use crate::run::Run;

/// The files that make up one version of a ledger. Empty by default.
///
/// Releases up to 0.4 know only the first two fields. They take a newer manifest for an empty one, and count again.
#[derive(Clone, PartialEq, Message)]
pub struct Manifest {
    #[prost(message, optional, tag = "1")]
    pub(crate) unmigrated_files: Option<RowList>,
    #[prost(btree_map = "uint32, message", tag = "2")]
    pub(crate) unmigrated_objects: BTreeMap<u32, RowList>,
    #[prost(message, optional, tag = "3")]
    pub(crate) files: Option<Shard>,
    #[prost(btree_map = "uint32, message", tag = "4")]
    pub(crate) objects: BTreeMap<u32, Shard>,
    /// An estimate of the number of files that updates have ever written.
    #[prost(uint64, tag = "5")]
    pub(crate) written: u64,
}

/// The rows of all tree files, or of some of the objects.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Shard {
    #[prost(message, repeated, tag = "1")]
    pub(crate) counts: Vec<Run>,
    /// What has a count of 0 and is not deleted yet.
    #[prost(message, required, tag = "2")]
    pub(crate) unreferenced: RowList,
}

/// Rows, and a summary of those that are condemned.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct RowList {
    /// Before the migration, the one block with all rows of a shard.
    #[prost(message, optional, tag = "1")]
    pub(crate) unmigrated: Option<Part>,
    /// The number of condemned rows, their bytes, and the earliest of their times.
    #[prost(uint64, tag = "2")]
    pub(crate) condemned: u64,
    #[prost(uint64, tag = "3")]
    pub(crate) bytes: u64,
    #[prost(int64, optional, tag = "4")]
    pub(crate) oldest: Option<i64>,
    /// The fingerprint of the pins by which the rows were judged.
    #[prost(fixed64, optional, tag = "5")]
    pub(crate) pins: Option<u64>,
    #[prost(message, optional, tag = "6")]
    pub(crate) run: Option<Run>,
}

impl RowList {
    /// Adds a row to the summary.
    pub(crate) fn note(&mut self, condemned: Option<i64>, bytes: u64) {
        if let Some(time) = condemned {
            self.condemned += 1;
            self.bytes += bytes;
            self.oldest = Some(self.oldest.map_or(time, |oldest| oldest.min(time)));
        }
    }
}

pub(crate) fn is_due(condemned: Option<i64>, cutoff: i64) -> bool {
    condemned.is_some_and(|time| time <= cutoff)
}

impl Manifest {
    /// Returns whether nothing has been counted yet.
    pub fn is_new(&self) -> bool {
        self.file_lists().next().is_none()
    }

    fn file_lists(&self) -> impl Iterator<Item = &RowList> {
        self.files.iter().map(|shard| &shard.unreferenced).chain(&self.unmigrated_files)
    }

    fn object_lists(&self) -> impl Iterator<Item = &RowList> {
        self.objects.values().map(|shard| &shard.unreferenced).chain(self.unmigrated_objects.values())
    }

    fn lists(&self) -> impl Iterator<Item = &RowList> {
        self.file_lists().chain(self.object_lists())
    }

    /// Returns the totals of condemned files and objects.
    pub fn condemned(&self) -> Garbage {
        Garbage {
            commits: 0,
            objects: self.object_lists().map(|list| list.condemned).sum(),
            files: self.file_lists().map(|list| list.condemned).sum(),
            bytes: self.lists().map(|list| list.bytes).sum(),
        }
    }

    /// Returns whether anything was condemned at or before `cutoff`.
    pub fn has_due(&self, cutoff: i64) -> bool {
        self.lists().any(|list| is_due(list.oldest, cutoff))
    }

    /// Returns the shards with objects that were condemned at or before `cutoff`, and their unreferenced rows.
    pub(crate) fn due_shards(&self, cutoff: i64) -> Vec<(u32, &Run)> {
        let due = self.objects.iter().filter(|(_, shard)| is_due(shard.unreferenced.oldest, cutoff));
        due.filter_map(|(number, shard)| Some((*number, shard.unreferenced.run.as_ref()?))).collect()
    }

    pub(crate) fn used_files(&self) -> HashSet<String> {
        let counts = self.files.iter().chain(self.objects.values()).flat_map(|shard| &shard.counts);
        let runs = counts.chain(self.lists().filter_map(|list| list.run.as_ref()));
        let unmigrated = self.lists().filter_map(|list| Some(list.unmigrated.as_ref()?.name.clone()));
        runs.flat_map(Run::files).chain(unmigrated).collect()
    }
}
