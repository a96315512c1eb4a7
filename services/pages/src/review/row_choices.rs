//! The fields of the form of conflicts that ask for the rows of a file to be merged, and that decide their conflicts.

use std::collections::{BTreeMap, BTreeSet};

use braid_types::{PathPattern, Result, RowKey, RowKeys};
use braid_wire::{ConflictChoice, RowChoice, RowConflict};
use serde_json::json;

use super::merge::read_side;
use crate::fields::{Fields, decoded, invalid};
use crate::link::encoded;
use crate::shown_state::digest_of;

const TYPED_KEY: &str = "key:";
const STORED_KEY: &str = "stored-key:";
const DECISION: &str = "row:";
/// Names a file that the repository's key combines: always, or if the form asks for tables to be combined.
const KEYED: &str = "keyed:";
const ALWAYS: &str = "always";

/// What a form asks for within files.
#[derive(Default)]
pub(super) struct RowRequests {
    /// The key columns, by path.
    keys: BTreeMap<String, Vec<String>>,
    /// Each with the path of its file.
    decisions: Vec<(String, ConflictChoice)>,
    /// The files whose rows are merged without a key in the request.
    keyed: BTreeSet<String>,
}

/// Returns the name of the field into which the key columns of a file are typed.
pub(super) fn name_typed_key(path: &str) -> String {
    format!("{TYPED_KEY}{}", encoded(path))
}

/// Returns the name and the value of the box that asks for the repository's key. The value is the key that the page has shown.
pub(super) fn name_stored_key(path: &str, columns: &[String]) -> (String, String) {
    (format!("{STORED_KEY}{}", encoded(path)), encoded(&json!(columns).to_string()))
}

/// Returns the name and the value of the hidden field for a file that both sides changed, and for which the repository has a key.
pub(super) fn name_keyed_file(path: &str, is_default: bool) -> (String, &'static str) {
    (format!("{KEYED}{}", encoded(path)), if is_default { ALWAYS } else { "with-tables" })
}

impl RowRequests {
    pub(super) fn read(form: &Fields) -> Result<Self> {
        let mut asked = Self::default();
        for (path, columns) in list_fields(form, STORED_KEY) {
            asked
                .keys
                .insert(decoded(path)?, serde_json::from_str(&decoded(columns)?).map_err(refuse_field)?);
        }
        for (path, columns) in list_fields(form, TYPED_KEY) {
            asked
                .keys
                .insert(decoded(path)?, columns.split(',').map(|name| name.trim().to_owned()).collect());
        }
        for (path, _) in list_fields(form, KEYED).filter(|(_, when)| *when == ALWAYS || form.has("combine")) {
            asked.keyed.insert(decoded(path)?);
        }
        for (name, value) in list_fields(form, DECISION) {
            let Some(side) = read_side(value) else { continue };
            let (path, shown_key, key, column, _): (String, Option<Vec<String>>, _, _, String) =
                serde_json::from_str(&decoded(name)?).map_err(refuse_field)?;
            // Under another key, the same values would name another row. The user is asked again.
            if asked.keys.get(&path) == shown_key.as_ref() {
                let pattern = PathPattern::new(PathPattern::escape(&path))?;
                asked
                    .decisions
                    .push((path, ConflictChoice { pattern, side, row: Some(RowChoice { key, column }) }));
            }
        }
        Ok(asked)
    }

    /// Returns the name of the field that decides a conflict, or with `None` all others of the file. It changes with the conflict's
    /// values, so a page shows no earlier decision beside new values.
    pub(super) fn name_decision(&self, path: &str, conflict: Option<&RowConflict>) -> String {
        let key = conflict.map(|conflict| conflict.key.as_slice()).unwrap_or_default();
        let column = conflict.and_then(|conflict| conflict.column.as_deref());
        let name = json!([path, self.keys.get(path), key, column, digest_of(&conflict)]);
        format!("{DECISION}{}", encoded(&name.to_string()))
    }

