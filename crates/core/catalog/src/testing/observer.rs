//! The observer: called once before a commit and once after it, however often its publish is retried.

use braid_boxed::boxed;
use braid_types::{CommitId, Entry, Result};
use parking_lot::Mutex;

use crate::ports::observer::{Observed, Observer};
use crate::ports::row_merge::{RowMerge, RowOutcome};
use crate::ports::table_merge::TableMerge;
use crate::ports::table_store::{TableFile, TableGarbage, TableOutcome, TableStore};
use crate::view::commit_files::CommitFiles;

#[derive(Default)]
pub struct Recorder {
    pub calls: Mutex<Vec<String>>,
}

impl Observer for Recorder {
    fn asked(&self, event: &Observed<'_>) {
        let source = event.source.map(|source| format!(" of {source}")).unwrap_or_default();
        self.calls.lock().push(format!(
            "? {}{source} to {}/{}",
            event.change.name(),
            event.repository,
            event.branch
        ));
    }

    fn made(&self, event: &Observed<'_>, commit: CommitId) {
        self.calls.lock().push(told(event.change.name(), commit));
    }
}

#[boxed]
impl TableStore for Recorder {
    async fn merge_delta(&self, _: &TableMerge<'_>, directory: &str) -> Result<Option<TableOutcome>> {
        self.calls.lock().push(format!("combine {directory}"));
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

    fn has_mergeable_rows(&self, _: &str, _: &str) -> bool {
        false
    }

    async fn merge_rows(&self, _: &RowMerge) -> Result<RowOutcome> {
        unreachable!("no file has rows")
    }

    async fn new_erased_need(
        &self,
        table: &str,
        _: [&CommitFiles; 2],
        _: braid_types::integrity::StorageHistory,
    ) -> Result<Option<(String, braid_types::erasure::Tombstone)>> {
        self.calls.lock().push(format!("erased need {table}"));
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

pub fn told(change: &str, commit: CommitId) -> String {
    format!("! {change} {}", commit.to_hex())
}
