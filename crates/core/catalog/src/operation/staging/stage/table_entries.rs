//! The rule that keeps plain files and the entries of the Iceberg catalog apart.
//!
//! Downloading a table's entry gives only its metadata file. Uploading that again makes a plain file, whose data files GC would delete.

use braid_tree::{EntryView, Value};
use braid_types::{Code, Error, Result};

use super::decide::Step;
use super::path_states::PathStates;
use crate::ports::storage::Folder;
use crate::ports::table_store::TABLE_ENTRIES;
use crate::record::path_change::PathState;

const CONTENT_TYPES: [&str; 2] = ["application/vnd.braid.table+json", "application/vnd.braid.view+json"];

/// Returns whether the rule applies to a path, and so needs its value.
pub(super) fn applies_to(path: &[u8]) -> bool {
    path.starts_with(TABLE_ENTRIES.as_bytes())
}

fn is_table(entry: &EntryView<'_>) -> bool {
    CONTENT_TYPES.contains(&entry.content_type) && entry.address.starts_with(Folder::Tables.key())
}

/// Refuses a plain file that replaces a table or a view, or that poses as one.
pub(super) fn check(step: &Step, states: &PathStates) -> Result<()> {
    let new = match &step.new {
        PathState::Put(new) if applies_to(&step.path) => new.entry_view().ok(),
        _ => None,
    };
    let Some(new) = new.filter(|new| !is_table(new)) else { return Ok(()) };
    let old = states.value(&step.path, &step.old).map(Value::entry_view);
    let reason = if matches!(old, Some(Ok(old)) if is_table(&old)) {
        "is an Iceberg table or view, and would become a plain file: leave '_tables/' out, or drop it first"
    } else if CONTENT_TYPES.contains(&new.content_type) {
        "would have only the metadata file of an Iceberg table or view: create it in this repository's catalog, and copy \
         the rows with an engine"
    } else {
        return Ok(());
    };
    let path = String::from_utf8_lossy(&step.path);
    Err(Error::new(Code::InvalidArgument, &*path, format!("'{path}' {reason}")))
}
