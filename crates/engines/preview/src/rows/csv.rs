//! CSV as people save it. No byte of a cell is dropped, and what is irregular is reported. An empty cell is null.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use memchr::memchr;

use super::lines::{Chunks, Lines, MAX_ROW_BYTES, SEGMENT_BYTES, SEGMENT_ROWS};
use super::survey::{Findings, MAX_COLUMNS};
use super::{Extent, FileColumns, OnSegment, OnValue, Result, Selection, Survey, distinct_names};
use crate::blobs::Blobs;
use crate::dialect::{CsvOptions, Dialect};
use crate::job::{Blob, Field};
use crate::value::Value;

pub(super) struct CsvFile {
    pub(super) lines: Lines,
    pub(super) dialect: Dialect,
    header: Vec<String>,
    /// Whether the caller has said if there is one.
    is_header_given: bool,
    line: Vec<u8>,
    /// The line in which the last record began.
    pub(super) first_line: u64,
    /// If the lines are copied: where in the copy the last record begins, and where each of its cells ends.
    pub(super) bounds: Vec<u32>,
    quoted_cells: u64,
    blank_lines: u64,
    open_quotes: Findings,
    stray_quotes: Findings,
}

/// The cells of some records, one after the other.
#[derive(Default)]
pub(super) struct Records {
    bytes: Vec<u8>,
    cell_ends: Vec<u32>,
    /// For each record, the index of its first cell and the number of its cells.
    records: Vec<(usize, usize)>,
}

impl Records {
    fn cell(&self, index: usize) -> &[u8] {
        let start = index.checked_sub(1).map_or(0, |previous| self.cell_ends[previous]);
        &self.bytes[start as usize..self.cell_ends[index] as usize]
    }

    pub(super) fn has_only_empty_cells(&self) -> bool {
        self.bytes.is_empty()
    }

    pub(super) fn has_only_blanks(&self) -> bool {
        self.bytes.trim_ascii().is_empty()
    }

    /// Removes the last record.
    pub(super) fn pop(&mut self) {
        self.cell_ends.truncate(self.records.pop().map_or(0, |(first, _)| first));
        self.bytes.truncate(self.cell_ends.last().map_or(0, |end| *end as usize));
    }
}

impl CsvFile {
    /// Opens a file before its first line.
    pub(super) fn open_at_start(blobs: &Blobs, blob: &Blob, options: &CsvOptions) -> Result<Self> {
        let chunks = Chunks::open(blobs, blob)?;
        let dialect = Dialect::detect(&blob.name, &chunks.chunk, chunks.has_more, options)?;
        Ok(Self {
            lines: Lines::new(chunks, dialect.encoding),
            dialect,
            header: Vec::new(),
            is_header_given: options.header.is_some(),
            line: Vec::new(),
            first_line: 0,
            bounds: Vec::new(),
            quoted_cells: 0,
            blank_lines: 0,
            open_quotes: Findings::default(),
            stray_quotes: Findings::default(),
        })
    }

    pub(super) fn skip_preamble(&mut self) -> Result<()> {
        while self.lines.number < self.dialect.skip_lines as u64 && self.lines.read(&mut self.line)? {}
        Ok(())
    }

    /// Returns the line of the first quotation mark that does not enclose a whole cell.
    pub(super) fn first_misquoted_line(&self) -> Option<u64> {
        let found = [&self.open_quotes, &self.stray_quotes].into_iter().filter(|findings| findings.count > 0);
        found.map(|findings| findings.first_line).min()
    }

    pub(super) fn open(blobs: &Blobs, blob: &Blob, options: &CsvOptions) -> Result<Self> {
        let mut file = Self::open_at_start(blobs, blob, options)?;
        file.skip_preamble()?;
        let mut header = Records::default();
        if file.dialect.has_header && file.read(&mut header)? {
            file.header = (0..header.cell_ends.len())
                .map(|index| Value::Text(header.cell(index).into()).to_text())
                .collect();
        }
        Ok(file)
    }

