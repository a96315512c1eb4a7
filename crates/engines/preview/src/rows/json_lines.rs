//! JSON Lines as a table. Each name in the objects is a column, and a missing one is null.

use std::borrow::Cow;
use std::collections::HashMap;

use super::lines::{Chunks, Lines, SEGMENT_BYTES, SEGMENT_ROWS};
use super::survey::Findings;
use super::{Extent, FileColumns, OnSegment, OnValue, Result, Selection, Survey, distinct_names, json};
use crate::blobs::Blobs;
use crate::dialect::CsvOptions;
use crate::job::{Blob, Field};
use crate::text::{Text, decode_sample};
use crate::value::Value;

/// The columns of lines that are not objects, and of those that are not JSON.
const OTHER_VALUES: &str = "(value)";
const INVALID_LINES: &str = "(not JSON)";

pub(super) struct JsonFile {
    pub(super) lines: Lines,
    pub(super) sample: Text,
    blank_lines: u64,
}

impl JsonFile {
    pub(super) fn open(blobs: &Blobs, blob: &Blob, options: &CsvOptions) -> Result<Self> {
        let chunks = Chunks::open(blobs, blob)?;
        let sample = decode_sample(&chunks.chunk, chunks.has_more, options.encoding.as_deref())?;
        Ok(Self { lines: Lines::new(chunks, sample.encoding), sample, blank_lines: 0 })
    }

    pub(super) fn survey(mut self, name: &str, extent: Extent, survey: &mut Survey) -> Result<u64> {
        let (mut line, mut rows, mut invalid) = (Vec::new(), 0, Findings::default());
        while self.read(&mut line)? {
            if extent.is_reached(rows, self.lines.bytes) {
                survey.is_cut = true;
                break;
            }
            for ((column, value), width) in cells(&line).zip(1..) {
                survey.widest_object = survey.widest_object.max(width);
                if column == INVALID_LINES {
                    invalid.add(self.lines.number);
                }
                match value {
                    Value::Null => survey.column(&column, ""),
                    Value::Double(_) => survey.column(&column, "number"),
                    _ => survey.column(&column, value.kind()),
                }
            }
            rows += 1;
        }
        let effect = format!("Such lines are rows with their text in the column '{INVALID_LINES}'.");
        invalid.report(name, "invalid JSON", &effect, &mut survey.warnings);
        self.report(name, survey);
        Ok(rows)
    }

    fn report(&self, name: &str, survey: &mut Survey) {
        let encoding = self.sample.encoding.name();
        self.lines.report(name, survey);
        self.sample.warnings.iter().for_each(|warning| survey.warnings.add(warning));
        survey.stored("format", "JSON Lines");
        survey.stored("encoding", encoding);
        survey.stored("byte order mark", if self.sample.has_bom { "present" } else { "absent" });
        if !self.lines.row_ends.is_empty() {
            survey.stored("line ends", self.lines.row_ends);
        }
        survey.count("blank lines", self.blank_lines);
        survey.options.get_or_insert_with(|| CsvOptions {
            encoding: Some(encoding.to_owned()),
            ..CsvOptions::default()
        });
    }

    pub(super) fn scan(
        mut self,
        fields: &[Field],
        selection: &mut Selection,
        on_segment: OnSegment,
    ) -> Result<()> {
        let by_name: HashMap<_, usize> = fields.iter().map(Field::stored_name).zip(0..).collect();
        loop {
            let (mut lines, mut line, mut bytes) = (Vec::new(), Vec::new(), 0);
            while lines.len() < SEGMENT_ROWS
                && bytes < SEGMENT_BYTES
                && !selection.is_done()
                && self.read(&mut line)?
            {
                if selection.takes_next() {
                    bytes += line.len();
                    lines.push(std::mem::take(&mut line));
                }
            }
            if lines.is_empty() {
                return Ok(());
            }
            let mut columns = Columns { rows: lines.len(), cells: vec![Vec::new(); fields.len()] };
            for (row, line) in lines.iter().enumerate() {
                for (name, value) in cells(line) {
                    if let Some(field) = by_name.get(&*name) {
                        columns.cells[*field].push((row, value));
                    }
                }
            }
            on_segment(lines.len(), &mut columns)?;
        }
    }

    /// Reads the next line that is not blank.
    pub(super) fn read(&mut self, line: &mut Vec<u8>) -> Result<bool> {
        while self.lines.read(line)? {
            self.lines.end_row();
            if !line.trim_ascii().is_empty() {
                return Ok(true);
            }
            self.blank_lines += 1;
        }
        Ok(false)
    }
}

fn cells(line: &[u8]) -> impl Iterator<Item = (Cow<'_, str>, Value<'_>)> {
    let members = match json::parse(line) {
        Some(Value::Struct(members)) => members,
        Some(other) => vec![(OTHER_VALUES.into(), other)],
        None => vec![(INVALID_LINES.into(), Value::Text(line.into()))],
    };
    let names = distinct_names(members.iter().map(|(name, _)| name.clone()));
    names.into_iter().zip(members.into_iter().map(|(_, value)| value))
}

struct Columns<'a> {
    rows: usize,
    /// For each field, the rows that have it, with their values.
    cells: Vec<Vec<(usize, Value<'a>)>>,
}

impl FileColumns for Columns<'_> {
    fn read(&mut self, field: usize, absent: &Value, on_value: OnValue) -> Result<()> {
        let mut cells = self.cells[field].iter().peekable();
        for row in 0..self.rows {
            on_value(cells.next_if(|(next, _)| *next == row).map_or(absent, |(_, value)| value));
        }
        Ok(())
    }

    fn sparse(&self, field: usize) -> Option<&[(usize, Value<'_>)]> {
        Some(&self.cells[field])
    }
}