    /// Returns the files that it is about.
    pub(super) fn list_paths(&self) -> BTreeSet<&str> {
        let decided = self.decisions.iter().map(|(path, _)| path);
        self.keys.keys().chain(&self.keyed).chain(decided).map(String::as_str).collect()
    }

    /// Leaves out a file that is taken whole.
    pub(super) fn forget(&mut self, path: &str) {
        self.keys.remove(path);
        self.keyed.remove(path);
        self.decisions.retain(|(decided, _)| decided != path);
    }

    pub(super) fn list_keys(&self) -> Result<RowKeys> {
        let key = |(path, columns): (&String, &Vec<String>)| {
            RowKey::new(PathPattern::new(PathPattern::escape(path))?, columns.clone())
        };
        self.keys.iter().map(key).collect()
    }

    pub(super) fn list_choices(&self) -> Vec<ConflictChoice> {
        self.decisions.iter().map(|(_, choice)| choice.clone()).collect()
    }
}

/// Returns the fields of one kind that are filled in, with the rest of their names.
fn list_fields<'a>(form: &'a Fields, kind: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    let filled = form.0.iter().filter(|(_, value)| !value.trim().is_empty());
    filled.filter_map(move |(name, value)| Some((name.strip_prefix(kind)?, value.as_str())))
}

fn refuse_field(_: serde_json::Error) -> braid_types::Error {
    invalid("a choice of rows in the form cannot be read: load the page again")
}

#[cfg(test)]
mod tests {
    use braid_wire::{MergeSide, RowConflictKind};

    use super::*;

    const PATH: &str = "a*\n.csv";

    fn read(fields: &[(String, String)]) -> RowRequests {
        RowRequests::read(&Fields(fields.to_vec())).unwrap()
    }

    fn type_key(columns: &str) -> (String, String) {
        (name_typed_key(PATH), columns.to_owned())
    }

    #[test]
    fn a_typed_key_comes_before_that_of_the_repository() {
        let stored = name_stored_key(PATH, &["x,y".to_owned()]);
        let keys = read(&[type_key(" "), stored.clone()]).list_keys().unwrap();
        assert_eq!(keys.columns_of(PATH).unwrap(), ["x,y"]);
        assert_eq!(keys.columns_of("ab\n.csv"), None);
        let keys = read(&[type_key("shop, day"), stored]).list_keys().unwrap();
        assert_eq!(keys.columns_of(PATH).unwrap(), ["shop", "day"]);
    }

    #[test]
    fn the_key_of_the_repository_applies_by_default_or_with_tables() {
        for (is_default, combine, count) in [(true, "", 1), (false, "", 0), (false, "1", 1)] {
            let (field, value) = name_keyed_file(PATH, is_default);
            let asked = read(&[(field, value.to_owned()), ("combine".to_owned(), combine.to_owned())]);
            assert_eq!(asked.list_paths().len(), count);
        }
    }

    #[test]
    fn a_decision_counts_only_for_the_key_and_the_values_that_were_shown() {
        let conflict = RowConflict {
            kind: RowConflictKind::Cell,
            key: vec!["7\r\n".to_owned()],
            column: Some(String::new()),
            base: None,
            destination: Some("cat".to_owned()),
            source: Some("dog".to_owned()),
        };
        let shown = read(&[type_key("id")]);
        let decision = (shown.name_decision(PATH, Some(&conflict)), "source".to_owned());
        let choices = read(&[type_key("id"), decision.clone()]).list_choices();
        let row = RowChoice { key: conflict.key.clone(), column: conflict.column.clone() };
        assert_eq!((choices[0].side, choices[0].row.as_ref()), (MergeSide::Source, Some(&row)));
        assert!(read(&[type_key("rank"), decision.clone()]).list_choices().is_empty());
        let changed = RowConflict { destination: Some("fox".to_owned()), ..conflict };
        assert_ne!(shown.name_decision(PATH, Some(&changed)), decision.0);
    }
}
