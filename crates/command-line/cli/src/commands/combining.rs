//! Asking for the appends to tables to be combined, and saying which were.

use std::collections::BTreeMap;

use braid_client::CommitInfo;
use braid_tables::TableName;
use braid_types::{COMBINED_KEY, TABLES_KEY};
use clap::ValueEnum;

use crate::session::Session;
use crate::text::Plain;

/// Values of `--tables`.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Tables {
    /// Keep the appends of both sides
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

/// Names the tables that a commit combined.
pub(super) fn note_combined(commit: &CommitInfo, session: &mut Session<'_>) {
    let paths = commit
        .commit
        .metadata
        .get(COMBINED_KEY)
        .and_then(|list| serde_json::from_str::<Vec<String>>(list).ok());
    for path in paths.unwrap_or_default() {
        let name = TableName::of_path(&path).map_or(path, |name| name.to_string());
        session.console.note(format_args!("combined the changes of both sides to table '{}'", Plain(&name)));
    }
}
