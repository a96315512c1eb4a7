//! How a CSV file is written, as its beginning shows it. A guess that could be wrong comes with a warning.

mod layout;
mod sample;
#[cfg(test)]
mod tests;

use encoding_rs::{Encoding, UTF_8};
use serde::{Deserialize, Serialize};

use self::layout::Layout;
use crate::diff::excerpts;
use crate::kind::ending;
use crate::text::{common_end, decode_sample, format_changes, lines};

/// Number of bytes from which a dialect is detected.
pub const DIALECT_SAMPLE_BYTES: usize = 256 << 10;

/// Of those that fit equally well, the last is chosen: it is the least likely to be part of a value.
const DELIMITERS: [(u8, &str); 4] = [(b'|', "bars"), (b',', "commas"), (b';', "semicolons"), (b'\t', "tabs")];
/// The delimiter of one column whose values have all of the usual ones.
const UNIT_SEPARATOR: u8 = 0x1f;

/// What a user says about a file. The rest is detected, except the encoding.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct CsvOptions {
    /// The ASCII character between values.
    pub delimiter: Option<u8>,
    /// Whether the first record names the columns.
    pub header: Option<bool>,
    /// A label of the WHATWG Encoding Standard. A byte order mark goes before it, and the default is UTF-8.
    pub encoding: Option<String>,
    /// Whether quotation marks enclose values.
    pub quoting: Option<bool>,
    /// The number of lines above the table.
    pub skip_lines: Option<usize>,
}

/// How a CSV file is read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dialect {
    /// Its encoding.
    pub encoding: &'static Encoding,
    /// Whether it begins with a byte order mark.
    pub has_bom: bool,
    /// The number of lines above the table.
    pub skip_lines: usize,
    /// The decoded text of those lines.
    pub preamble: String,
    /// The character between values.
    pub delimiter: u8,
    /// Whether the first record names the columns.
    pub has_header: bool,
    /// Whether quotation marks enclose values.
    pub quoting: bool,
    /// The number of fields of the first record. If it is 1, an empty line is a row.
    pub width: usize,
    /// `LF`, `CRLF`, `CR` or `mixed`; empty if no line ends.
    pub line_ends: &'static str,
    /// Why the file may be misread, in sentences.
    pub warnings: Vec<String>,
}

impl Dialect {
    /// Detects the dialect of a file, or of its beginning if `is_cut`. Fails if it is not text, or if an option is invalid.
    pub fn detect(path: &str, start: &[u8], is_cut: bool, options: &CsvOptions) -> Result<Self, String> {
        if options.delimiter.is_some_and(|delimiter| !is_delimiter(delimiter)) {
            return Err("the delimiter must be an ASCII character other than a quotation mark or a line end"
                .to_owned());
        }
        let decoded = decode_sample(start, is_cut, options.encoding.as_deref())?;
        let (text, mut warnings) = (decoded.text.as_str(), decoded.warnings);
        let all = lines(text);
        let declared = all.first().and_then(|line| declared(line));
        let skipped = options.skip_lines.unwrap_or(usize::from(declared.is_some()));
        if is_cut && skipped > 0 && skipped >= all.len() {
            return Err(format!(
                "the table must begin in the first {} KiB: skip fewer lines",
                start.len() >> 10
            ));
        }
        let skipped_bytes = all.iter().take(skipped).map(|line| line.len()).sum();
        let read = |delimiter| Layout::of(text, skipped_bytes, is_cut, delimiter, options);
        let layout = match options.delimiter.or(declared) {
            Some(delimiter) => read(delimiter),
            None => choose(&read, matches!(ending(path).0.as_str(), "tsv" | "tab"), &mut warnings),
        };
        let has_header = options.header.unwrap_or_else(|| layout.has_header());
        warnings.extend(layout.warnings.iter().cloned());
        warnings.extend(layout.header_warning().filter(|_| options.header.is_none()).map(str::to_owned));
        let preamble = &text[..layout.records.first().map_or(text.len(), |record| record.start)];
        Ok(Self {
            encoding: decoded.encoding,
            has_bom: decoded.has_bom,
            skip_lines: lines(preamble).len(),
            preamble: preamble.to_owned(),
            delimiter: layout.delimiter,
            has_header,
            quoting: layout.quoting,
            width: layout.width(),
            line_ends: common_end(layout.records.iter().map(|record| record.text)),
            warnings,
        })
    }

