//! The snapshots of a table that readers see, or may come to see.

use std::collections::HashSet;

use braid_types::Result;

use super::table::{RefKind, Snapshot, TableMetadata};
use super::upkeep::COPIED;

/// The key by which a snapshot names the staged one that it publishes.
const SOURCE_SNAPSHOT: &str = "source-snapshot-id";

/// Why a snapshot matters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Head<'a> {
    /// It is the current one.
    Current,
    /// One of the table's own branches is there.
    Branch(&'a str),
    /// Nothing shows that the snapshot with this id was ever published, so it may await its audit.
    Staged(i64),
    /// One of the table's own tags is there.
    Tag(&'a str),
}

impl Head<'_> {
    /// Returns whether writers go on from it.
    pub fn is_live(self) -> bool {
        matches!(self, Self::Current | Self::Branch(_))
    }
}

impl TableMetadata {
    /// Returns the heads in the order of their kinds, with the URIs of their manifest lists.
    pub fn heads(&self) -> Result<Vec<(Head<'_>, &str)>> {
        let mut heads = Vec::from_iter(self.current_manifest_list().map(|list| (Head::Current, list)));
        let mut tags = Vec::new();
        for (name, target) in
            self.refs.iter().filter(|(_, at)| Some(at.snapshot_id) != self.current_snapshot_id)
        {
            let list = self.snapshot(target.snapshot_id)?.manifest_list.as_str();
            match target.kind {
                RefKind::Branch => heads.push((Head::Branch(name), list)),
                RefKind::Tag => tags.push((Head::Tag(name), list)),
            }
        }
        heads.extend(self.staged().map(|staged| (Head::Staged(staged.snapshot_id), &*staged.manifest_list)));
        heads.append(&mut tags);
        Ok(heads)
    }

    /// Returns the URIs of the manifest lists of its [staged](Head::Staged) snapshots.
    pub fn staged_manifest_lists(&self) -> impl Iterator<Item = &str> {
        self.staged().map(|snapshot| snapshot.manifest_list.as_str())
    }

    /// Returns the snapshots that no ref reaches, that never were current, and that no other one has published.
    fn staged(&self) -> impl Iterator<Item = &Snapshot> {
        let reached = self.refs.values().flat_map(|target| self.ancestors(Some(target.snapshot_id)));
        let mut published: HashSet<i64> = reached.map(|snapshot| snapshot.snapshot_id).collect();
        published.extend(self.snapshot_log.iter().map(|logged| logged.snapshot_id));
        let sources = self.snapshots.iter().filter_map(|snapshot| snapshot.summary.get(SOURCE_SNAPSHOT));
        published.extend(sources.filter_map(|id| id.parse::<i64>().ok()));
        self.snapshots.iter().filter(move |snapshot| {
            !published.contains(&snapshot.snapshot_id) && !snapshot.summary.contains_key(COPIED)
        })
    }
}
