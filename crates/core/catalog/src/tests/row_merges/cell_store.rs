//! A store of tables whose files are their checksums. `a-b` has two rows, whose keys are their positions.

use std::time::Duration;

use braid_boxed::boxed;
use braid_tree::Side;
use braid_types::erasure::Tombstone;
use braid_types::integrity::StorageHistory;
use braid_types::{Code, Entry, Error, Result, RowConflict, RowConflictKind};
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::ports::row_merge::{BaseVersion, FileVersions, MergedRows, RowMerge, RowOutcome};
use crate::ports::table_merge::TableMerge;
use crate::ports::table_store::{TableFile, TableGarbage, TableOutcome, TableStore};
use crate::testing::lake::entry;
use crate::view::commit_files::CommitFiles;

/// The merge of a file of this size waits until a test lets it go on.
pub(super) const LARGE: u64 = 1 << 30;

#[derive(Default)]
pub(super) struct CellStore {
    /// `try` or `write` for each merge of rows.
    pub(super) calls: Mutex<Vec<&'static str>>,
    pub(super) has_begun: Notify,
    pub(super) may_go_on: Notify,
}

/// `decide` is asked for the winner of each conflict.
fn merge_cells(versions: &FileVersions, decide: &mut dyn FnMut(usize, [&str; 3]) -> Side) -> String {
    let base = match &versions.base {
        BaseVersion::Absent => String::new(),
        BaseVersion::Stored(entry) => entry.checksum.clone(),
        BaseVersion::Merged(bases) => merge_cells(bases, &mut |_, _| panic!("the bases conflict")),
    };
    let mut merged = Vec::new();
    let sides = versions.destination.checksum.split('-').zip(versions.source.checksum.split('-'));
    for (at, (ours, theirs)) in sides.enumerate() {
        let old = base.split('-').nth(at).unwrap_or_default();
        let is_theirs =
            ours == old || ours != theirs && theirs != old && decide(at, [old, ours, theirs]) == Side::Source;
        merged.push(if is_theirs { theirs } else { ours });
    }
    merged.join("-")
}

#[boxed]
impl TableStore for CellStore {
    fn has_mergeable_rows(&self, path: &str, content_type: &str) -> bool {
        path.ends_with(".csv") || content_type == "text/csv"
    }

    async fn merge_rows(&self, merge: &RowMerge) -> Result<RowOutcome> {
        self.calls.lock().push(if merge.is_trial { "try" } else { "write" });
        if merge.versions.count_bytes() >= LARGE {
            self.has_begun.notify_one();
            let waited = tokio::time::timeout(Duration::from_secs(60), self.may_go_on.notified()).await;
            waited.expect("others go on while rows are merged");
        }
        if merge.versions.list_entries().iter().any(|entry| entry.checksum == "missing") {
            return Err(Error::new(Code::DataNotFound, merge.path.as_str(), "the bucket lacks its data"));
        }
        if merge.versions.source.checksum.contains(';') {
            let reason = "the source has no key column: its first row is 'secret'".to_owned();
            return Ok(RowOutcome::without_choices(MergedRows::Refused(reason)));
        }
        let (mut outcome, mut first) = (RowOutcome::without_choices(MergedRows::Unwritten), Vec::new());
        let merged = merge_cells(&merge.versions, &mut |at, cells| {
            let key = vec![at.to_string()];
            let chosen = merge.choices.iter().position(|choice| choice.key == key);
            let side = chosen.map(|chosen| merge.choices[chosen].side).or(merge.rest);
            outcome.used_choices.extend(chosen);
            outcome.has_decided |= side.is_some();
            if side.is_none() {
                let [base, destination, source] = cells.map(|cell| Some(cell.to_owned()));
                first.push(RowConflict {
                    kind: RowConflictKind::Cell,
                    key,
                    column: None,
                    base,
                    destination,
                    source,
                });
            }
            side.unwrap_or(Side::Dest)
        });
        if !first.is_empty() {
            outcome.rows = MergedRows::Conflicts { total: first.len() as u64, first };
        } else if !merge.is_trial {
            let address = format!("data/merged-{}", self.calls.lock().len());
            outcome.rows = MergedRows::Written(Entry { address, ..entry(&merged) });
        }
        Ok(outcome)
    }

    async fn merge_delta(&self, _: &TableMerge<'_>, _: &str) -> Result<Option<TableOutcome>> {
        Ok(Some(TableOutcome::one_sided(Vec::new())))
    }

    async fn merge_entries(
        &self,
        _: &TableMerge<'_>,
        _: &str,
        _: [Option<Entry>; 3],
    ) -> Result<TableOutcome> {
        unreachable!("there is no Iceberg table")
    }

    async fn new_erased_need(
        &self,
        _: &str,
        _: [&CommitFiles; 2],
        _: StorageHistory,
    ) -> Result<Option<(String, Tombstone)>> {
        Ok(None)
    }

    async fn references(&self, _: &str, _: &TableFile) -> Result<Option<Vec<TableFile>>> {
        unreachable!("no GC runs")
    }

    async fn garbage(&self, _: &str) -> Result<TableGarbage> {
        unreachable!("no GC runs")
    }

    async fn set_garbage(&self, _: &str, _: &TableGarbage) -> Result<()> {
        unreachable!("no GC runs")
    }
}
