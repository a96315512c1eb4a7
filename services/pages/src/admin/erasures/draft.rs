//! What a user has typed into the form of an erasure. A line selects exactly what it says, or is refused.

use braid_preview::one_line;
use braid_types::{ObjectPath, PathPrefix, Result};
use braid_wire::ErasureSelection;
use serde_json::Value;

use crate::fields::{Fields, invalid};

/// The fields as they were sent. All but the reason have one item on each line.
#[derive(Default)]
pub(super) struct Draft {
    pub(super) paths: String,
    pub(super) prefixes: String,
    pub(super) checksums: String,
    pub(super) tables: String,
    pub(super) check_logs: bool,
    pub(super) reason: String,
}

impl Draft {
    pub(super) fn of_form(form: &Fields) -> Self {
        Self {
            paths: form.get("paths").to_owned(),
            prefixes: form.get("prefixes").to_owned(),
            checksums: form.get("checksums").to_owned(),
            tables: form.get("tables").to_owned(),
            check_logs: form.has("check_logs"),
            reason: form.text("reason"),
        }
    }

    pub(super) fn of_path(path: &str) -> Self {
        let needs_quotes = path.starts_with('"') || path.trim() != path || one_line(path) != path;
        let paths = if needs_quotes { quoted(path) } else { path.to_owned() };
        Self { paths, ..Self::default() }
    }

    pub(super) fn selection(&self) -> Result<ErasureSelection> {
        let mut selection = ErasureSelection {
            paths: items(&self.paths, ObjectPath::existing)?,
            prefixes: items(&self.prefixes, PathPrefix::new)?,
            checksums: items(&self.checksums, Ok)?,
            tables: items(&self.tables, Ok)?,
            ..ErasureSelection::default()
        };
        if selection == ErasureSelection::default() {
            return Err(invalid("nothing is selected: enter a path, a prefix, a checksum or a table"));
        }
        selection.check_logs = self.check_logs;
        Ok(selection)
    }
}

fn items<T>(text: &str, parse: impl Fn(String) -> Result<T>) -> Result<Vec<T>> {
    text.lines().filter(|line| !line.trim().is_empty()).map(|line| parse(unquoted(line)?)).collect()
}

/// Returns a name as a JSON string, with escapes also for the characters that hide or reorder text.
fn quoted(name: &str) -> String {
    let visible = |character: String| -> String {
        if one_line(&character) == character {
            return character;
        }
        character.encode_utf16().map(|unit| format!("\\u{unit:04x}")).collect()
    };
    Value::from(name).to_string().chars().map(String::from).map(visible).collect()
}

/// Reads a name, which may be a JSON string. Spaces are not trimmed, because a prefix would select more without them.
pub(super) fn unquoted(line: &str) -> Result<String> {
    if line.starts_with('"') {
        let malformed = |_| invalid(format!("'{line}' begins with a quote, so it must be a JSON string"));
        return serde_json::from_str(line).map_err(malformed);
    }
    if line.trim() != line {
        return Err(invalid(format!(
            "'{line}' begins or ends with a space: remove it, or put the name in double quotes"
        )));
    }
    Ok(line.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selection(form: &str) -> Result<ErasureSelection> {
        Draft::of_form(&Fields::parse(form.as_bytes())).selection()
    }

    #[test]
    fn the_form_for_an_object_selects_only_that_object() {
        for path in ["a b.csv", "a\nb", "a\r", " a", " ", "\"a\"", "a\\n", "a\0", "a\u{202e}\u{e0041}"] {
            let paths = Draft::of_path(path).selection().unwrap().paths;
            assert_eq!(paths, [ObjectPath::new(path).unwrap()]);
        }
    }

    #[test]
    fn a_hidden_character_of_a_path_is_visible_in_the_form() {
        assert_eq!(Draft::of_path("é\u{202e}b").paths, r#""é\u202eb""#);
    }

    #[test]
    fn each_line_is_taken_or_refused() {
        let taken = selection("paths=a\r\n \r\nb&prefixes=\"ann \"&checksums=c&tables=t.u\n").unwrap();
        assert_eq!(taken.paths, ["a", "b"].map(|path| ObjectPath::new(path).unwrap()));
        assert_eq!(taken.prefixes, [PathPrefix::new("ann ").unwrap()]);
        assert_eq!([taken.checksums, taken.tables], [["c"], ["t.u"]]);
        for (form, words) in [("prefixes=ann ", "space"), ("paths=\"a", "JSON"), ("paths=\n", "nothing")] {
            assert!(selection(form).unwrap_err().message().contains(words), "{form}");
        }
    }
}