    /// Returns short facts, such as "separated by tabs".
    pub fn facts(&self) -> Vec<String> {
        let facts = [
            (self.width > 1).then(|| format!("separated by {}", name(self.delimiter))),
            (!self.has_header).then(|| "no header".to_owned()),
            (self.encoding != UTF_8).then(|| self.encoding.name().to_owned()),
        ];
        facts.into_iter().flatten().collect()
    }

    /// Returns a sentence for each difference that the rows do not show.
    pub fn changes(&self, after: &Self) -> Vec<String> {
        let mut changes =
            format_changes([self, after].map(|side| (side.encoding, side.has_bom, side.line_ends)));
        if self.delimiter != after.delimiter && self.width.min(after.width) > 1 {
            changes.push(format!(
                "The delimiter changed from {} to {}.",
                name(self.delimiter),
                name(after.delimiter)
            ));
        }
        if self.has_header != after.has_header {
            changes.push(format!(
                "Only the {} version has a header.",
                if after.has_header { "new" } else { "old" }
            ));
        }
        let [old, new] = [self, after].map(|side| side.preamble.lines().collect::<Vec<_>>().join(" "));
        if old != new {
            let [old, new] = excerpts(&old, &new);
            changes.push(format!("The text above the table changed from '{old}' to '{new}'."));
        }
        changes
    }
}

fn is_delimiter(byte: u8) -> bool {
    byte.is_ascii() && !b"\"\r\n".contains(&byte)
}

pub(crate) fn name(delimiter: u8) -> String {
    let known = DELIMITERS.iter().find(|(known, _)| *known == delimiter);
    known.map_or_else(|| format!("'{}'", delimiter.escape_ascii()), |(_, name)| (*name).to_owned())
}

/// Reads the line `sep=;` with which a file can tell spreadsheets its delimiter.
fn declared(line: &str) -> Option<u8> {
    match line.strip_prefix("sep=")?.as_bytes() {
        [delimiter, b'\r' | b'\n', ..] if is_delimiter(*delimiter) => Some(*delimiter),
        _ => None,
    }
}

/// Returns the layout whose records agree best with its first one.
fn choose<'a>(read: &dyn Fn(u8) -> Layout<'a>, is_tsv: bool, warnings: &mut Vec<String>) -> Layout<'a> {
    let mut others: Vec<_> = DELIMITERS.iter().map(|(delimiter, _)| read(*delimiter)).collect();
    others.sort_by_key(|layout| (is_tsv && layout.delimiter == b'\t', layout.fit()));
    let best = others.pop_if(|best| is_tsv || best.fit().is_some()).unwrap_or_else(|| {
        let unused =
            b",;\t|".iter().map(|delimiter| read(*delimiter)).find(|layout| layout.split_records() == 0);
        unused.unwrap_or_else(|| read(UNIT_SEPARATOR))
    });
    let is_rival = |other: &&Layout<'_>| match best.fit() {
        _ if other.delimiter == b',' && best.has_decimal_commas() => false,
        None => other.split_records() * 2 > other.records.len(),
        fit => !is_tsv && other.fit() == fit,
    };
    if let Some(rival) = others.iter().rfind(is_rival) {
        let rival = name(rival.delimiter);
        warnings.push(format!(
            "The {rival} are read as part of the values. Set the delimiter if they separate columns."
        ));
    }
    best
}
