//! How a local file is read: by the user's options, or else by its name, its content type or its first bytes.

use std::fs::File;
use std::os::unix::fs::FileExt;

use braid_client::ReadOptions;
use braid_preview::{CsvOptions, Format, Kind};

/// Returns the format of `file`, or why it has none. An option that does not apply to the format is refused.
pub(super) fn format_of(
    path: &str,
    content_type: &str,
    file: &File,
    options: ReadOptions,
) -> Result<Format, String> {
    let delimiter = options.delimiter.as_deref().map(|text| match text.as_bytes() {
        [byte] => Ok(*byte),
        _ => Err(format!("the delimiter must be one ASCII character, not '{text}'")),
    });
    let text = CsvOptions {
        delimiter: delimiter.transpose()?,
        header: options.header,
        encoding: options.encoding,
        quoting: options.quoting,
        skip_lines: options.skip_lines.map(|lines| lines as usize),
    };
    let has_csv_options = CsvOptions { encoding: None, ..text.clone() } != CsvOptions::default();
    let kind = match (options.format.as_deref(), Kind::of(path, content_type)) {
        (Some(format), _) => Kind::of(&format!(".{format}"), ""),
        (None, kind) if kind.has_rows() => kind,
        (None, _) if has_csv_options => Kind::Csv,
        (None, _) if is_parquet(file) => Kind::Parquet,
        (None, other) => other,
    };
    match kind {
        Kind::Csv => Ok(Format::Csv(text)),
        Kind::JsonLines if has_csv_options => {
            Err(format!("'{path}' is JSON Lines: leave out the options for CSV"))
        }
        Kind::JsonLines => Ok(Format::JsonLines(text)),
        Kind::Parquet if text == CsvOptions::default() => Ok(Format::Parquet),
        Kind::Parquet => Err(format!("'{path}' is Parquet: leave out the options for text")),
        _ => Err(format!("'{path}' is not known as a file of rows: give its format, csv or jsonl")),
    }
}

fn is_parquet(file: &File) -> bool {
    let mut start = [0; 4];
    file.read_exact_at(&mut start, 0).is_ok() && &start == b"PAR1"
}
