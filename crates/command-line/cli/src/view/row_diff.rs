//! A diff of rows and cells.

use std::fmt;

use braid_client::{ColumnDiff, ColumnSummary, Row, RowChange, RowDiff, RowSource};
use serde::{Serialize, Serializer};
use serde_json::json;

use crate::text::{Count, Plain};

/// The most characters that the text shows of a minimum or a maximum.
const BOUND_CHARS: usize = 36;

pub(crate) struct RowDiffView<'a>(pub(crate) &'a RowDiff);

impl Serialize for RowDiffView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let diff = self.0;
        let source =
            |side: &RowSource| json!({"format": side.format, "files": side.files, "rows": side.rows});
        let summary = |ColumnSummary { name, kind, nulls, min, max, .. }: &ColumnSummary| json!({"name": name, "kind": kind, "nulls": nulls, "min": min, "max": max});
        let columns = diff.columns.iter().map(|column| {
            json!({
                "before": column.before.as_ref().map(summary),
                "after": column.after.as_ref().map(summary),
                "is_key": column.is_key,
                "changed_cells": column.changed_cells,
                "respelled_cells": column.respelled_cells,
            })
        });
        let examples = diff.examples.iter().map(|RowChange { before, after, changed, respelled, .. }| {
            let [before, after] = [before, after].map(|side| side.as_ref().map(|row| &row.cells));
            json!({"before": before, "after": after, "changed": changed, "respelled": respelled})
        });
        let all = json!({
            "differs": diff.differs,
            "before": diff.before.as_ref().map(source),
            "after": diff.after.as_ref().map(source),
            "added": diff.added,
            "removed": diff.removed,
            "changed": diff.changed,
            "respelled": diff.respelled,
            "respelled_pairs": diff.respelled_pairs,
            "unchanged": diff.unchanged,
            "reordered": diff.reordered,
            "columns": Vec::from_iter(columns),
            "examples": Vec::from_iter(examples),
            "other_differences": diff.other_differences,
            "not_compared": diff.not_compared,
            "notes": diff.notes,
            "skipped_files": diff.skipped_files,
            "bytes_read": diff.bytes_read,
        });
        all.serialize(serializer)
    }
}

impl fmt::Display for RowDiffView<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sections = [self.columns(), self.examples(), self.summary()];
        let sections = sections.iter().filter(|lines| !lines.is_empty()).map(|lines| lines.join("\n"));
        f.write_str(&Vec::from_iter(sections).join("\n\n"))
    }
}

