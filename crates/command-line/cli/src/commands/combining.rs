//! Asking for the changes of tables to be combined, and saying which tables and files were.

use std::collections::BTreeMap;

use braid_client::CommitInfo;
use braid_tables::TableName;
use braid_types::{COMBINED_KEY, TABLES_KEY};
use clap::ValueEnum;

use crate::row_merges::note_merged_rows;
use crate::session::Session;
use crate::text::Plain;

/// Values of `--tables`.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Tables {
    /// Keep the changes of both sides
    Combine,
    /// Treat them as a conflict
    Refuse,
}

/// Adds the option, if it was given, to metadata.
pub(super) fn with_tables(
    mut metadata: BTreeMap<String, String>,
    tables: Option<Tables>,
) -> BTreeMap<String, String> {
    let value = tables.and_then(|tables| tables.to_possible_value());
    metadata.extend(value.map(|value| (TABLES_KEY.to_owned(), value.get_name().to_owned())));
    metadata
}

/// Names the tables and the files that a commit combined.
pub(super) fn note_combined(commit: &CommitInfo, session: &mut Session<'_>) {
    for path in list_combined(commit) {
        match name_table(&path) {
            Some(name) => session
                .console
                .note(format_args!("combined the changes of both sides to table '{}'", Plain(&name))),
            None => note_merged_rows(&path, session.console),
        }
    }
}

/// Names the files whose rows a previewed commit has merged.
pub(super) fn note_previewed_rows(commit: &CommitInfo, session: &mut Session<'_>) {
    for path in list_combined(commit).iter().filter(|path| name_table(path).is_none()) {
        session.console.note(format_args!("would combine the rows of both sides in '{path}'"));
    }
}

fn list_combined(commit: &CommitInfo) -> Vec<String> {
    let list = commit.commit.metadata.get(COMBINED_KEY);
    list.and_then(|list| serde_json::from_str(list).ok()).unwrap_or_default()
}

/// Returns the name of the table at a combined path; `None` for a file.
fn name_table(path: &str) -> Option<String> {
    let of_catalog = TableName::of_path(path).map(|name| name.to_string());
    of_catalog.or_else(|| path.ends_with('/').then(|| path.to_owned()))
}
