//! The rows of a text with all their bytes, so that it can be written again. What a diff would warn of is an error here.

use encoding_rs::{Encoding, UTF_8};

use super::Result;
use super::csv::{CsvFile, Records};
use super::json_lines::JsonFile;
use super::lines::Lines;
use super::survey::MAX_COLUMNS;
use crate::blobs::Blobs;
use crate::dialect::Dialect;
use crate::job::{Blob, Format};
use crate::kind::Compression;
use crate::sentences::counted;

/// A row with its line end, and with its *gap*: the blank lines and the rows of empty cells before it.
#[derive(Clone, Default)]
pub(crate) struct VerbatimRow {
    pub(crate) bytes: Vec<u8>,
    /// Where the row begins, and where each cell ends. A line of JSON is one cell.
    bounds: Vec<u32>,
}

impl VerbatimRow {
    pub(crate) fn gap(&self) -> &[u8] {
        &self.bytes[..self.bounds[0] as usize]
    }

    pub(crate) fn body(&self) -> &[u8] {
        &self.bytes[self.bounds[0] as usize..self.bounds[self.width()] as usize]
    }

    pub(crate) fn line_end(&self) -> &[u8] {
        &self.bytes[self.bounds[self.width()] as usize..]
    }

    pub(crate) fn width(&self) -> usize {
        self.bounds.len() - 1
    }

    /// Returns a cell with its quotation marks.
    pub(crate) fn cell(&self, place: usize) -> &[u8] {
        &self.bytes[self.bounds[place] as usize + usize::from(place > 0)..self.bounds[place + 1] as usize]
    }

    /// Returns the memory of a clone, with what the allocator adds.
    pub(crate) fn memory(&self) -> usize {
        size_of::<Self>() + (self.bytes.len() + size_of_val(&self.bounds[..])) * 9 / 8 + 16
    }
}

/// How a text is stored as bytes.
#[derive(Clone, Copy)]
pub(crate) struct TextForm {
    pub(crate) encoding: &'static Encoding,
    pub(crate) has_bom: bool,
    pub(crate) compression: Option<Compression>,
}

impl Default for TextForm {
    fn default() -> Self {
        Self { encoding: UTF_8, has_bom: false, compression: None }
    }
}

/// What is known of a file once all of it is read.
#[derive(Default)]
pub(crate) struct FileEnd {
    /// The gap after the last row.
    pub(crate) gap: Vec<u8>,
    pub(crate) lacks_last_line_end: bool,
    /// The name of the line ends between rows.
    pub(crate) line_ends: &'static str,
    /// Whether most of the lines that are not ASCII are UTF-8, if there are any.
    pub(crate) is_utf_8: Option<bool>,
}

pub(crate) struct VerbatimFile {
    reader: Reader,
    /// The lines above the table.
    pub(crate) preamble: Vec<u8>,
}

#[expect(clippy::large_enum_variant, reason = "a merge has three at a time")]
enum Reader {
    /// The width is that of the first row.
    Csv {
        file: CsvFile,
        record: Records,
        width: Option<usize>,
    },
    Json {
        file: JsonFile,
        line: Vec<u8>,
    },
}

impl VerbatimFile {
    /// Opens a file before its first row, which may be a header.
    pub(crate) fn open(blobs: &Blobs, blob: &Blob, format: &Format) -> Result<Self> {
        match format {
            Format::Parquet => Err("only the rows of CSV, TSV and JSON Lines are merged".to_owned()),
            Format::Csv(options) => {
                let mut file = CsvFile::open_at_start(blobs, blob, options)?;
                file.lines.copy = Some(Vec::new());
                file.skip_preamble()?;
                let preamble = file.lines.copy.take().unwrap_or_default();
                Ok(Self { reader: Reader::Csv { file, record: Records::default(), width: None }, preamble })
            }
            Format::JsonLines(options) => {
                let file = JsonFile::open(blobs, blob, options)?;
                Ok(Self { reader: Reader::Json { file, line: Vec::new() }, preamble: Vec::new() })
            }
        }
    }

