//! How a file is read: by what the caller says, or else by its name.

use braid_types::{Code, Error, Result};
use braid_wire::ReadOptions;

use crate::{CsvOptions, Format, Kind};

/// The endings of compressions that are not read.
const OTHER_COMPRESSIONS: [&str; 8] = ["br", "bz2", "deflate", "lz4", "lzo", "snappy", "xz", "zip"];

/// Returns the format of data whose names suggest a kind; `None` if only its first bytes can tell. An option that does not apply is
/// refused.
pub fn format_of(path: &str, suggested: Kind, options: &ReadOptions) -> Result<Option<Format>> {
    let text = text_options(options)?;
    let has_csv_options = CsvOptions { encoding: None, ..text.clone() } != CsvOptions::default();
    let kind = match options.format.as_deref() {
        None => suggested,
        Some("csv") => Kind::Csv,
        Some("jsonl") => Kind::JsonLines,
        Some("parquet") => Kind::Parquet,
        Some(other) => {
            return Err(invalid(
                "format",
                format!("'{other}' is not a format of rows: use csv, jsonl or parquet"),
            ));
        }
    };
    match kind {
        Kind::Parquet if text == CsvOptions::default() => Ok(Some(Format::Parquet)),
        Kind::Parquet => Err(invalid(path, format!("'{path}' is Parquet: leave out the options for text"))),
        Kind::JsonLines if has_csv_options => {
            Err(invalid(path, format!("'{path}' is JSON Lines: leave out the options for CSV")))
        }
        Kind::JsonLines => Ok(Some(Format::JsonLines(text))),
        _ if kind == Kind::Csv || has_csv_options => Ok(Some(Format::Csv(text))),
        _ => Ok(None),
    }
}

/// Returns what the API calls a format.
pub fn format_name(format: &Format) -> &'static str {
    match format {
        Format::Parquet => "parquet",
        Format::Csv(_) => "csv",
        Format::JsonLines(_) => "jsonl",
    }
}

/// Returns the error for a file whose format is not known.
pub fn unknown_format(path: &str) -> Error {
    let ending = path.rsplit('.').next().unwrap_or_default().to_ascii_lowercase();
    let remedy = match OTHER_COMPRESSIONS.contains(&ending.as_str()) {
        true => "of compressed text, only gzip and Zstandard are read",
        false => "give its format, csv or jsonl",
    };
    invalid(path, format!("'{path}' is not known as a file of rows: {remedy}"))
}

/// Refuses options that are not for Parquet.
pub fn check_for_parquet(path: &str, options: &ReadOptions) -> Result<()> {
    let is_parquet = options.format.as_deref().is_none_or(|format| format == "parquet");
    if is_parquet && text_options(options)? == CsvOptions::default() {
        return Ok(());
    }
    Err(invalid(
        path,
        format!("'{path}' is read as Parquet: the options for text apply only to CSV and JSON Lines"),
    ))
}

fn text_options(options: &ReadOptions) -> Result<CsvOptions> {
    let delimiter = options.delimiter.as_deref().map(|text| match text.as_bytes() {
        [byte] => Ok(*byte),
        _ => Err(invalid("delimiter", format!("the delimiter must be one ASCII character, not '{text}'"))),
    });
    Ok(CsvOptions {
        delimiter: delimiter.transpose()?,
        header: options.header,
        encoding: options.encoding.clone(),
        quoting: options.quoting,
        skip_lines: options.skip_lines.map(|lines| lines as usize),
    })
}

fn invalid(subject: &str, message: String) -> Error {
    Error::new(Code::InvalidArgument, subject, message)
}
