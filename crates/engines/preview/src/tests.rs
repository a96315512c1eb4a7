//! Pages, diffs and merges, from the bytes of files to their results.

mod checkpoints;
mod inventories;
mod merges;
mod model;
mod parquet_files;
mod parts;
mod renames;
mod schemas;
mod spelling;
mod tables;
mod text_files;
mod variants;
mod writer;

use crate::testing::{Files, job, set};
use crate::{RowDiff, Table};

fn diff(name: &str, before: impl AsRef<[u8]>, after: impl AsRef<[u8]>, key: &[&str]) -> RowDiff {
    let files = Files::new();
    files.diff(&job([set([files.add(name, before)]), set([files.add(name, after)])], key)).unwrap()
}

fn page(name: &str, bytes: impl AsRef<[u8]>, offset: u64) -> Result<Table, String> {
    let files = Files::new();
    files.page(set([files.add(name, bytes)]), offset, 100)
}

/// Returns the numbers of added, removed, changed and unchanged rows.
fn counts(diff: &RowDiff) -> [u64; 4] {
    [diff.added, diff.removed, diff.changed, diff.unchanged]
}

fn line(row: &[Option<String>]) -> String {
    row.iter().map(|cell| cell.as_deref().unwrap_or("null")).collect::<Vec<_>>().join("/")
}

fn lines(table: &Table) -> Vec<String> {
    [table.header.join("/")].into_iter().chain(table.rows.iter().map(|row| line(row))).collect()
}

#[track_caller]
fn assert_says(sentences: &[String], part: &str) {
    assert!(sentences.iter().any(|sentence| sentence.contains(part)), "{part:?} is not in {sentences:?}");
}