    pub(crate) fn dialect(&self) -> Option<&Dialect> {
        match &self.reader {
            Reader::Csv { file, .. } => Some(&file.dialect),
            Reader::Json { .. } => None,
        }
    }

    pub(crate) fn form(&self) -> TextForm {
        let (encoding, has_bom) = match &self.reader {
            Reader::Csv { file, .. } => (file.dialect.encoding, file.dialect.has_bom),
            Reader::Json { file, .. } => (file.sample.encoding, file.sample.has_bom),
        };
        TextForm { encoding, has_bom, compression: self.lines().compression() }
    }

    /// Returns the number of the last line that was read.
    pub(crate) fn line_number(&self) -> u64 {
        self.lines().number
    }

    /// Replaces `row` with the next one. At the end of the file it returns `false`, and leaves the last gap in the row's bytes.
    pub(crate) fn read(&mut self, row: &mut VerbatimRow) -> Result<bool> {
        row.bytes.clear();
        self.lines_mut().copy = Some(std::mem::take(&mut row.bytes));
        let is_found = match &mut self.reader {
            Reader::Csv { file, record, width } => read_csv(file, record, width, &mut row.bounds)?,
            Reader::Json { file, line } => read_json(file, line, &mut row.bounds)?,
        };
        row.bytes = self.lines_mut().copy.take().unwrap_or_default();
        Ok(is_found)
    }

    /// Ends the reading. `last` is the row that [`Self::read`] was given at the end of the file.
    pub(crate) fn finish(&self, last: VerbatimRow) -> Result<FileEnd> {
        let lines = self.lines();
        if let Some(encoding) = lines.violated_encoding() {
            return Err(format!("some bytes are not {}", encoding.name()));
        }
        let (valid, invalid) = (lines.multibyte_lines, lines.malformed.count);
        Ok(FileEnd {
            lacks_last_line_end: last.bytes.is_empty() && lines.number > 0 && lines.end.is_empty(),
            gap: last.bytes,
            line_ends: lines.row_ends,
            is_utf_8: (valid + invalid > 0).then_some(valid >= invalid),
        })
    }

    fn lines(&self) -> &Lines {
        match &self.reader {
            Reader::Csv { file, .. } => &file.lines,
            Reader::Json { file, .. } => &file.lines,
        }
    }

    fn lines_mut(&mut self) -> &mut Lines {
        match &mut self.reader {
            Reader::Csv { file, .. } => &mut file.lines,
            Reader::Json { file, .. } => &mut file.lines,
        }
    }
}

fn read_csv(
    file: &mut CsvFile,
    record: &mut Records,
    width: &mut Option<usize>,
    bounds: &mut Vec<u32>,
) -> Result<bool> {
    loop {
        record.pop();
        if !file.read(record)? {
            return Ok(false);
        }
        if let Some(line) = file.first_misquoted_line() {
            return Err(format!("a quotation mark in line {line} does not enclose a whole cell"));
        }
        let is_blank = record.has_only_empty_cells() || (file.bounds.len() == 2 && record.has_only_blanks());
        if !is_blank {
            break;
        }
    }
    let (line, cells) = (file.first_line, file.bounds.len() - 1);
    if cells > MAX_COLUMNS {
        return Err(format!("line {line} has more than {MAX_COLUMNS} cells"));
    }
    // A delimiter that lacks its quotation marks would move cells into other columns.
    let expected = *width.get_or_insert(cells);
    if cells != expected {
        let cells = counted(cells as u64, "cell");
        return Err(format!("line {line} has {cells}, but the first row has {expected}"));
    }
    std::mem::swap(bounds, &mut file.bounds);
    Ok(true)
}

fn read_json(file: &mut JsonFile, line: &mut Vec<u8>, bounds: &mut Vec<u32>) -> Result<bool> {
    if !file.read(line)? {
        return Ok(false);
    }
    let start = file.lines.offset_in_copy(line).expect("the lines are copied");
    bounds.clear();
    bounds.extend([start as u32, (start + line.len()) as u32]);
    Ok(true)
}
