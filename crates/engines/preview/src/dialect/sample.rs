//! Splits the beginning of a file as a reader of CSV would, and notes the misplaced quotation marks that a reader forgives.

/// A record, which is not an empty line.
pub(super) struct Record<'a> {
    /// Its offset in the text.
    pub(super) start: usize,
    /// All of it, with its line end.
    pub(super) text: &'a str,
    /// Its fields, without blanks and quotation marks around them.
    pub(super) fields: Vec<&'a str>,
    /// Whether a quotation mark opens a field and none ends it.
    pub(super) is_misquoted: bool,
}

/// A quoted value that a cut leaves open after this many lines is taken for a mistake.
const OPEN_LINES: usize = 200;

/// Returns the records from `start` on, without one that the cut has shortened.
pub(super) fn records(
    text: &str,
    mut start: usize,
    is_cut: bool,
    delimiter: u8,
    quoting: bool,
) -> Vec<Record<'_>> {
    let mut records = Vec::new();
    while let Some(blank) = text[start..].find(|character| !matches!(character, '\r' | '\n')) {
        let record = record(text, start + blank, delimiter, quoting);
        start = record.start + record.text.len();
        records.push(record);
    }
    if is_cut && records.len() > 1 {
        records.pop_if(|last| last.text.lines().count() < OPEN_LINES);
    }
    records
}

fn record(text: &str, start: usize, delimiter: u8, quoting: bool) -> Record<'_> {
    let (bytes, mut at, mut fields, mut is_misquoted) = (text.as_bytes(), start, Vec::new(), false);
    loop {
        let is_quoted = quoting && bytes.get(at) == Some(&b'"');
        let closed = if is_quoted { behind_quotes(text, at) } else { Some(at) };
        let from = closed.unwrap_or(text.len());
        let plain =
            bytes[from..].iter().take_while(|byte| **byte != delimiter && !matches!(byte, b'\r' | b'\n'));
        let end = from + plain.count();
        is_misquoted |= is_quoted && (closed.is_none() || !text[from..end].trim().is_empty());
        fields.push(text[at..end].trim_matches([' ', '"']));
        at = text.len().min(end + if bytes[end..].starts_with(b"\r\n") { 2 } else { 1 });
        if bytes.get(end) != Some(&delimiter) {
            return Record { start, text: &text[start..at], fields, is_misquoted };
        }
    }
}

/// Returns the offset behind the quotation mark that closes the one at `at`.
fn behind_quotes(text: &str, mut at: usize) -> Option<usize> {
    while text[at..].starts_with('"') {
        at += text[at + 1..].find('"')? + 2;
    }
    Some(at)
}
