//! Scans over all entries of a range.

use braid_sstable::Table;
use braid_types::RangeId;
use bytes::Bytes;

use crate::value::{TOMBSTONE, data};
use crate::{EntryView, TreeError, open_range};

/// Calls `visit` with the path and the entry of each record of a range. Tombstones are skipped.
///
/// # Errors
/// [`TreeError::Corrupt`] if the range cannot be read.
pub fn visit_entries(
    range: &RangeId,
    table: &Table,
    mut visit: impl FnMut(&[u8], &EntryView<'_>),
) -> Result<(), TreeError> {
    let mut records = table.cursor();
    while let Some((key, value)) =
        records.next().map_err(|corruption| TreeError::corruption(*range, &corruption))?
    {
        if value == TOMBSTONE {
            continue;
        }
        let entry = data(value).and_then(EntryView::parse).map_err(|error| {
            TreeError::corrupt(*range, format!("entry of '{}': {error}", key.escape_ascii()))
        })?;
        visit(key, &entry);
    }
    Ok(())
}

/// Returns the path of the first entry in a range file that `wanted` accepts.
///
/// # Errors
/// [`TreeError::Corrupt`] if the file cannot be read.
pub fn find_entry(
    range: &RangeId,
    file: Bytes,
    wanted: impl Fn(&EntryView<'_>) -> bool,
) -> Result<Option<Bytes>, TreeError> {
    let mut found = None;
    visit_entries(range, &open_range(range, file)?, |path, entry| {
        if found.is_none() && wanted(entry) {
            found = Some(Bytes::copy_from_slice(path));
        }
    })?;
    Ok(found)
}
