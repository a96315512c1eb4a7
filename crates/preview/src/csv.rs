//! CSV as people save it: with any common delimiter, any line end, and rows of unequal length.

use csv_core::{ReadFieldResult, Reader, ReaderBuilder};

use crate::table::{Column, ROWS, Table, cell};

/// Maximum number of columns that are shown, and that are compared.
const SHOWN_COLUMNS: usize = 100;
const KNOWN_COLUMNS: usize = 10_000;
/// Number of records by which the delimiter is chosen.
const SAMPLE: usize = 30;
/// Of those that fit equally well, the last is chosen.
const DELIMITERS: [(u8, &str); 4] = [(b'|', "bars"), (b',', "commas"), (b';', "semicolons"), (b'\t', "tabs")];

/// Reads the first rows of a file, or of its beginning if `is_cut`. The first record is the header.
pub fn csv(text: &str, is_cut: bool) -> Table {
    let (text, delimiter) = declared(text).unwrap_or_else(|| (text, guess(text)));
    let mut records = Records::new(text, delimiter);
    let names = records.next().unwrap_or_default();
    let mut rows: Vec<_> = records.by_ref().take(ROWS).collect();
    let rest = records.count();
    if is_cut && rest == 0 {
        rows.pop();
    }
    let width = rows.iter().chain([&names]).map(Vec::len).max().unwrap_or_default();
    let shown = width.min(SHOWN_COLUMNS);
    let filled = |row: Vec<String>| row.into_iter().chain(std::iter::repeat(String::new())).take(shown);
    let named = DELIMITERS.iter().find(|(known, _)| *known == delimiter).filter(|_| width > 1);
    Table {
        columns: names.iter().map(|name| Column { name: name.clone(), ..Column::default() }).collect(),
        unlisted_columns: Records::new(text, delimiter).width().saturating_sub(names.len()),
        header: filled(names).collect(),
        row_count: (!is_cut).then_some((rows.len() + rest) as u64),
        rows: rows.into_iter().map(|row| filled(row).map(Some).collect()).collect(),
        delimiter: Some(delimiter.into()),
        facts: named.map(|(_, name)| format!("separated by {name}")).into_iter().collect(),
        notes: (width > shown)
            .then(|| format!("Only the first {shown} columns are shown."))
            .into_iter()
            .collect(),
    }
}

/// Reads the line `sep=;` with which a file can tell spreadsheets its delimiter.
fn declared(text: &str) -> Option<(&str, u8)> {
    let rest = text.strip_prefix("sep=")?;
    let after = rest.get(1..).filter(|after| after.starts_with(['\r', '\n']))?;
    Some((after, rest.as_bytes()[0]))
}

/// Returns the delimiter that gives the most records the same number of fields.
fn guess(text: &str) -> u8 {
    // One column of numbers with decimal commas.
    let is_number = |line: &str| {
        line.split(',').count() <= 2
            && line.bytes().all(|byte| byte.is_ascii_digit() || b",.-".contains(&byte))
    };
    let mut lines = text.lines().take(SAMPLE);
    if lines.next().is_some_and(|header| !header.contains([',', '\t', '|', '\r'])) && lines.all(is_number) {
        return b';';
    }
    let score = |delimiter: &u8| {
        let widths: Vec<usize> =
            Records::new(text, *delimiter).take(SAMPLE).map(|record| record.len()).collect();
        let count = |width: &usize| (widths.iter().filter(|other| *other == width).count(), *width);
        widths.iter().filter(|width| **width > 1).map(count).max()
    };
    let scores = DELIMITERS.iter().filter_map(|(delimiter, _)| Some((score(delimiter)?, *delimiter)));
    scores
        .max_by_key(|((records, width), delimiter)| (*records, *delimiter != b'|', *width))
        .map_or(b',', |(_, best)| best)
}

struct Records<'a> {
    reader: Reader,
    rest: &'a [u8],
    field: Vec<u8>,
    /// The number of fields that were read.
    fields: usize,
}

impl<'a> Records<'a> {
    fn new(text: &'a str, delimiter: u8) -> Self {
        let reader = ReaderBuilder::new().delimiter(delimiter).build();
        Self { reader, rest: text.as_bytes(), field: vec![0; text.len() + 1], fields: 0 }
    }

    /// Returns the number of fields of the first record.
    fn width(mut self) -> usize {
        self.next();
        self.fields
    }
}

impl Iterator for Records<'_> {
    type Item = Vec<String>;

    fn next(&mut self) -> Option<Vec<String>> {
        let (mut record, mut length) = (Vec::new(), 0);
        loop {
            let (result, read, written) = self.reader.read_field(self.rest, &mut self.field[length..]);
            (self.rest, length) = (&self.rest[read..], length + written);
            match result {
                ReadFieldResult::InputEmpty => {}
                ReadFieldResult::End | ReadFieldResult::OutputFull => return None,
                ReadFieldResult::Field { record_end } => {
                    if record.len() < KNOWN_COLUMNS {
                        record.push(cell(&String::from_utf8_lossy(&self.field[..length])));
                    }
                    (length, self.fields) = (0, self.fields + 1);
                    if record_end {
                        return Some(record);
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn lines(text: &str, is_cut: bool) -> Vec<String> {
        let table = csv(text, is_cut);
        let rows = table.rows.into_iter().map(|row| row.into_iter().flatten().collect::<Vec<_>>());
        [table.header].into_iter().chain(rows).map(|row| row.join("/")).collect()
    }

    #[test]
    fn files_are_read_as_spreadsheets_save_them() {
        for text in [
            "a,b\n\"1,5\",x\n",
            "a;b\r\n1,5;x\r\n",
            "sep=;\r\na;b\r\n1,5;x",
            "a\tb\r1,5\tx\r",
            "\"a\"|\"b\"\n\n1,5|x\n\n",
        ] {
            assert_eq!(lines(text, false), ["a/b", "1,5/x"], "{text:?}");
            assert_eq!(csv(text, false).row_count, Some(1));
        }
        assert_eq!(lines("a,b\n\"x\n\"\"y\"\"\"\n1,2,3", false), ["a/b/", "x\n\"y\"//", "1/2/3"]);
    }

    #[test]
    fn one_column_keeps_its_decimal_commas() {
        assert_eq!(lines("price\n1,5\n2\n", false), ["price", "1,5", "2"]);
    }

    #[test]
    fn a_row_that_may_be_cut_is_left_out() {
        assert_eq!(lines("a,b\n1,2\n3,4", true), ["a/b", "1/2"]);
        assert_eq!(csv("a,b\n1,2\n3,4", true).row_count, None);
    }

    #[test]
    fn rows_columns_and_cells_are_limited() {
        let table = csv(&format!("{}{}\n", "x".repeat(2000), ",y".repeat(150)).repeat(120), false);
        assert_eq!((table.rows.len(), table.header.len(), table.row_count), (100, 100, Some(119)));
        assert_eq!((table.header[0].chars().count(), table.notes.len()), (1025, 1));
    }

    proptest! {
        #[test]
        fn any_text_gives_rows_as_long_as_the_header(text in "(sep=|[a\u{e9},;|\t\r\n\"]){0,60}", is_cut: bool) {
            let table = csv(&text, is_cut);
            prop_assert!(table.rows.iter().all(|row| row.len() == table.header.len()));
        }
    }
}