impl RowDiffView<'_> {
    fn columns(&self) -> Vec<String> {
        if !self.0.differs || self.0.columns.is_empty() {
            return Vec::new();
        }
        let mut lines = vec![["  COLUMN", "TYPE", "CHANGED", "NULLS", "MIN", "MAX"].map(str::to_owned)];
        lines.extend(self.0.columns.iter().map(column_cells));
        let width = |index: usize| lines.iter().map(|line| line[index].chars().count()).max().unwrap_or(0);
        let widths: [usize; 6] = std::array::from_fn(|index| width(index).min(3 * BOUND_CHARS));
        let aligned = |line: &[String; 6]| {
            let cells = line.iter().zip(widths).map(|(cell, width)| format!("{cell:width$}"));
            Vec::from_iter(cells).join("  ").trim_end().to_owned()
        };
        lines.iter().map(aligned).collect()
    }

    fn examples(&self) -> Vec<String> {
        let RowDiff { added, removed, changed, examples, .. } = self.0;
        let mut lines: Vec<_> = examples.iter().map(|example| self.example(example)).collect();
        let more = (added + removed + changed).saturating_sub(lines.len() as u64);
        if more > 0 && !lines.is_empty() {
            lines.push(format!("  and {more} more"));
        }
        lines
    }

    /// A changed row has its key, its changed cells and those of added and removed columns. Any other has all of its cells.
    fn example(&self, example: &RowChange) -> String {
        let cells = self.0.columns.iter().enumerate().filter_map(|(index, column)| {
            let cell =
                |row: &Row| row.cells.get(index).and_then(Option::as_deref).map_or("null".to_owned(), quoted);
            let value = match (&example.before, &example.after) {
                (Some(old), Some(new)) if example.changed.contains(&(index as u32)) => {
                    let remark = if example.respelled.contains(&(index as u32)) { " (spelling)" } else { "" };
                    format!("{} -> {}{remark}", cell(old), cell(new))
                }
                (Some(_), Some(row)) if column.before.is_none() => format!("{} (added)", cell(row)),
                (Some(row), Some(_)) if column.after.is_none() => format!("{} (removed)", cell(row)),
                (Some(_), Some(row)) if column.is_key || example.changed.is_empty() => cell(row),
                (Some(row), None) if column.before.is_some() => cell(row),
                (None, Some(row)) if column.after.is_some() => cell(row),
                _ => return None,
            };
            Some(format!("{}: {value}", quoted(column.name())))
        });
        format!(
            "{} {}",
            sign(example.before.is_some(), example.after.is_some()),
            Vec::from_iter(cells).join(", ")
        )
    }

    fn summary(&self) -> Vec<String> {
        let diff = self.0;
        let labelled =
            [("note", &diff.notes), ("also", &diff.other_differences), ("not compared", &diff.not_compared)];
        let mut lines = Vec::new();
        for (label, sentences) in labelled {
            lines.extend(sentences.iter().map(|sentence| format!("{label}: {}", Plain(sentence))));
        }
        let counts = if diff.is_uncounted() {
            "differences were not counted".to_owned()
        } else {
            format!("{} added, {} removed, {} changed", Count(diff.added, "row"), diff.removed, diff.changed)
        };
        let columns = |wanted: char, verb: &str| {
            let redefined = diff.columns.iter().filter(|column| is_redefined(column));
            let count = redefined
                .filter(|column| sign(column.before.is_some(), column.after.is_some()) == wanted)
                .count();
            (count > 0, format!("{} {verb}", Count(count as u64, "column")))
        };
        let parts = [
            (diff.is_same(), "same rows".to_owned()),
            (!diff.is_same(), counts),
            (diff.respelled > 0, format!("{} changed only in spelling", diff.respelled)),
            (
                diff.respelled_pairs > 0,
                format!("{} of the removed added again in another spelling", diff.respelled_pairs),
            ),
            columns('+', "added"),
            columns('-', "removed"),
            columns('~', "renamed or retyped"),
            (diff.reordered, "the columns are in another order".to_owned()),
            (diff.before.is_none(), "the path is new".to_owned()),
            (diff.after.is_none(), "the path was deleted".to_owned()),
            (!diff.not_compared.is_empty(), "not all was compared".to_owned()),
        ];
        lines.push(
            Vec::from_iter(parts.into_iter().filter_map(|(holds, part)| holds.then_some(part))).join("; "),
        );
        lines
    }
}

fn sign(is_before: bool, is_after: bool) -> char {
    match (is_before, is_after) {
        (false, _) => '+',
        (_, false) => '-',
        _ => '~',
    }
}

fn is_redefined(column: &ColumnDiff) -> bool {
    let [old, new] =
        [&column.before, &column.after].map(|side| side.as_ref().map(|side| (&side.name, &side.kind)));
    old != new
}

fn column_cells(column: &ColumnDiff) -> [String; 6] {
    let both = |text: fn(&ColumnSummary) -> String| {
        let mut sides: Vec<_> = column.before.iter().chain(&column.after).map(text).collect();
        sides.dedup();
        sides.join(" -> ")
    };
    let differs = is_redefined(column) || column.changed_cells > 0;
    let sign = if differs { sign(column.before.is_some(), column.after.is_some()) } else { ' ' };
    [
        format!("{sign} {}", both(|side| quoted(&side.name))),
        both(|side| if side.kind.is_empty() { "-".to_owned() } else { Plain(&side.kind).to_string() }),
        match sign {
            _ if column.is_key => "key".to_owned(),
            '+' | '-' => "-".to_owned(),
            _ if column.respelled_cells > 0 => {
                format!("{} ({} in spelling)", column.changed_cells, column.respelled_cells)
            }
            _ => column.changed_cells.to_string(),
        },
        both(|side| side.nulls.map_or("-".to_owned(), |nulls| nulls.to_string())),
        both(|side| bound(&side.min)),
        both(|side| bound(&side.max)),
    ]
}

fn bound(text: &str) -> String {
    if text.is_empty() { "-".to_owned() } else { quote_start(text, BOUND_CHARS) }
}

/// Returns the first `chars` characters of a value, [`quoted`].
pub(super) fn quote_start(text: &str, chars: usize) -> String {
    match text.char_indices().nth(chars) {
        Some((end, _)) => quoted(&text[..end]) + "…",
        None => quoted(text),
    }
}

/// Quotes and escapes a value that could be mistaken for null, for its neighbours, or for another value.
pub(super) fn quoted(text: &str) -> String {
    let escaped = format!("{text:?}");
    let is_plain = escaped.len() == text.len() + 2
        && text.trim() == text
        && !["", "null"].contains(&text)
        && ![", ", ": ", "->"].iter().any(|mark| text.contains(mark));
    if is_plain { text.to_owned() } else { escaped }
}
