//! The options that ask for the rows of files to be merged, and that decide their conflicts.

use braid_client::{ConflictChoice, MergeSide, RowChoice};
use braid_types::{PathPattern, RowKey};
use clap::Args;
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use crate::commands::conflicts::choice;
use crate::console::Console;
use crate::text::steers;

/// What comes before the key and before the column in a value of `--take-row`.
const ROW: &str = "#row=";
const COLUMN: &str = "#column=";

/// The options of every command that can merge rows.
#[derive(Debug, Default, Args)]
pub(crate) struct RowMergeOptions {
    /// Combine the rows of CSV, TSV and JSON Lines files that both sides changed; the columns identify a row, as in 'labels/*.csv=id'
    /// (repeatable)
    #[arg(long = "key", value_name = "PATTERN=COLUMNS", allow_hyphen_values = true)]
    pub(crate) keys: Vec<RowKey>,

    /// Resolve conflicts within such a file, and keep all other changes: ours or theirs, the path as the list of conflicts has it, and
    /// optionally a row and a column, as in 'theirs:labels.csv#row=7#column=label' (repeatable)
    #[arg(long = "take-row", value_name = "SIDE:PLACE", value_parser = parse_row_choice)]
    pub(crate) choices: Vec<ConflictChoice>,
}

/// Parses `SIDE:PATTERN#row=VALUE,VALUE#column=NAME`. Either part may be missing, and their values are percent-encoded.
fn parse_row_choice(text: &str) -> Result<ConflictChoice, String> {
    let (text, column) = split_off(text, COLUMN);
    let (text, key) = split_off(text, ROW);
    if column.is_some_and(|name| name.contains(ROW)) {
        return Err(format!("{ROW} must come before {COLUMN}"));
    }
    let key = key.into_iter().flat_map(|values| values.split(',')).map(decode).collect::<Result<_, _>>()?;
    let row = RowChoice { key, column: column.map(decode).transpose()? };
    Ok(ConflictChoice { row: Some(row), ..choice(text)? })
}

fn split_off<'a>(text: &'a str, mark: &str) -> (&'a str, Option<&'a str>) {
    text.rsplit_once(mark).map_or((text, None), |(before, value)| (before, Some(value)))
}

fn decode(value: &str) -> Result<String, String> {
    let decoded = percent_decode_str(value).decode_utf8();
    decoded
        .map(String::from)
        .map_err(|_| format!("'{value}' is not UTF-8 once it is decoded: write % as %25"))
}

/// Returns the value of `--take-row` that gives `side` the conflicts with this key and column in one file.
pub(crate) fn write_row_choice(side: MergeSide, path: &str, key: &[String], column: Option<&str>) -> String {
    let side = match side {
        MergeSide::Destination => "ours",
        MergeSide::Source => "theirs",
    };
    let pattern = PathPattern::escape(path).replace(ROW, r"#\row=").replace(COLUMN, r"#\column=");
    let key = (!key.is_empty()).then(|| Vec::from_iter(key.iter().map(|value| encode(value))).join(","));
    let key = key.map(|values| format!("{ROW}{values}")).unwrap_or_default();
    let column = column.map(|name| format!("{COLUMN}{}", encode(name))).unwrap_or_default();
    format!("{side}:{pattern}{key}{column}")
}

/// Encodes only what the option's syntax or a terminal would misread, so that keys in any script stay readable.
fn encode(value: &str) -> String {
    let write = |letter: char| match steers(letter) || "%,#".contains(letter) {
        true => utf8_percent_encode(&letter.to_string(), NON_ALPHANUMERIC).to_string(),
        false => letter.to_string(),
    };
    value.chars().map(write).collect()
}

/// Says that a file has the changes of both sides.
pub(crate) fn note_merged_rows(path: &str, console: &mut Console) {
    console.note(format_args!("combined the rows of both sides in '{path}'"));
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_choice_names_a_cell_a_row_a_column_or_the_rest() {
        for (text, key, column) in [
            ("ours:day=1/a.csv#row=7,b%2Cc#column=50%", vec!["7", "b,c"], Some("50%")),
            ("ours:day=1/a.csv#row=", vec![""], None),
            ("ours:day=1/a.csv#column=label", vec![], Some("label")),
            ("ours:day=1/a.csv", vec![], None),
        ] {
            let read = parse_row_choice(text).unwrap();
            assert_eq!((read.side, read.pattern.as_str()), (MergeSide::Destination, "day=1/a.csv"));
            let row = read.row.unwrap();
            assert_eq!(row.key, key);
            assert_eq!(row.column.as_deref(), column);
        }
        for wrong in ["a.csv#row=7", "ours:#row=7", "ours:a#column=b#row=7", "ours:a#row=%ff"] {
            assert!(parse_row_choice(wrong).is_err(), "{wrong}");
        }
    }

    const TEXT: &str = "(#row=|#column=|%41|[a,:*?é \n\u{202e}\\\\]){0,4}";

    proptest! {
        #[test]
        fn a_written_choice_names_its_conflict(
            name in TEXT,
            key in proptest::collection::vec(TEXT, 0..3),
            column in proptest::option::of(TEXT),
        ) {
            let path = format!("a{name}");
            let text = write_row_choice(MergeSide::Source, &path, &key, column.as_deref());
            let read = parse_row_choice(&text).unwrap();
            prop_assert!(read.pattern.prefix() == path && read.pattern.matches(&path));
            prop_assert!(path.contains(steers) || !text.contains(steers));
            prop_assert_eq!((read.side, read.row), (MergeSide::Source, Some(RowChoice { key, column })));
        }
    }
}
