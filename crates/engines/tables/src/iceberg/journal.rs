//! The journal of a table's compactions and overwrites. Merges need it, because the snapshots that would tell the same may expire.

use serde::{Deserialize, Serialize};

use super::relocate::Copies;
use super::table::{Snapshot, TableMetadata};
use crate::stamp::Stamp;

/// Maximum number of entries.
const ENTRIES: usize = 256;

/// How long GC keeps the manifests before and after a compaction.
const KEPT_MILLIS: i64 = 30 * 86_400_000;

/// A change of the current snapshot that was no append.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Rewrite {
    /// The table's lineage until then.
    after_lineage: String,
    pub(crate) is_compaction: bool,
    /// The snapshots that it added.
    pub(crate) snapshots: Vec<i64>,
    /// The manifest lists before and after it, without the table's location if they begin with that.
    lists: [Option<String>; 2],
    /// The table's last sequence number after it.
    pub(crate) sequence_number: i64,
    timestamp_ms: i64,
}

impl TableMetadata {
    /// Records how a commit has moved the current snapshot on from `old`.
    pub(crate) fn record_commit(&mut self, old: Option<&Snapshot>, stamp: &Stamp) {
        let old_id = old.map(|old| old.snapshot_id);
        let new = self.history().into_iter().take_while(|snapshot| Some(snapshot.snapshot_id) != old_id);
        let new: Vec<Snapshot> = new.cloned().collect();
        let continues = new.last().is_some_and(|first| first.parent_snapshot_id == old_id);
        // Some writers overwrite by a delete and an append in one commit.
        if !continues || new.iter().any(|snapshot| !["append", "replace"].contains(&snapshot.operation())) {
            let added = new.iter().filter(|_| continues).map(|snapshot| snapshot.snapshot_id).collect();
            return self.record_rewrite([old, new.first()], added, false, stamp);
        }
        for (index, snapshot) in new.iter().enumerate().rev().filter(|(_, new)| new.operation() == "replace")
        {
            let around = [new.get(index + 1).or(old), Some(snapshot)];
            self.record_rewrite(around, vec![snapshot.snapshot_id], true, &stamp.step(index));
        }
    }

    pub(crate) fn record_rewrite(
        &mut self,
        around: [Option<&Snapshot>; 2],
        snapshots: Vec<i64>,
        is_compaction: bool,
        stamp: &Stamp,
    ) {
        let rewrite = Rewrite {
            lists: around.map(|snapshot| Some(self.shortened(&snapshot?.manifest_list))),
            after_lineage: std::mem::replace(&mut self.braid.lineage, stamp.uuid()),
            is_compaction,
            snapshots,
            sequence_number: self.last_sequence_number,
            timestamp_ms: stamp.millis,
        };
        let journal = &mut self.braid.journal;
        journal.push(rewrite);
        journal.drain(..journal.len().saturating_sub(ENTRIES));
    }

    /// Makes its journal name the copies of manifest lists.
    pub(super) fn relocate_journal(&mut self, copies: &Copies) {
        for (original, (copy, _)) in copies {
            let (original, copy) = (self.shortened(original), self.shortened(copy));
            let lists = self.braid.journal.iter_mut().flat_map(|rewrite| &mut rewrite.lists).flatten();
            lists.filter(|list| **list == original).for_each(|list| list.clone_from(&copy));
        }
    }

    fn shortened(&self, uri: &str) -> String {
        uri.strip_prefix(&self.location).filter(|rest| rest.starts_with('/')).unwrap_or(uri).to_owned()
    }

    /// Returns the URIs of the manifest lists before and after an entry of its journal.
    pub(crate) fn lists_of(&self, rewrite: &Rewrite) -> [Option<String>; 2] {
        let whole = |uri: String| if uri.starts_with('/') { format!("{}{uri}", self.location) } else { uri };
        rewrite.lists.clone().map(|uri| uri.map(whole))
    }

    /// Returns the manifest lists that merges need to see through recent compactions. Their data files are not needed.
    pub fn compacted_manifest_lists(&self, now: &Stamp) -> impl Iterator<Item = String> {
        let oldest = now.millis.saturating_sub(KEPT_MILLIS);
        let recent = self
            .braid
            .journal
            .iter()
            .filter(move |rewrite| rewrite.is_compaction && rewrite.timestamp_ms > oldest);
        recent.flat_map(|rewrite| self.lists_of(rewrite)).flatten()
    }

    /// Returns the entries that each of two versions has made since they parted; `None` if a journal does not reach that far back.
    pub(crate) fn rewrites_apart_from<'a>(&'a self, other: &'a Self) -> Option<[&'a [Rewrite]; 2]> {
        let [ours, theirs] = [self, other].map(|table| -> Vec<_> {
            table
                .braid
                .journal
                .iter()
                .map(|rewrite| &rewrite.after_lineage)
                .chain([&table.braid.lineage])
                .collect()
        });
        ours.iter().enumerate().rev().find_map(|(index, lineage)| {
            let found = theirs.iter().rposition(|other| other == lineage)?;
            Some([&self.braid.journal[index..], &other.braid.journal[found..]])
        })
    }
}
