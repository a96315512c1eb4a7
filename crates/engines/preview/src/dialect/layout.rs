//! What a text is under one delimiter: whether it quotes, where its table begins, and whether that has a header.

use super::CsvOptions;
use super::sample::{Record, records};
use crate::table::cell;
use crate::text::lines;

/// Maximum number of records above a table that are detected.
const TITLE_RECORDS: usize = 50;
/// Number of records by which a column counts as numeric.
const TYPED_RECORDS: usize = 30;
/// The share of records, in percent, that have the same width in a regular table.
const REGULAR: usize = 90;

pub(super) struct Layout<'a> {
    pub(super) delimiter: u8,
    pub(super) quoting: bool,
    /// Those of the table.
    pub(super) records: Vec<Record<'a>>,
    pub(super) warnings: Vec<String>,
}

impl<'a> Layout<'a> {
    /// Reads a text from the offset `start` on.
    pub(super) fn of(text: &'a str, start: usize, is_cut: bool, delimiter: u8, options: &CsvOptions) -> Self {
        let read = |quoting| {
            let records = records(text, start, is_cut, delimiter, quoting);
            let layout = Self { delimiter, quoting, records, warnings: Vec::new() };
            if options.skip_lines.is_some() { layout } else { layout.without_title() }
        };
        let quoted = read(options.quoting.unwrap_or(true));
        let misquoted = quoted.records.iter().find(|record| record.is_misquoted);
        let spanning = || quoted.records.iter().find(|record| record.text.trim_end().contains(['\r', '\n']));
        let Some(doubtful) = misquoted.or_else(spanning) else { return quoted };
        let line = lines(&text[..doubtful.start]).len() + 1;
        let plain =
            options.quoting.is_none().then(|| read(false)).filter(|plain| regularity(&plain.records) == 100);
        let flaw = format!("A quotation mark in line {line} does not enclose a whole value");
        let (mut layout, warning) = match (doubtful.is_misquoted, plain) {
            (true, Some(plain)) => (plain, format!("{flaw}, so all quotation marks are read as text.")),
            (true, None) => (quoted, format!("{flaw}, so rows from there on may be misread.")),
            (false, Some(plain)) if plain.width() > 1 => (
                quoted,
                format!(
                    "A quoted value in line {line} spans lines that look like rows. Turn quoting off if they are."
                ),
            ),
            (false, _) => return quoted,
        };
        layout.warnings.push(warning);
        layout
    }

    pub(super) fn width(&self) -> usize {
        self.records.first().map_or(0, |first| first.fields.len())
    }

    /// Returns the number of records that have the delimiter.
    pub(super) fn split_records(&self) -> usize {
        self.records.iter().filter(|record| record.fields.len() > 1).count()
    }

    /// Returns a score for the delimiter; `None` if it does not give a table of several columns.
    pub(super) fn fit(&self) -> Option<(usize, bool)> {
        let regularity = regularity(&self.records);
        // Lists within a value often have bars.
        (self.width() > 1 && (self.delimiter != b'|' || regularity > 50))
            .then_some((regularity, self.quoting))
    }

    /// Returns whether each comma is the only one in a number.
    pub(super) fn has_decimal_commas(&self) -> bool {
        let mut fields = self.records.iter().flat_map(|record| &record.fields);
        fields.all(|field| field.matches(',').count() <= usize::from(is_numeric(field)))
    }

    pub(super) fn has_header(&self) -> bool {
        could_be_header(&self.records)
    }

    /// Returns why [`Self::has_header`] may be wrong.
    pub(super) fn header_warning(&self) -> Option<&'static str> {
        let (first, rest) = self.records.split_first()?;
        if !self.has_header() {
            Some("The first row looks like data. Set the header if it names the columns.")
        } else if has_numbers(first) {
            Some(
                "The first row is read as the header, though it has numbers. Turn the header off if it is data.",
            )
        } else if first.fields[1..].contains(&"") && names_numbers(rest) {
            Some("The second row looks like a header, too. Set the lines to skip if it names the columns.")
        } else {
            None
        }
    }

    fn without_title(mut self) -> Self {
        let count = title_records(&self.records, self.delimiter);
        if count > 0 {
            let title = cell(self.records[0].text.trim());
            self.warnings.push(format!(
                "The text above the table, from '{title}' on, is not read as rows. Set the lines to skip if that is wrong."
            ));
            self.records.drain(..count);
        }
        self
    }
}

/// Returns the share of records, in percent, that are well quoted and as wide as the first.
fn regularity(records: &[Record<'_>]) -> usize {
    let regular = records
        .iter()
        .filter(|record| !record.is_misquoted && record.fields.len() == records[0].fields.len());
    regular.count() * 100 / records.len().max(1)
}

/// Returns the number of titles and comments above a table.
fn title_records(records: &[Record<'_>], delimiter: u8) -> usize {
    let mut widths: Vec<_> =
        records.iter().map(|record| record.fields.len()).filter(|width| *width > 1).collect();
    widths.sort_unstable();
    let Some(&width) = widths.get(widths.len() / 2) else { return 0 };
    let is_title = |record: &&Record<'_>| {
        let is_comment =
            record.text.starts_with('#') && (record.fields.len() != width || record.text.contains(": "));
        // Spreadsheets pad a title with empty fields.
        is_comment
            || record.fields.len() * 2 <= width
            || record.fields[1..].iter().all(|field| field.is_empty())
    };
    let (titles, table) = records.split_at(records.iter().take(TITLE_RECORDS).take_while(is_title).count());
    let ([.., last], [header, _, ..]) = (titles, table) else { return 0 };
    let is_set_apart = last.text.starts_with('#')
        || last.start + last.text.len() < header.start
        || last.fields.iter().all(|field| field.is_empty());
    // Otherwise it may be the header of one column, whose values have the delimiter.
    let is_phrase = delimiter != b'|' && width > 2 && titles[0].text.contains(' ');
    let is_evident = is_set_apart || names_numbers(table) || (is_phrase && could_be_header(table));
    if is_evident && regularity(table) >= REGULAR { titles.len() } else { 0 }
}

/// Returns whether a value is a number, a date or a time.
fn is_numeric(value: &str) -> bool {
    value.trim_start_matches(['+', '-', '.']).starts_with(|first: char| first.is_ascii_digit())
        && value.bytes().all(|byte| byte.is_ascii_digit() || b"+-.,:/ eETZ".contains(&byte))
}

/// Returns whether the first record has a word above a column of numbers.
fn names_numbers(records: &[Record<'_>]) -> bool {
    let [first, rest @ ..] = records else { return false };
    first.fields.iter().enumerate().any(|(column, name)| {
        let values = rest.iter().take(TYPED_RECORDS).filter_map(|record| record.fields.get(column));
        let mut values = values.filter(|value| !value.is_empty()).peekable();
        !name.is_empty()
            && !is_numeric(name)
            && values.peek().is_some()
            && values.all(|value| is_numeric(value))
    })
}

/// Numbers are names only beside the name of a numeric column.
fn could_be_header(records: &[Record<'_>]) -> bool {
    !records.first().is_some_and(has_numbers) || names_numbers(records)
}

/// Returns whether a record has numbers other than rising years.
fn has_numbers(record: &Record<'_>) -> bool {
    let numbers: Vec<_> = record.fields.iter().filter(|field| is_numeric(field)).collect();
    let are_years = numbers.len() > 1
        && numbers.is_sorted_by(|one, next| one < next)
        && numbers.iter().all(|number| matches!(number.parse::<u32>(), Ok(1900..=2100)));
    !numbers.is_empty() && !are_years
}
