//! Output of the conflicts within a file of rows.

use std::fmt;

use braid_client::{MergeSide, RowConflict, RowConflictKind, RowConflicts};
use braid_types::ShellWord;
use serde::{Serialize, Serializer};
use serde_json::json;

use super::row_diff::{quote_start, quoted};
use crate::row_merges::write_row_choice;
use crate::text::{Count, Plain};

/// The most conflicts that the text shows of one file, and the most characters of one value. JSON has all that are known.
const MAX_SHOWN_CONFLICTS: usize = 50;
const MAX_VALUE_CHARS: usize = 200;

const SIDES: [MergeSide; 2] = [MergeSide::Destination, MergeSide::Source];

/// Why a file's rows were not merged, or where they conflict. Each line of its text begins with a line break.
pub(crate) struct RowConflictsView {
    path: String,
    rows: RowConflicts,
}

impl RowConflictsView {
    /// Creates the view. `path` goes into the options that it suggests.
    pub(crate) fn new(path: &str, rows: RowConflicts) -> Self {
        Self { path: path.to_owned(), rows }
    }

    /// Returns the values of `--take-row` for ours and for theirs.
    fn list_choices(&self, key: &[String], column: Option<&str>) -> [String; 2] {
        SIDES.map(|side| write_row_choice(side, &self.path, key, column))
    }

    fn write_conflict(&self, conflict: &RowConflict, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cells = self.rows.key_columns.iter().zip(&conflict.key);
        let key =
            cells.map(|(name, value)| format!("{} {}", quoted(name), quote_start(value, MAX_VALUE_CHARS)));
        let column = conflict.column.iter().map(|name| format!("column {}", quoted(name)));
        write!(f, "\n  {}: {}", Vec::from_iter(key.chain(column)).join(", "), describe(conflict).1)?;
        for (name, value) in
            [("base:  ", &conflict.base), ("ours:  ", &conflict.destination), ("theirs:", &conflict.source)]
        {
            match value.as_deref() {
                Some(value) => write!(f, "\n    {name} {}", quote_start(value, MAX_VALUE_CHARS))?,
                None if conflict.kind == RowConflictKind::DeletedColumn => {}
                None => write!(f, "\n    {name} (absent)")?,
            }
        }
        write_options(&self.list_choices(&conflict.key, conflict.column.as_deref()), f)
    }
}

/// Returns the name of a conflict's kind in JSON, and its words.
fn describe(conflict: &RowConflict) -> (&'static str, &'static str) {
    match conflict.kind {
        RowConflictKind::Cell => ("cell", "both sides changed this cell"),
        RowConflictKind::DeletedRow => ("deleted_row", "one side deleted this row, and the other edited it"),
        RowConflictKind::DeletedColumn if conflict.source.is_none() => (
            "deleted_column",
            "theirs deleted or renamed this column, and ours changed it, first in this row",
        ),
        RowConflictKind::DeletedColumn => (
            "deleted_column",
            "ours deleted or renamed this column, and theirs changed it, first in this row",
        ),
        RowConflictKind::RepeatedKey => ("repeated_key", "several rows have this key"),
    }
}

fn write_options(choices: &[String; 2], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let [ours, theirs] = choices.each_ref().map(|choice| ShellWord(choice).to_string());
    write!(f, "\n    add --take-row {} or --take-row {}", Plain(&ours), Plain(&theirs))
}

impl fmt::Display for RowConflictsView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let RowConflicts { reason, total, conflicts, .. } = &self.rows;
        if !reason.is_empty() {
            write!(f, "\n  {}", Plain(reason))?;
        }
        let shown = &conflicts[..conflicts.len().min(MAX_SHOWN_CONFLICTS)];
        shown.iter().try_for_each(|conflict| self.write_conflict(conflict, f))?;
        let more = total.saturating_sub(shown.len() as u64);
        if more > 0 {
            write!(f, "\n  and {}; to decide all that no other option names:", Count(more, "more conflict"))?;
            write_options(&self.list_choices(&[], None), f)?;
        }
        Ok(())
    }
}

impl Serialize for RowConflictsView {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let conflicts = self.rows.conflicts.iter().map(|conflict| {
            let [ours, theirs] = self.list_choices(&conflict.key, conflict.column.as_deref());
            json!({
                "kind": describe(conflict).0,
                "key": conflict.key,
                "column": conflict.column,
                "base": conflict.base,
                "destination": conflict.destination,
                "source": conflict.source,
                "take_row": {"destination": ours, "source": theirs},
            })
        });
        let all = json!({
            "reason": self.rows.reason,
            "key_columns": self.rows.key_columns,
            "total": self.rows.total,
            "conflicts": Vec::from_iter(conflicts),
        });
        all.serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(key: &str, source: &str, count: usize) -> RowConflictsView {
        let conflict = RowConflict {
            kind: RowConflictKind::Cell,
            key: vec![key.to_owned()],
            column: Some("label".to_owned()),
            base: None,
            destination: Some("null".to_owned()),
            source: Some(source.to_owned()),
        };
        let (key_columns, conflicts) = (vec!["id".to_owned()], vec![conflict; count]);
        let rows = RowConflicts { reason: String::new(), key_columns, total: count as u64, conflicts };
        RowConflictsView::new("a.csv", rows)
    }

    #[test]
    fn a_conflict_has_its_values_and_its_options_and_cannot_steer_a_terminal() {
        let expected = r#"
  id "7\u{1b}", column label: both sides changed this cell
    base:   (absent)
    ours:   "null"
    theirs: "a\nb"
    add --take-row 'ours:a.csv#row=7%1B#column=label' or --take-row 'theirs:a.csv#row=7%1B#column=label'"#;
        assert_eq!(view("7\u{1b}", "a\nb", 1).to_string(), expected);
    }

    #[test]
    fn a_deleted_column_names_the_side_that_deleted_it() {
        let mut deleted = view("7", "n", 1);
        let conflict = &mut deleted.rows.conflicts[0];
        (conflict.kind, conflict.key, conflict.destination) =
            (RowConflictKind::DeletedColumn, Vec::new(), None);
        let text = deleted.to_string();
        let start = "\n  column label: ours deleted or renamed this column, and theirs changed it, first in this row\n    theirs: ";
        assert!(text.starts_with(start) && !text.contains("absent"), "{text}");
    }

    #[test]
    fn the_text_is_bounded_and_json_has_all() {
        let many = view("7", &"x".repeat(1000), MAX_SHOWN_CONFLICTS + 2);
        let text = many.to_string();
        assert_eq!(
            text.matches(&format!(" {}…\n", "x".repeat(MAX_VALUE_CHARS))).count(),
            MAX_SHOWN_CONFLICTS
        );
        assert!(text.contains("and 2 more conflicts") && text.ends_with("--take-row theirs:a.csv"), "{text}");
        let last = &serde_json::to_value(&many).unwrap()["conflicts"][MAX_SHOWN_CONFLICTS + 1];
        assert_eq!(last["source"].as_str().map(str::len), Some(1000));
        assert_eq!(last["take_row"]["source"], "theirs:a.csv#row=7#column=label");
    }
}