    pub(super) fn survey(mut self, name: &str, extent: Extent, survey: &mut Survey) -> Result<u64> {
        let (mut record, mut rows, mut widest) = (Records::default(), 0, self.header.len());
        let mut expected = self.dialect.has_header.then_some(widest);
        let mut ragged = Findings::default();
        while self.read(&mut record)? {
            if extent.is_reached(rows, self.lines.bytes) {
                survey.is_cut = true;
                break;
            }
            let width = record.cell_ends.len();
            if width != *expected.get_or_insert(width) {
                ragged.add(self.first_line);
            }
            (rows, widest) = (rows + 1, widest.max(width));
            record.pop();
        }
        self.names(widest).iter().for_each(|name| survey.column(name, ""));
        let effect = "Missing cells are empty, and further ones are in numbered columns.";
        ragged.report(name, "a row of another length than its first", effect, &mut survey.warnings);
        survey.count("rows of unequal length", ragged.count);
        self.check_header(name, survey);
        self.report(name, survey);
        Ok(rows)
    }

    /// Parts often have no header. A first row that is taken for one would be missing from the rows.
    fn check_header(&self, name: &str, survey: &mut Survey) {
        if self.is_header_given {
            return;
        }
        let (first, known) =
            survey.first_header.get_or_insert_with(|| (name.to_owned(), self.header.clone()));
        let names: HashSet<_> = known.iter().collect();
        let kept = self.header.iter().filter(|name| names.contains(name)).count();
        // A later part may have more columns, or fewer.
        if *known != self.header && kept < known.len().min(self.header.len()).max(1) {
            survey.gaps.add(&format!(
                "'{first}' and '{name}' do not begin with the same header, so a row may have been taken for one. Say whether they have headers."
            ));
        }
    }

    fn report(mut self, name: &str, survey: &mut Survey) {
        let effect =
            "The lines after it are read as part of its cell. Turn quoting off to read them as rows.";
        self.open_quotes.report(name, "a quotation mark that is not closed", effect, &mut survey.gaps);
        self.stray_quotes.report(
            name,
            "text after a closing quotation mark",
            "Such cells keep their marks.",
            &mut survey.warnings,
        );
        self.dialect.warnings.iter().for_each(|warning| survey.warnings.add(warning));
        self.lines.report(name, survey);
        survey.stored("format", "CSV");
        survey.stored("quoting", if self.quoted_cells > 0 { "used" } else { "not used" });
        survey.count("quoted cells", self.quoted_cells);
        survey.count("blank lines", self.blank_lines);
        survey.options.get_or_insert_with(|| CsvOptions {
            delimiter: Some(self.dialect.delimiter),
            header: Some(self.dialect.has_header),
            encoding: Some(self.dialect.encoding.name().to_owned()),
            quoting: Some(self.dialect.quoting),
            skip_lines: Some(self.dialect.skip_lines),
        });
        // The dialect knows only the sample.
        self.dialect.line_ends = self.lines.row_ends;
        survey.dialects.insert(name.to_owned(), self.dialect);
    }

    pub(super) fn scan(
        mut self,
        fields: &[Field],
        selection: &mut Selection,
        on_segment: OnSegment,
    ) -> Result<()> {
        let by_name: HashMap<_, _> =
            self.names(self.header.len().max(fields.len())).into_iter().zip(0..).collect();
        let indexes: Vec<_> = fields.iter().map(|field| by_name.get(field.stored_name()).copied()).collect();
        loop {
            let mut records = Records::default();
            while records.records.len() < SEGMENT_ROWS
                && records.bytes.len() + records.cell_ends.len() < SEGMENT_BYTES
                && !selection.is_done()
                && self.read(&mut records)?
            {
                if !selection.takes_next() {
                    records.pop();
                }
            }
            if records.records.is_empty() {
                return Ok(());
            }
            on_segment(records.records.len(), &mut Columns { records, indexes: &indexes })?;
        }
    }

