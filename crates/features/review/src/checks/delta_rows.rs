//! How `max_deleted` counts the rows of Delta tables, from the statistics in their logs.

use std::collections::BTreeSet;

use braid_catalog::extend::CommitFiles;
use braid_tables::delta::{LOG, Log, LogFile};
use braid_types::{Code, Result};

use super::amounts::is_above;
use super::changed_files::ChangedFiles;
use super::run::RunningChecks;

/// Maximum number of objects among which other tables are looked for.
const SEARCHED_OBJECTS: usize = 100_000;

/// The rows of the tables that were counted so far.
#[derive(Default)]
pub(super) struct DeltaRows {
    tables: BTreeSet<String>,
    pub(super) deleted: u64,
    /// What they had before the change.
    pub(super) all: u64,
}

impl RunningChecks<'_> {
    /// Counts a table that changes. Returns how many rows it loses under `prefix`; `None` if its log does not tell.
    pub(super) async fn count_changed_delta_table(
        &self,
        trees: &ChangedFiles,
        table: &str,
        prefix: &str,
        rows: &mut DeltaRows,
    ) -> Result<Option<u64>> {
        let Some(before) = self.earlier_delta_rows(trees, table, prefix).await? else { return Ok(None) };
        let after = match self.delta_rows(&trees.after, table, prefix).await {
            Err(error) if error.code() == Code::LimitExceeded => None,
            after => after?,
        };
        let Some(lost) = after.map(|after| before.saturating_sub(after)) else { return Ok(None) };
        rows.tables.insert(table.to_owned());
        (rows.deleted, rows.all) = (rows.deleted.saturating_add(lost), rows.all.saturating_add(before));
        Ok(Some(lost))
    }

    /// Counts the other tables under `prefix`, only until they have enough rows.
    pub(super) async fn count_other_delta_tables(
        &self,
        trees: &ChangedFiles,
        (prefix, percent): (&str, f64),
        rows: &mut DeltaRows,
    ) -> Result<()> {
        let (mut objects, mut left) = (trees.before.list(prefix), SEARCHED_OBJECTS);
        while left > 0
            && is_above(rows.deleted, rows.all, percent)
            && let Some([_, Some(object)]) = objects.next().await?
        {
            left -= 1;
            let Some(LogFile { table, .. }) = LogFile::at(object.path.as_str()) else { continue };
            objects.skip(if table.is_empty() { LOG } else { table });
            if rows.tables.insert(table.to_owned()) {
                rows.all = rows
                    .all
                    .saturating_add(self.earlier_delta_rows(trees, table, prefix).await?.unwrap_or(0));
            }
        }
        Ok(())
    }

    /// A table that was damaged before the change can still be repaired or dropped.
    async fn earlier_delta_rows(
        &self,
        trees: &ChangedFiles,
        table: &str,
        prefix: &str,
    ) -> Result<Option<u64>> {
        match self.delta_rows(&trees.before, table, prefix).await {
            Err(error) if !error.is_retryable() => Ok(None),
            rows => rows,
        }
    }

    async fn delta_rows(&self, commit: &CommitFiles, table: &str, prefix: &str) -> Result<Option<u64>> {
        let tree = self.delta_tree(commit).await?;
        let Some(log) = Log::open(&tree, table).await? else { return Ok(Some(0)) };
        log.rows_under(prefix.strip_prefix(table).unwrap_or_default()).await
    }
}
