//! Diffs and merges of rows in the terms of the API. Servers and the command line share this, so that both give the same answer.

use braid_types::{Code, Error, Result};
use braid_wire::{
    ColumnDiff, ColumnSummary, ConflictChoice, MergeSide, ReadOptions, Row, RowChange, RowChoice,
    RowConflict, RowConflictKind, RowDiff,
};

use crate::{CsvOptions, Format, Kind, RowDecision};

/// The number of examples of each kind of change, unless a request says otherwise.
pub const DEFAULT_EXAMPLES: u64 = 20;
/// The time of a comparison, unless a request says otherwise.
pub const DEFAULT_SECONDS: u32 = 600;
/// The most memory that a comparison plans with.
pub const MAX_MEMORY: u64 = 320 << 20;
/// The most passes that a comparison takes if its memory is too little for one.
pub const PASSES: u32 = 64;

// How a file is read: by what the caller says, or else by its name.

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

// The result of a comparison.

/// Adds to an outline what a comparison has found, if anything. `limit` is the reason for which it ended early.
pub fn complete(diff: &mut RowDiff, found: Option<crate::RowDiff>, limit: Option<&str>) {
    diff.not_compared.extend(limit.map(|limit| format!("The comparison ended early: {limit}.")));
    let Some(found) = found else { return diff.not_compared.push("No rows were compared.".to_owned()) };
    diff.differs |= [found.added, found.removed, found.changed] != [0; 3]
        || found.reordered
        || found.columns.iter().any(crate::ColumnDiff::is_redefined);
    for (side, rows) in [(&mut diff.before, found.rows_before), (&mut diff.after, found.rows_after)] {
        if let Some(side) = side {
            side.rows = rows;
        }
    }
    (diff.added, diff.removed, diff.changed) = (found.added, found.removed, found.changed);
    (diff.unchanged, diff.reordered) = (found.unchanged, found.reordered);
    diff.respelled = found.respelled;
    diff.respelled_pairs = found.respelled_pairs;
    diff.columns = found.columns.into_iter().map(column).collect();
    diff.examples = found.examples.into_iter().map(example).collect();
    diff.other_differences.extend(found.other_differences);
    diff.not_compared.extend(found.not_compared);
    diff.notes.extend(found.notes);
}

fn column(found: crate::ColumnDiff) -> ColumnDiff {
    let summary = |column: crate::Column| {
        ColumnSummary::new(column.name, column.kind, column.nulls, column.min, column.max)
    };
    let mut column = ColumnDiff::new(
        found.before.map(summary),
        found.after.map(summary),
        found.is_key,
        found.changed_cells,
    );
    column.respelled_cells = found.respelled_cells;
    column
}

fn example(found: crate::RowChange) -> RowChange {
    let indexes = |found: Vec<usize>| Vec::from_iter(found.into_iter().map(|index| index as u32));
    let mut example =
        RowChange::new(found.before.map(Row::new), found.after.map(Row::new), indexes(found.changed));
    example.respelled = indexes(found.respelled);
    example
}

// The format, the choices and the conflicts of a merge.

/// Returns the format of a file whose rows can be merged.
pub fn find_row_format(path: &str, content_type: &str) -> Option<Format> {
    match Kind::of(path, content_type) {
        Kind::Csv => Some(Format::Csv(CsvOptions::default())),
        Kind::JsonLines => Some(Format::JsonLines(CsvOptions::default())),
        _ => None,
    }
}

/// Returns the engine's name for a side.
pub fn convert_side(side: MergeSide) -> crate::MergeSide {
    match side {
        MergeSide::Destination => crate::MergeSide::Destination,
        MergeSide::Source => crate::MergeSide::Source,
    }
}

/// Returns the decision of a choice, or `None` if it names neither a row nor a column.
pub fn convert_choice(choice: &ConflictChoice) -> Option<RowDecision> {
    let RowChoice { key, column } = choice.row.clone()?;
    (!key.is_empty() || column.is_some()).then(|| RowDecision {
        key,
        column,
        side: convert_side(choice.side),
    })
}

/// Returns a conflict as the API has it.
pub fn convert_conflict(found: crate::RowConflict) -> RowConflict {
    let crate::RowConflict { kind, key, column, base, destination, source } = found;
    let kind = match kind {
        crate::RowConflictKind::ChangedCell | crate::RowConflictKind::AddedCell => RowConflictKind::Cell,
        crate::RowConflictKind::DeletedRow(_) => RowConflictKind::DeletedRow,
        crate::RowConflictKind::DeletedColumn(_) => RowConflictKind::DeletedColumn,
        crate::RowConflictKind::RepeatedKey => RowConflictKind::RepeatedKey,
    };
    RowConflict { kind, key, column, base, destination, source }
}