    fn names(&self, width: usize) -> Vec<Cow<'_, str>> {
        distinct_names((0..width).map(|index| match self.header.get(index) {
            Some(name) if !name.is_empty() => name.into(),
            _ => format!("column{}", index + 1).into(),
        }))
    }

    /// Appends the next record. Returns `false` at the end of the file.
    pub(super) fn read(&mut self, to: &mut Records) -> Result<bool> {
        let blank_is_row = self.dialect.width == 1 && !(self.dialect.has_header && self.header.is_empty());
        loop {
            if !self.lines.read(&mut self.line)? {
                return Ok(false);
            }
            if blank_is_row || !self.line.is_empty() {
                break;
            }
            self.blank_lines += 1;
        }
        self.first_line = self.lines.number;
        self.bounds.clear();
        self.note_bound(0);
        let (first, mut offset) = (to.cell_ends.len(), 0);
        while offset <= self.line.len() {
            if self.dialect.quoting && self.line.get(offset) == Some(&b'"') {
                offset = self.read_quoted(offset + 1, &mut to.bytes)?;
            }
            let rest = &self.line[offset..];
            let length = memchr(self.dialect.delimiter, rest).unwrap_or(rest.len());
            to.bytes.extend_from_slice(&rest[..length]);
            // One cell beyond the limit stands for all further ones.
            to.cell_ends.truncate(first + MAX_COLUMNS);
            to.cell_ends.push(to.bytes.len() as u32);
            self.note_bound(offset + length);
            offset += length + 1;
        }
        to.records.push((first, to.cell_ends.len() - first));
        self.lines.end_row();
        Ok(true)
    }

    fn note_bound(&mut self, offset: usize) {
        if let Some(start) = self.lines.offset_in_copy(&self.line) {
            self.bounds.truncate(MAX_COLUMNS + 1);
            self.bounds.push((start + offset) as u32);
        }
    }

    /// Reads up to the closing quotation mark, which may be in a later line, and returns the offset after it.
    fn read_quoted(&mut self, mut offset: usize, to: &mut Vec<u8>) -> Result<usize> {
        let (start, opened) = (to.len(), self.lines.number);
        self.quoted_cells += 1;
        loop {
            let rest = &self.line[offset..];
            let Some(length) = memchr(b'"', rest) else {
                to.extend(rest.iter().chain(self.lines.end.as_bytes()));
                if to.len() > MAX_ROW_BYTES {
                    let limit = MAX_ROW_BYTES >> 20;
                    return Err(format!(
                        "the quotation mark in line {opened} is not closed within {limit} MiB; turn quoting off"
                    ));
                }
                offset = 0;
                if self.lines.read(&mut self.line)? {
                    continue;
                }
                self.open_quotes.add(opened);
                to.insert(start, b'"');
                return Ok(0);
            };
            to.extend_from_slice(&rest[..length]);
            offset += length + 1;
            match self.line.get(offset) {
                Some(b'"') => to.push(b'"'),
                Some(next) if *next != self.dialect.delimiter => {
                    let findings = if opened == self.lines.number {
                        &mut self.stray_quotes
                    } else {
                        &mut self.open_quotes
                    };
                    findings.add(opened);
                    to.insert(start, b'"');
                    return Ok(offset - 1);
                }
                _ => return Ok(offset),
            }
            offset += 1;
        }
    }
}

struct Columns<'a> {
    records: Records,
    /// For each field, its index in a record.
    indexes: &'a [Option<usize>],
}

impl FileColumns for Columns<'_> {
    fn read(&mut self, field: usize, absent: &Value, on_value: OnValue) -> Result<()> {
        for (first, width) in &self.records.records {
            match self.indexes[field]
                .filter(|index| index < width)
                .map(|index| self.records.cell(first + index))
            {
                None => on_value(absent),
                Some([]) => on_value(&Value::Null),
                Some(cell) => on_value(&Value::Text(cell.into())),
            }
        }
        Ok(())
    }
}
