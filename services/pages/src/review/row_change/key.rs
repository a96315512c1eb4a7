//! Guesses the column that identifies rows. A wrong guess hides nothing: it shows a removed and an added row as one changed row.

use std::collections::HashSet;

use braid_wire::{Row, RowDiff};

/// Returns the column `id`, or else the first one, if it pairs removed rows with added ones in a diff without a key.
pub(super) fn guess(diff: &RowDiff) -> Option<&str> {
    if diff.added == 0 || diff.columns.iter().any(|column| column.is_key) {
        return None;
    }
    let at = diff.columns.iter().position(|column| column.name().eq_ignore_ascii_case("id")).unwrap_or(0);
    let removed = distinct(diff.examples.iter().filter_map(|row| row.before.as_ref()), at)?;
    let added = distinct(diff.examples.iter().filter_map(|row| row.after.as_ref()), at)?;
    (!removed.is_disjoint(&added)).then(|| diff.columns[at].name())
}

/// Returns the values of a column, unless one is null or repeated.
fn distinct<'a>(rows: impl Iterator<Item = &'a Row>, column: usize) -> Option<HashSet<&'a str>> {
    let mut values = HashSet::new();
    for row in rows {
        if !values.insert(row.cells.get(column)?.as_deref()?) {
            return None;
        }
    }
    Some(values)
}
